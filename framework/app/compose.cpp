// The one place where ports meet adapters.
#include "app/compose.hpp"

#include "app/recovery/guard.hpp"
#include "core/time_text.hpp"
#include "core/tool_marker.hpp"
#include "jetstream/jetstream_broker.hpp"
#include "postgres/postgres_store.hpp"
#include "postgres/replication/tailing_source.hpp"
#include "quadrille/error.hpp"
#include "quadrille/routes.hpp"
#include "runtime/commands/callers.hpp"
#include "runtime/config/settings.hpp"
#include "runtime/config/tracing.hpp"
#include "runtime/outbox/polling_source.hpp"
#include "runtime/service/service.hpp"
#include "runtime/service/store_clock.hpp"

#include <csignal>
#include <cstdlib>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <unistd.h>

namespace quadrille {
namespace {

jetstream::JetStreamSettings broker_settings(const runtime::Settings& settings, const std::string& participant,
                                             const telemetry::Log& log, const telemetry::Metrics& metrics) {
  jetstream::JetStreamSettings broker;
  broker.url = settings.nats_url;
  broker.current_url = settings.current_nats_url;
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
  store.current_url = settings.current_database_url;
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

/// An instance that has run before outlasts a refused login, also when it starts again.
template <class Connect>
auto log_in(bool has_connected, const Connect& connect) {
  try {
    return connect();
  } catch (const Error& error) {
    if (has_connected) throw Error(Disposition::retry, error.what());
    throw;
  }
}

constexpr std::chrono::milliseconds between_ticks{100};

/// A further signal does not shorten the delay, because a process group and its supervisor both send one.
void serve_during_stop_delay(runtime::Service& service, std::chrono::milliseconds delay, const telemetry::Log& log,
                             app::Host& host, const std::function<void()>& tick) try {
  service.drain();
  if (delay.count() == 0 || host.has_failed()) return;
  log.info("stopping in " + duration_text(delay) + "; /ready answers 503");
  const auto end = std::chrono::steady_clock::now() + delay;
  for (; !host.has_failed() && std::chrono::steady_clock::now() < end; std::this_thread::sleep_for(between_ticks))
    tick();
} catch (const Error& error) {
  log.warn(std::string("stopping early: ") + error.what());  // instead of starting again
}

std::vector<double> objective_seconds(const contract::Participant& participant) {
  std::vector<double> seconds;
  for (const auto& step : participant.steps)
    if (step.objective.count() > 0) seconds.push_back(std::chrono::duration<double>(step.objective).count());
  return seconds;
}

void serve_once(Participant& participant, const Edge& edge, const runtime::Settings& settings,
                const telemetry::Log& log, app::Host& host, int& failed_starts, bool& has_connected) {
  const runtime::Part part(participant, settings.timeouts, &log);
  log.info("starting with contract " + part.fingerprint().substr(0, 12) + ", " + printable(settings));
  telemetry::Instruments instruments(part.name(), objective_seconds(part.declared()));
  instruments.spans = runtime::start_tracing(settings, part.name(), log);
  auto connecting = host.connecting();
  const auto database = store_settings(settings, part.name(), log, instruments.metrics);
  const auto store = log_in(has_connected, [&] { return postgres::connect(database); });
  const runtime::StoreClock clock(*store);
  const auto source = outbox_source(settings, *store, database, log, instruments.metrics);
  const auto nats = broker_settings(settings, part.name(), log, instruments.metrics);
  const auto broker = log_in(has_connected, [&] { return jetstream::connect(nats); });
  has_connected = true;
  auto guard = std::make_unique<recovery::Guard>(part, *store, *broker, settings, log);
  connecting.reset();
  {
    runtime::Service service(part, edge, *store, *source, *broker, clock, log, instruments, host, settings);
    auto watching = guard->watch(service, host);
    const auto serving = host.serving(service);
    log.info("ready, " +
             (service.http_port() == 0 ? "" : "http on port " + std::to_string(service.http_port()) + ", ") +
             "metrics on port " + std::to_string(service.metrics_port()));
    failed_starts = 0;
    unsigned ticks = 0;
    const auto follow_layout = [&] {
      if (++ticks % 30 != 0 || !broker->layout_changed()) return;
      watching.reset();
      guard = std::make_unique<recovery::Guard>(part, *store, *broker, settings, log);
      service.follow_layout(*broker);
      watching = guard->watch(service, host);
    };
    while (!host.await_stop(between_ticks)) follow_layout();
    serve_during_stop_delay(service, settings.stop_delay, log, host, follow_layout);
    log.info("stopping: finishing work in progress");
  }
  log.info("stopped");
}

/// A tool that wants a rerun of one order must not get a service that charges all waiting ones.
void refuse_start_by_tool() {
  if (std::getenv(tool_marker_variable) == nullptr) return;
  throw Error(Disposition::stop,
              "a tool has started this program for a command such as `case run`, so it must not start as a service; "
              "begin main() with: if (quadrille::is_tool_command(argc, argv)) return quadrille::run<Service>(argc, "
              "argv);");
}

}  // namespace

Edge app::with_routes(const Participant& participant, Edge edge) {
  if (const auto* routes = dynamic_cast<const Routes*>(&participant)) routes->add_routes(edge);
  return edge;
}

void app::serve(Participant& participant, const Edge& edge, const runtime::Settings& settings,
                const telemetry::Log& log, Host& host) {
  refuse_start_by_tool();
  constexpr std::chrono::seconds between_starts{1};
  constexpr int most_failed_starts = 30;  // in a row
  bool has_connected = false;
  for (int failed_starts = 0;; ++failed_starts) {
    try {
      return serve_once(participant, edge, settings, log, host, failed_starts, has_connected);
    } catch (const Error& error) {
      // Servers that were there may go away again before all is up, as they may at any time later.
      if (error.disposition() != Disposition::retry || failed_starts == most_failed_starts) throw;
      log.warn(std::string("starting again: ") + error.what());
    }
    if (host.await_stop(between_starts)) return;
  }
}

}  // namespace quadrille
