#include "tracker/run.hpp"

#include "core/stop_signals.hpp"
#include "quadrille/exit_code.hpp"
#include "tracker/access/token_files.hpp"
#include "tracker/api/answering.hpp"
#include "tracker/api/server.hpp"
#include "tracker/projection/engine.hpp"
#include "tracker/settings.hpp"

#include <mutex>
#include <thread>

namespace quadrille::tracker {
namespace {

void serve(Settings settings, const telemetry::Log& log, const StopSignals& signals) {
  settings.engine.nats.warn = [&log](const std::string& text) { log.warn(text); };
  std::once_flag pooler_logged;
  settings.engine.database.pooler_detected = [&](const std::string& text) {
    std::call_once(pooler_logged, [&] { log.info(text); });
  };
  settings.tls.warn = settings.engine.nats.warn;
  const SystemClock clock;
  const TokenFiles token_files({settings.token_file, settings.read_token_file, settings.operators_file,
                                settings.proxy_user_header, settings.tls.warn});
  const auto tokens = [&token_files] { return token_files.get(); };
  Access(settings.http, settings.tls, tokens).check_start();
  Engine engine(settings.engine, clock, log);
  View view(engine, settings.engine, clock);
  if (settings.acting) settings.acting->warn = settings.engine.nats.warn;
  ControlClient control(settings.engine.nats, settings.acting);
  Inquiries inquiries(view, control, settings.trace_url);
  const Answering answering(engine, view, control, clock);
  Acts acts(engine, view, control, log);
  Server server(engine, view, inquiries, acts, clock, {settings.http, tokens, settings.tls, settings.dev_services});
  const int port = server.start();
  log.info("ready, http on port " + std::to_string(port));
  while (!signals.came(std::chrono::milliseconds(100))) {
  }
  log.info("stopping");
  server.drain();
  std::this_thread::sleep_for(settings.stop_delay);
  server.stop();
}

}  // namespace

int run(int argc, char** argv) {
  const StopSignals signals;
  const auto [settings, exit_code] = parse_settings(argc, argv);
  if (exit_code) return *exit_code;
  const telemetry::Log log("tracker", settings.log_level, settings.log_format);
  try {
    serve(settings, log, signals);
  } catch (const std::exception& error) {
    log.error(error.what());
    return exit_code_of(error);
  }
  return 0;
}

}  // namespace quadrille::tracker
