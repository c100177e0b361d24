// The one place where ports meet adapters.
#include "core/stop_signals.hpp"
#include "jetstream/jetstream_broker.hpp"
#include "postgres/postgres_store.hpp"
#include "postgres/replication/tailing_source.hpp"
#include "postgres/scratch_copies.hpp"
#include "quadrille/error.hpp"
#include "quadrille/exit_code.hpp"
#include "quadrille/run.hpp"
#include "recordings/rerun/case_command.hpp"
#include "runtime/commands/openapi.hpp"
#include "runtime/config/settings.hpp"
#include "runtime/config/tracing.hpp"
#include "runtime/outbox/polling_source.hpp"
#include "runtime/service/service.hpp"
#include "runtime/service/store_clock.hpp"

#include <atomic>
#include <csignal>
#include <cstdlib>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <unistd.h>

/// jemalloc reads it, where it is linked; the environment's MALLOC_CONF goes before. A participant's few threads need
/// few arenas, and what a burst has taken goes back within a second: a quarter less memory at the peak.
extern "C" {
const char* malloc_conf = "narenas:2,dirty_decay_ms:1000,muzzy_decay_ms:0";
}

namespace quadrille {
namespace {

/// Ends the process in good order when a thread finds that only a person can mend things.
class SignalStopper final : public runtime::Stopper {
 public:
  explicit SignalStopper(const telemetry::Log& log) : log_(log) {}

  void stop_because(const std::string& reason) override {
    log_.error("stopping: " + reason);
    fatal_ = true;
    ::kill(::getpid(), SIGTERM);
  }
  void steps_still_run() override {
    log_.warn("stopped without waiting for steps that hang");
    // During unwinding the instance was about to restart, so its supervisor has to do that.
    std::_Exit(fatal_ ? set_up_is_wrong : std::uncaught_exceptions() > 0 ? 1 : 0);
  }
  [[nodiscard]] bool fatal() const { return fatal_; }

 private:
  const telemetry::Log& log_;
  std::atomic<bool> fatal_{false};
};

/// Who is asked to stop while still waiting for the servers has nothing to finish: the process ends at once.
class EndsWhileConnecting {
 public:
  EndsWhileConnecting(const StopSignals& signals, const telemetry::Log& log)
      : thread_([&signals, &log](const std::stop_token& connected) {
          while (!connected.stop_requested())
            if (signals.came(std::chrono::milliseconds(20))) {
              log.info("stopped before it was ready");
              std::_Exit(0);
            }
        }) {}

