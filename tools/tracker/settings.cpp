#include "tracker/settings.hpp"

#include "core/time_text.hpp"
#include "quadrille/exit_code.hpp"
#include "replay/description.hpp"
#include "runtime/config/common_options.hpp"
#include "runtime/config/configuration.hpp"
#include "tracker/projection/external_contracts.hpp"

namespace quadrille::tracker {
namespace {

void add_connections(CLI::App& app, EngineSettings& settings) {
  auto& nats = settings.nats;
  runtime::add_nats_options(
      app, {nats.url, nats.credentials_file, nats.nkey, nats.nkey_seed_file, nats.tls_ca, nats.tls_certificate,
            nats.tls_key, nats.user, nats.password_file, nats.domain, nats.inbox_prefix});
  app.add_option("--database-url", settings.database.url,
                 "libpq connection string of the tracker's own database, in which it creates its tables. Pass "
                 "passwords by environment or file, because other users can see flags")
      ->envname("QUADRILLE_DATABASE_URL");
  runtime::add_pooling_option(app, settings.database.pooling);
}

/// Reading and acting are two rights: a tracker that only reads needs no more than the first.
struct Operator {
  std::string url;
  std::string credentials;
  std::string nkey;
  std::string nkey_seed;
  std::string user;
  std::string password_file;

