#include "runtime/config/common_options.hpp"

#include <cstdlib>

namespace quadrille::runtime {

CLI::Option* add_nats_options(CLI::App& app, const NatsFlags& flags) {
  auto* where = app.add_option("--nats-url", flags.url,
                               "Where NATS is; give passwords by environment or file: other users see flags")
                    ->envname("QUADRILLE_NATS_URL")
                    ->capture_default_str();
  add_nats_login(app, flags);
  return where;
}

void add_nats_login(CLI::App& app, const NatsFlags& flags, const std::string& server) {
  const auto login = "--" + (server.empty() ? "nats" : server);
  const auto tls = server.empty() ? std::string("--tls") : login + "-tls";
  const auto whose = server.empty() ? std::string() : ", for the " + server;
  // The environment may name one that is not there, and a further server not be asked at all: it is told at its use.
  const auto file = [&](CLI::Option* option) {
    if (server.empty()) option->check(CLI::ExistingFile);
    return option;
  };
  file(app.add_option(login + "-credentials", flags.credentials, "Credentials file (JWT and seed)" + whose))
      ->envname("QUADRILLE_NATS_CREDENTIALS");
  app.add_option(login + "-nkey", flags.nkey, "Public NKey, with " + login + "-nkey-seed")
      ->envname("QUADRILLE_NATS_NKEY");
  file(app.add_option(login + "-nkey-seed", flags.nkey_seed, "File with the seed of the NKey"))
      ->envname("QUADRILLE_NATS_NKEY_SEED");
  file(app.add_option(tls + "-ca", flags.tls_ca, "Certificates NATS's is checked against" + whose))
      ->envname("QUADRILLE_TLS_CA");
  file(app.add_option(tls + "-certificate", flags.tls_certificate, "Own certificate for NATS" + whose))
      ->envname("QUADRILLE_TLS_CERTIFICATE");
  file(app.add_option(tls + "-key", flags.tls_key, "Its private key"))->envname("QUADRILLE_TLS_KEY");
}

void check_environment(CLI::App& app) {
  for (auto* option : app.get_options()) {
    const auto* value = option->get_envname().empty() ? nullptr : std::getenv(option->get_envname().c_str());
    if (value == nullptr || *value == '\0' || option->count() > 0) continue;
    option->add_result(value);
    option->run_callback();
  }
  for (auto* called : app.get_subcommands()) check_environment(*called);
}

void add_log_options(CLI::App& app, telemetry::Level& level, telemetry::Format& format) {
  using telemetry::Format;
  using telemetry::Level;
  add_choice(app, "--log-level", level,
             {{"debug", Level::debug}, {"info", Level::info}, {"warn", Level::warn}, {"error", Level::error}},
             "debug, info, warn or error")
      ->envname("QUADRILLE_LOG_LEVEL")
      ->type_name("LEVEL");
  add_choice(app, "--log-format", format, {{"text", Format::text}, {"json", Format::json}}, "text or json")
      ->envname("QUADRILLE_LOG_FORMAT")
      ->type_name("FORMAT");
}

}  // namespace quadrille::runtime
