#include "runtime/config/common_options.hpp"

#include "core/time_text.hpp"

#include <cstdlib>

namespace quadrille::runtime {
namespace {

bool is_literal_subject(const std::string& text) {
  return text.find_first_of("*> \t\r\n") == std::string::npos && ("." + text + ".").find("..") == std::string::npos;
}

std::string validate_domain(const std::string& name) {
  if (name.empty() || (is_literal_subject(name) && name.find('.') == std::string::npos)) return {};
  return "'" + name + "' is not a JetStream domain: use a name without dots, wildcards or spaces, such as hub";
}

std::string validate_inbox_prefix(const std::string& prefix) {
  const auto first = prefix.substr(0, prefix.find('.'));
  if (first == "evt" || first == "quadrille" || first.starts_with('$'))
    return "subjects below '" + first + "' are reserved: use another prefix, such as _INBOX";
  if (prefix.empty() || is_literal_subject(prefix)) return {};
  return "'" + prefix +
         "' is not a subject prefix: leave out wildcards, spaces and the final dot, as in _INBOX.payment";
}

}  // namespace

CLI::Option* add_nats_options(CLI::App& app, const NatsFlags& flags) {
  auto* where = app.add_option("--nats-url", flags.url,
                               "NATS URL. Pass passwords by environment or file, because other users can see flags")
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
  app.add_option(login + "-user", flags.user,
                 "User name, with " + login + "-password-file; a login in the URL takes precedence")
      ->envname("QUADRILLE_NATS_USER");
  file(
      app.add_option(login + "-password-file", flags.password_file, "File with that user's password in its first line"))
      ->envname("QUADRILLE_NATS_PASSWORD_FILE");
  app.add_option(login + "-domain", flags.domain,
                 "JetStream domain of the streams" + whose + "; default: that of the connected server")
      ->envname("QUADRILLE_NATS_DOMAIN")
      ->check(validate_domain);
  app.add_option(login + "-inbox-prefix", flags.inbox_prefix,
                 "Prefix of reply subjects" + whose + "; default: _INBOX_ and the participant or user name")
      ->envname("QUADRILLE_NATS_INBOX_PREFIX")
      ->check(validate_inbox_prefix);
  file(app.add_option(login + "-credentials", flags.credentials, "Credentials file (JWT and seed)" + whose))
      ->envname("QUADRILLE_NATS_CREDENTIALS");
  app.add_option(login + "-nkey", flags.nkey, "Public NKey, with " + login + "-nkey-seed")
      ->envname("QUADRILLE_NATS_NKEY");
  file(app.add_option(login + "-nkey-seed", flags.nkey_seed, "File with the NKey seed"))
      ->envname("QUADRILLE_NATS_NKEY_SEED");
  file(app.add_option(tls + "-ca", flags.tls_ca, "CA certificates that verify the NATS server" + whose))
      ->envname("QUADRILLE_TLS_CA");
  file(app.add_option(tls + "-certificate", flags.tls_certificate, "Client certificate for NATS" + whose))
      ->envname("QUADRILLE_TLS_CERTIFICATE");
  file(app.add_option(tls + "-key", flags.tls_key, "Private key of the client certificate"))
      ->envname("QUADRILLE_TLS_KEY");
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

void add_pooling_option(CLI::App& app, Pooling& mode) {
  add_choice(app, "--database-pooling", mode,
             {{"auto", Pooling::detect}, {"session", Pooling::session}, {"transaction", Pooling::transaction}},
             "Mode of a connection pooler such as PgBouncer: auto, session or transaction. auto assumes transaction "
             "mode if it detects a pooler")
      ->envname("QUADRILLE_DATABASE_POOLING")
      ->type_name("MODE");
}

void add_stop_delay(CLI::App& app, std::chrono::milliseconds& delay) {
  app.add_option_function<std::string>(
         "--stop-delay",
         [&delay](const std::string& text) {
           const auto time = text == "0" ? std::chrono::milliseconds(0) : duration_from(text);
           if (!time) throw CLI::ValidationError("--stop-delay", "'" + text + "' is not a time such as 0s or 5s");
           delay = *time;
         },
         "How long to keep serving after SIGTERM, while /ready answers 503")
      ->envname("QUADRILLE_STOP_DELAY")
      ->type_name("TIME")
      ->default_str("0s");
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
