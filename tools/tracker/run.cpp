#include "tracker/run.hpp"

#include "core/stop_signals.hpp"
#include "quadrille/exit_code.hpp"
#include "tracker/access/token.hpp"
#include "tracker/api/answering.hpp"
#include "tracker/api/server.hpp"
#include "tracker/projection/engine.hpp"
#include "tracker/settings.hpp"

#include <atomic>
#include <mutex>
#include <thread>

namespace quadrille::tracker {
namespace {

/// False where it has to begin again: NATS had closed a connection.
bool serve(Settings settings, const telemetry::Log& log, const StopSignals& signals) {
  settings.engine.nats.warn = [&log](const std::string& text) { log.warn(text); };
  std::once_flag pooler_logged;
  settings.engine.database.pooler_detected = [&](const std::string& text) {
    std::call_once(pooler_logged, [&] { log.info(text); });
  };
  std::atomic<bool> closed = false;
  settings.engine.nats.closed = [&closed] { closed = true; };
  const SystemClock clock;
  const Tokens tokens{read_token("token-file", settings.token_file),
                      read_token("read-token-file", settings.read_token_file), read_operators(settings.operators_file),
                      settings.proxy_user_header};
  Engine engine(settings.engine, clock, log);
  View view(engine, settings.engine, clock);
  if (settings.acting) {
    settings.acting->warn = settings.engine.nats.warn;
    settings.acting->closed = settings.engine.nats.closed;
  }
  ControlClient control(settings.engine.nats, settings.acting);
  Inquiries inquiries(view, control, settings.trace_url);
  const Answering answering(engine, view, control, clock);
  Acts acts(engine, view, control, log);
  Server server(engine, view, inquiries, acts, clock, {settings.http, tokens, settings.tls, settings.dev_services});
  const int port = server.start();
  log.info("ready, http on port " + std::to_string(port));
  bool asked = false;
  while (!asked && !closed) asked = signals.came(std::chrono::milliseconds(100));
  log.info(asked ? "stopping" : "starting again: NATS had closed a connection and accepts a new one now");
  server.drain();
  if (asked) std::this_thread::sleep_for(settings.stop_delay);
  server.stop();
  return asked;
}

}  // namespace

int run(int argc, char** argv) {
  const StopSignals signals;
  const auto [settings, exit_code] = parse_settings(argc, argv);
  if (exit_code) return *exit_code;
  const telemetry::Log log("tracker", settings.log_level, settings.log_format);
  try {
    while (!serve(settings, log, signals)) {
    }
  } catch (const std::exception& error) {
    log.error(error.what());
    return exit_code_of(error);
  }
  return 0;
}

}  // namespace quadrille::tracker
