#include "quadrille/run.hpp"

#include "app/compose.hpp"
#include "app/recovery/restore_effects.hpp"
#include "app/run_participant.hpp"
#include "app/supervisor.hpp"
#include "contract/declared.hpp"
#include "core/stop_signals.hpp"
#include "postgres/scratch_copies.hpp"
#include "quadrille/exit_code.hpp"
#include "quadrille/runtime.hpp"
#include "replay/rerun/case_command.hpp"
#include "runtime/config/own_settings.hpp"
#include "runtime/engine/crashes/crash_witness.hpp"
#include "runtime/http_api/openapi.hpp"

#include <atomic>
#include <csignal>
#include <sched.h>
#include <thread>
#include <unistd.h>

#if __has_include(<jemalloc/jemalloc.h>)
#include <jemalloc/jemalloc.h>
#endif

/// jemalloc reads it, where it is linked; the environment's MALLOC_CONF goes before. A participant's few threads need
/// few arenas, and what a burst has taken goes back within a second: a quarter less memory at the peak.
/// Each of the many HTTP and worker threads has a cache, which is limited to a few small blocks.
extern "C" {
#if defined(JEMALLOC_VERSION_MAJOR) && JEMALLOC_VERSION_MAJOR * 100 + JEMALLOC_VERSION_MINOR >= 503
const char* malloc_conf = "narenas:2,dirty_decay_ms:1000,muzzy_decay_ms:0,lg_tcache_max:10,tcache_nslots_small_max:20";
#else
const char* malloc_conf = "narenas:2,dirty_decay_ms:1000,muzzy_decay_ms:0,lg_tcache_max:10";
#endif
}

namespace quadrille {
namespace {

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

class ProcessHost final : public app::Host {
 public:
  ProcessHost(const StopSignals& signals, const telemetry::Log& log) : signals_(signals), log_(log) {}

  [[nodiscard]] std::shared_ptr<void> connecting() override {
    supervisor_.report(app::StartStage::configured);
    return std::make_shared<EndsWhileConnecting>(signals_, log_);
  }
  [[nodiscard]] std::shared_ptr<void> serving(runtime::Service& /*service*/) override {
    supervisor_.report(app::StartStage::ready);
    return nullptr;
  }
  [[nodiscard]] bool await_stop(std::chrono::milliseconds timeout) override { return signals_.came(timeout); }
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
  [[nodiscard]] bool has_failed() override { return fatal_; }

 private:
  const StopSignals& signals_;
  const telemetry::Log& log_;
  const app::SupervisorLink supervisor_;
  std::atomic<bool> fatal_{false};
};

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

/// Under SCHED_BATCH, a thread that wakes does not interrupt a running one, so on busy cores it finds more work at
/// once. Threads inherit the policy. One that the operator has chosen stays, and so does the default if the call is
/// refused.
void prefer_batch_scheduling() {
  const sched_param no_priority{};
  if (::sched_getscheduler(0) == SCHED_OTHER) ::sched_setscheduler(0, SCHED_BATCH, &no_priority);
}

}  // namespace

bool is_tool_command(int argc, char** argv) {
  const std::string_view command = argc > 1 ? argv[1] : "";
  return command == "case" || command == "openapi" || command == "restore-effects";
}

int run(int argc, char** argv, Participant& participant, const Edge& edge) {
  return app::run_participant(argc, argv, participant, edge, {});
}

int app::run_participant(int argc, char** argv, Participant& participant, const Edge& edge,
                         const runtime::SettingsScope& scope) {
  const std::string name = contract::participant_option(participant.contract()).name();
  const auto closed = runtime::OwnSettings::close();
  if (argc > 1 && std::string_view(argv[1]) == "case") {
    std::vector<std::string> arguments(argv, argv + argc);
    if (const auto exit_code = runtime::take_replay_settings(arguments, name)) return *exit_code;
    return rerun::case_command(static_cast<int>(arguments.size()), as_argv(arguments).data(), participant, name,
                               scratch_stores);
  }
  if (argc > 1 && std::string_view(argv[1]) == "openapi")
    return runtime::openapi_command(argc, argv, participant, app::with_routes(participant, edge));
  if (argc > 1 && std::string_view(argv[1]) == "restore-effects")
    return recovery::restore_effects_command(argc, argv, participant, name, scope);
  const StopSignals signals;
  const auto [settings, exit_code] = runtime::parse_settings(argc, argv, name, scope);
  if (exit_code) return *exit_code;
  prefer_batch_scheduling();
  runtime::CrashWitness::install_handlers();
  const telemetry::Log log(name, settings.log_level, settings.log_format);
  ProcessHost host(signals, log);
  try {
    app::serve(participant, app::with_routes(participant, edge), settings, log, host);
    return host.has_failed() ? set_up_is_wrong : 0;
  } catch (const std::exception& error) {
    log.error(error.what());
    return exit_code_of(error);
  }
}

}  // namespace quadrille