  void add_to(CLI::App& app) {
    app.add_option("--operator-nats-url", url,
                   "NATS URL with the user for operator actions. Without any --operator option, actions use the "
                   "reading user, which the exported permissions reject")
        ->envname("QUADRILLE_OPERATOR_NATS_URL");
    app.add_option("--operator-nats-user", user, "User name for operator actions, with --operator-nats-password-file")
        ->envname("QUADRILLE_OPERATOR_NATS_USER");
    app.add_option("--operator-nats-password-file", password_file, "File with that user's password in its first line")
        ->envname("QUADRILLE_OPERATOR_NATS_PASSWORD_FILE")
        ->check(CLI::ExistingFile);
    app.add_option("--operator-nats-credentials", credentials, "Credentials file (JWT and seed) for operator actions")
        ->envname("QUADRILLE_OPERATOR_NATS_CREDENTIALS")
        ->check(CLI::ExistingFile);
    app.add_option("--operator-nats-nkey", nkey, "Public NKey for operator actions, with --operator-nats-nkey-seed")
        ->envname("QUADRILLE_OPERATOR_NATS_NKEY");
    app.add_option("--operator-nats-nkey-seed", nkey_seed, "File with the seed of the operator's NKey")
        ->envname("QUADRILLE_OPERATOR_NATS_NKEY_SEED")
        ->check(CLI::ExistingFile);
  }
  [[nodiscard]] std::optional<jetstream::JetStreamSettings> settings(jetstream::JetStreamSettings reading) const {
    if (url.empty() && credentials.empty() && nkey.empty() && user.empty()) return std::nullopt;
    reading.client_name = "operator";
    if (!url.empty()) reading.url = url;
    reading.credentials_file = credentials;
    reading.nkey = nkey;
    reading.nkey_seed_file = nkey_seed;
    reading.user = user;
    reading.password_file = password_file;
    return reading;
  }
};

void add_behaviour(CLI::App& app, Settings& settings) {
  app.add_option("--http", settings.http, "Serve the console, the API, /live, /ready and /metrics on host:port")
      ->envname("QUADRILLE_HTTP")
      ->capture_default_str();
  app.add_option("--http-certificate", settings.tls.certificate_file,
                 "Serve HTTPS with this certificate chain (PEM). Addresses other than loopback require TLS and a token")
      ->envname("QUADRILLE_HTTP_CERTIFICATE")
      ->check(CLI::ExistingFile);
  app.add_option("--http-key", settings.tls.key_file, "Private key of the HTTPS certificate (PEM)")
      ->envname("QUADRILLE_HTTP_KEY")
      ->check(CLI::ExistingFile);
  app.add_option("--token-file", settings.token_file,
                 "File with the token required for operator actions and all remote requests; without it, operator "
                 "actions are disabled")
      ->envname("QUADRILLE_TOKEN_FILE")
      ->check(CLI::ExistingFile);
  app.add_option("--read-token-file", settings.read_token_file,
                 "File with a read-only token for remote clients such as Prometheus; it allows no operator actions and "
                 "no access to personal data")
      ->envname("QUADRILLE_READ_TOKEN_FILE")
      ->check(CLI::ExistingFile);
  app.add_option("--operators-file", settings.operators_file,
                 "File with one line NAME ROLE [TOKEN] per operator; roles are read, act and proxy. The audit trail "
                 "records these names, and all API requests need a token")
      ->envname("QUADRILLE_OPERATORS_FILE")
      ->check(CLI::ExistingFile);
  app.add_option("--proxy-user-header", settings.proxy_user_header,
                 "Header that names the user in requests that carry a token with the role proxy")
      ->envname("QUADRILLE_PROXY_USER_HEADER")
      ->capture_default_str();
  app.add_option_function<std::string>(
         "--keep-finished",
         [&settings](const std::string& text) {
           const auto read = duration_from(text);
           if (!read) throw CLI::ValidationError("--keep-finished", "'" + text + "' is not a time such as 12h or 720h");
           settings.engine.keep_finished = *read;
         },
         "Retention period of finished sagas")
      ->envname("QUADRILLE_KEEP_FINISHED")
      ->type_name("TIME")
      ->default_str("720h");
  app.add_option_function<std::string>(
         "--external-contracts",
         [&settings](const std::string& path) {
           try {
             settings.engine.external = external_contracts(path);
           } catch (const std::runtime_error& error) {
             throw CLI::ValidationError("--external-contracts", error.what());
           }
         },
         "Contracts folder or descriptor set with external services that quadrille deploy has not registered")
      ->envname("QUADRILLE_EXTERNAL_CONTRACTS")
      ->type_name("PATH");
  app.add_option("--dev-services", settings.dev_services,
                 "Set by `quadrille dev` for the console's command form; ignored unless --http is on loopback")
      ->envname("QUADRILLE_DEV_SERVICES")
      ->type_name("FILE");
  app.add_option("--trace-url", settings.trace_url, replay::trace_url_help)
      ->envname("QUADRILLE_TRACE_URL")
      ->type_name("URL")
      ->check(replay::check_trace_url);
  runtime::add_stop_delay(app, settings.stop_delay);
  runtime::add_log_options(app, settings.log_level, settings.log_format);
}

}  // namespace

ParsedSettings parse_settings(int argc, char** argv) {
  ParsedSettings parsed;
  auto& settings = parsed.settings;
  settings.engine.nats.url = "nats://127.0.0.1:4222";
  settings.engine.nats.client_name = "tracker";
  settings.engine.database.application_name = "tracker";
  CLI::App app(
      "Track the status of every saga in a choreography.\n"
      "The tracker projects all events into its own database and serves the result.\n"
      "It makes no decisions, so you can stop, start or rebuild it at any time.\n"
      "Settings come from flags, environment variables and the --config file, in that order of precedence.\n" +
          std::string(exit_codes),
      "quadrille-tracker");
  runtime::Configuration configuration(app);
  add_connections(app, settings.engine);
  Operator acting;
  acting.add_to(app);
  add_behaviour(app, settings);
  configuration.required("database-url");
  configuration.together("nats-nkey", "nats-nkey-seed");
  configuration.together("tls-certificate", "tls-key");
  configuration.together("operator-nats-nkey", "operator-nats-nkey-seed");
  configuration.together("operator-nats-user", "operator-nats-password-file");
  configuration.together("http-certificate", "http-key");
  parsed.exit_code = configuration.read(argc, argv);
  if (parsed.exit_code) return parsed;
  settings.engine.nats.current_url = configuration.follow("nats-url");
  settings.engine.database.current_url = configuration.follow("database-url");
  settings.acting = acting.settings(settings.engine.nats);
  if (settings.acting && !acting.url.empty()) settings.acting->current_url = configuration.follow("operator-nats-url");
  return parsed;
}

}  // namespace quadrille::tracker