 private:
  std::jthread thread_;
};

jetstream::JetStreamSettings broker_settings(const runtime::Settings& settings, const std::string& participant,
                                             const telemetry::Log& log, const telemetry::Metrics& metrics) {
  jetstream::JetStreamSettings broker;
  broker.url = settings.nats_url;
  broker.client_name = participant;
  broker.credentials_file = settings.nats_credentials;
  broker.nkey = settings.nats_nkey;
  broker.nkey_seed_file = settings.nats_nkey_seed;
  broker.tls_ca = settings.tls_ca;
  broker.tls_certificate = settings.tls_certificate;
  broker.tls_key = settings.tls_key;
  broker.user = settings.nats_user;
  broker.password_file = settings.nats_password_file;
  broker.domain = settings.nats_domain;
  broker.inbox_prefix = settings.nats_inbox_prefix;
  broker.requires_explicit_domain = true;
  broker.connect_timeout = settings.start_timeout;
  broker.warn = [&log](const std::string& text) { log.warn(text); };
  broker.reconnected = [&metrics] { metrics.add(telemetry::Counter::broker_reconnects); };
  broker.duplicate = [&metrics] { metrics.add(telemetry::Counter::publish_duplicates); };
  return broker;
}

postgres::PostgresSettings store_settings(const runtime::Settings& settings, const std::string& participant,
                                          const telemetry::Log& log, const telemetry::Metrics& metrics) {
  postgres::PostgresSettings store;
  store.url = settings.database_url;
  store.application_name = participant;
  store.connections = settings.database_connections;
  store.connect_timeout = settings.start_timeout;
  store.pooling = settings.database_pooling;
  store.frozen_timeout = settings.lease_time;
  store.step_record_retention = settings.step_record_retention;
  store.pooler_detected = [&log, logged = std::make_shared<std::once_flag>()](const std::string& text) {
    std::call_once(*logged, [&] { log.info(text); });
  };
  store.reconnected = [&metrics] { metrics.add(telemetry::Counter::database_reconnects); };
  return store;
}

std::unique_ptr<OutboxSource> outbox_source(const runtime::Settings& settings, Store& store,
                                            const postgres::PostgresSettings& database, const telemetry::Log& log,
                                            const telemetry::Metrics& metrics) {
  const auto report_lost = [&metrics](bool lost) { metrics.set(telemetry::Gauge::slot_lost, lost ? 1 : 0); };
  if (settings.relay == runtime::RelayKind::log_tailing) {
    postgres::TailingSettings tailing;
    tailing.warn = [&log](const std::string& text) { log.warn(text); };
    tailing.info = [&log](const std::string& text) { log.info(text); };
    tailing.report_lost = report_lost;
    return postgres::tail(store, database, tailing);
  }
  if (const auto warning = postgres::forgotten_slot(store); !warning.empty()) log.warn(warning);
  return std::make_unique<runtime::PollingSource>(
      store, [&store, report_lost] { return postgres::slot_lag_bytes(store, report_lost); });
}

int serve(Participant& participant, const Edge& edge, const runtime::Settings& settings, const telemetry::Log& log,
          const StopSignals& signals) {
  const runtime::Part part(participant, settings.timeouts);
  log.info("starting with contract " + part.fingerprint().substr(0, 12) + ", " + printable(settings));
  SignalStopper stopper(log);
  telemetry::Instruments instruments(part.name());
  instruments.spans = runtime::make_span_exporter(settings, part.name(), log);
  std::optional<EndsWhileConnecting> connecting(std::in_place, signals, log);
  const auto database = store_settings(settings, part.name(), log, instruments.metrics);
  const auto store = postgres::connect(database);
  const runtime::StoreClock clock(*store);
  const auto source = outbox_source(settings, *store, database, log, instruments.metrics);
  auto nats = broker_settings(settings, part.name(), log, instruments.metrics);
  std::atomic<bool> closed = false;
  nats.closed = [&closed] { closed = true; };
  const auto broker = jetstream::connect(nats);
  connecting.reset();
  {
    const runtime::Service service(part, edge, *store, *source, *broker, clock, log, instruments, stopper, settings);
    log.info("ready, " +
             (service.http_port() == 0 ? "" : "http on port " + std::to_string(service.http_port()) + ", ") +
             "metrics on port " + std::to_string(service.metrics_port()));
    for (unsigned round = 1; !signals.came(std::chrono::milliseconds(100)); ++round) {
      if (round % 30 == 0 && broker->layout_changed())
        throw Error(Disposition::retry, "the number of partitions or streams has changed");
      if (closed) throw Error(Disposition::retry, "NATS had closed the connection, and takes another now");
    }
    log.info("stopping: finishing what is in hand");
  }
  log.info("stopped");
  return stopper.fatal() ? set_up_is_wrong : 0;
}

/// For sagas that are run again, each in a copy of the database.
rerun::Scratch scratch_stores(const std::string& url) {
  postgres::PostgresSettings settings;
  settings.url = url;
  settings.application_name = "quadrille-case";
  settings.connections = 1;
  settings.connect_timeout = std::chrono::seconds(5);
  const auto copies = std::make_shared<postgres::ScratchCopies>(settings);
  return [copies] { return copies->next(); };
}

}  // namespace

int run(int argc, char** argv, Participant& participant, const Edge& edge) {
  const auto name = participant.contract().file()->options().GetExtension(v1::participant).name();
  if (argc > 1 && std::string_view(argv[1]) == "case")
    return rerun::case_command(argc, argv, participant, name, scratch_stores);
  if (argc > 1 && std::string_view(argv[1]) == "openapi")
    return runtime::openapi_command(argc, argv, participant, edge);
  const StopSignals signals;
  const auto [settings, exit_code] = runtime::parse_settings(argc, argv, name);
  if (exit_code) return *exit_code;
  const telemetry::Log log(name, settings.log_level, settings.log_format);
  constexpr std::chrono::seconds between_starts{1};
  for (int starts_left = 30;; --starts_left) {
    try {
      return serve(participant, edge, settings, log, signals);
    } catch (const std::exception& error) {
      // Servers that were there may go away again before all is up, as they may at any time later.
      const auto* ours = dynamic_cast<const Error*>(&error);
      if (ours == nullptr || ours->disposition() != Disposition::retry || starts_left == 0) {
        log.error(error.what());
        return exit_code_of(error);
      }
      log.warn(std::string("starting again: ") + error.what());
    }
    std::this_thread::sleep_for(between_starts);
  }
}

}  // namespace quadrille
