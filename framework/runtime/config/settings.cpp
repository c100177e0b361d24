#include "runtime/config/settings.hpp"

#include "core/redact.hpp"
#include "core/time_text.hpp"
#include "quadrille/exit_code.hpp"
#include "runtime/config/common_options.hpp"
#include "runtime/config/configuration.hpp"
#include "runtime/config/own_settings.hpp"
#include "runtime/config/step_limit_text.hpp"

#include <CLI/CLI.hpp>

#include <array>
#include <cstdint>
#include <unistd.h>
#include <vector>

namespace quadrille::runtime {
namespace {

std::string default_instance() {
  std::array<char, 256> host{};
  gethostname(host.data(), host.size() - 1);
  return std::string(host.data()) + "-" + std::to_string(getpid());
}

std::chrono::milliseconds duration(const std::string& flag, const std::string& text) {
  const auto read = duration_from(text);
  if (!read) throw CLI::ValidationError(flag, "'" + text + "' is not a time such as 500ms, 3s, 15m or 2h");
  return *read;
}

/// As it can be given again.
std::string without_spaces(std::string text) {
  std::erase(text, ' ');
  return text;
}

void add_duration(CLI::App& app, const std::string& flag, const std::string& variable,
                  std::chrono::milliseconds& target, const std::string& help) {
  app.add_option_function<std::string>(
         flag, [&target, flag](const std::string& text) { target = duration(flag, text); }, help)
      ->envname(variable)
      ->type_name("TIME")
      ->default_str(without_spaces(duration_text(target)));
}

void add_step_limits(CLI::App& app, StepLimits& limits) {
  app.add_option_function<std::vector<std::string>>(
         "--step-limit",
         [&limits](const std::vector<std::string>& entries) {
           try {
             for (const auto& entry : entries) read_step_limit(entry, limits);
           } catch (const std::invalid_argument& error) {
             throw CLI::ValidationError("--step-limit", error.what());
           }
         },
         "Limit a step in this instance: Charge.concurrency=20 (default 512), Charge.rate=50/s (default none) or "
         "Charge.timeout=5s (default 5m); Charge.total-rate=50/s limits all instances together; *.concurrency=1 runs "
         "one step at a time; may be repeated")
      ->envname("QUADRILLE_STEP_LIMIT")
      ->delimiter(',')
      ->type_name("STEP.LIMIT=VALUE");
}

void add_timeouts(CLI::App& app, std::map<std::string, std::chrono::milliseconds>& timeouts) {
  app.add_option_function<std::vector<std::string>>(
         "--timeout",
         [&timeouts](const std::vector<std::string>& entries) {
           for (const auto& entry : entries) {
             const auto equals = entry.find('=');
             if (equals == std::string::npos)
               throw CLI::ValidationError("--timeout", "'" + entry + "' is not STEP=TIME, such as Expire=3s");
             timeouts[entry.substr(0, equals)] = duration("--timeout", entry.substr(equals + 1));
           }
         },
         "Override the contract's delay of a timer step, such as Expire=3s; may be repeated")
      ->envname("QUADRILLE_TIMEOUT")
      ->delimiter(',')
      ->type_name("STEP=TIME");
}

void add_connections(CLI::App& app, Settings& settings) {
  add_nats_options(app, {settings.nats_url, settings.nats_credentials, settings.nats_nkey, settings.nats_nkey_seed,
                         settings.tls_ca, settings.tls_certificate, settings.tls_key, settings.nats_user,
                         settings.nats_password_file, settings.nats_domain, settings.nats_inbox_prefix});
  app.add_option("--replicas", settings.replicas,
                 "Number of stream replicas in the NATS cluster; must match `quadrille deploy --replicas`")
      ->envname("QUADRILLE_REPLICAS")
      ->check(CLI::Range(1, 5))
      ->capture_default_str();
  app.add_option("--database-url", settings.database_url,
                 "libpq connection string of this participant's database. Pass passwords by environment or file, "
                 "because other users can see flags")
      ->envname("QUADRILLE_DATABASE_URL");
  add_pooling_option(app, settings.database_pooling);
  app.add_option("--database-connections", settings.database_connections, "Maximum number of database connections")
      ->envname("QUADRILLE_DATABASE_CONNECTIONS")
      ->check(CLI::Range(4, 1000))
      ->capture_default_str();
  add_choice(app, "--relay", settings.relay, {{"polling", RelayKind::polling}, {"log-tailing", RelayKind::log_tailing}},
             "Relay mode: polling reads the outbox table; log-tailing reads the write-ahead log and needs `quadrille "
             "migrate --log-tailing`")
      ->envname("QUADRILLE_RELAY")
      ->type_name("KIND");
}

void add_diagnostics(CLI::App& app, Settings& settings) {
  app.add_option("--otlp-endpoint", settings.otlp_endpoint,
                 "Export spans to this OTLP/HTTP collector, such as http://127.0.0.1:4318; overrides "
                 "OTEL_EXPORTER_OTLP_ENDPOINT")
      ->envname("QUADRILLE_OTLP_ENDPOINT")
      ->type_name("URL");
  app.add_option("--otlp-headers-file", settings.otlp_headers_file,
                 "File with request headers for the collector, one `Name: value` per line")
      ->envname("QUADRILLE_OTLP_HEADERS_FILE")
      ->check(CLI::ExistingFile);
  app.add_option_function<std::string>(
         "--step-records",
         [&settings](const std::string& text) {
           settings.step_record_retention =
               text == "off" ? std::chrono::milliseconds(0) : duration("--step-records", text);
         },
         "How long to retain each step's holds, timers, SQL and outside calls for replay, or off. They may contain "
         "personal data")
      ->envname("QUADRILLE_STEP_RECORDS")
      ->type_name("TIME")
      ->default_str("168h");
}

void add_behaviour(CLI::App& app, Settings& settings) {
  app.add_option("--http", settings.http, "Serve the HTTP API, /live, /ready and /metrics on host:port")
      ->envname("QUADRILLE_HTTP");
  app.add_option("--http-rate", settings.http_rate,
                 "Maximum requests per second from one address on --http; further requests get a 429. Use 0 "
                 "(unlimited) behind a proxy, where all clients share one address")
      ->envname("QUADRILLE_HTTP_RATE")
      ->check(CLI::Range(0, 1'000'000))
      ->capture_default_str();
  app.add_option("--http-caller", settings.http_caller,
                 "Request header in which your reverse proxy names the authenticated caller, such as X-User. Each "
                 "Idempotency-Key is then scoped to its caller, and a command or list without it gets a 401. "
                 "Required by access rules, and outside loopback. A program without rules takes none, which opens "
                 "every route to anybody who can connect")
      ->envname("QUADRILLE_HTTP_CALLER")
      ->type_name("HEADER");
  app.add_option("--http-dev-caller", settings.http_dev_caller,
                 "Lets a program with access rules run on loopback without --http-caller. The caller is then the header "
                 "X-User, or else the request's caller field, or else this name. `quadrille dev run` sets it to ada")
      ->envname("QUADRILLE_HTTP_DEV_CALLER")
      ->type_name("NAME");
  app.add_option("--metrics-listen", settings.metrics_listen,
                 "Serve /live, /ready and /metrics on this host:port; default: --http, or else a free port on "
                 "127.0.0.1, which is logged")
      ->envname("QUADRILLE_METRICS_LISTEN");
  app.add_option("--instance", settings.instance, "Name of this instance of the participant")
      ->envname("QUADRILLE_INSTANCE")
      ->default_str("HOST-PID");
  add_log_options(app, settings.log_level, settings.log_format);
  app.add_option("--batch", settings.batch, "Maximum number of messages, timers and commands in one transaction")
      ->envname("QUADRILLE_BATCH")
      ->check(CLI::Range(1, 10'000))
      ->capture_default_str();
  app.add_option("--max-attempts", settings.max_attempts,
                 "Attempts of a step before its message is parked (dead-lettered); a compensation or a timer is "
                 "reported as stuck instead and keeps retrying")
      ->envname("QUADRILLE_MAX_ATTEMPTS")
      ->check(CLI::Range(1, 1'000'000))
      ->capture_default_str();
  app.add_option("--max-hops", settings.max_hops,
                 "Maximum length of a causal chain of steps in a saga, without the repeated rounds of bounded loops; "
                 "the next message is parked to stop a cycle")
      ->envname("QUADRILLE_MAX_HOPS")
      ->check(CLI::Range(8, 1'000'000))
      ->capture_default_str();
  add_duration(app, "--first-retry", "QUADRILLE_FIRST_RETRY", settings.first_retry,
               "Delay before the first retry; doubles up to one hour");
  add_duration(app, "--lease-time", "QUADRILLE_LEASE_TIME", settings.lease_time,
               "Time until another instance takes over from a failed one");
  add_duration(app, "--start-timeout", "QUADRILLE_START_TIMEOUT", settings.start_timeout,
               "How long to wait for NATS and PostgreSQL at startup");
  add_stop_delay(app, settings.stop_delay);
  add_duration(app, "--stop-timeout", "QUADRILLE_STOP_TIMEOUT", settings.stop_timeout,
               "How long to wait at shutdown for running steps, and then for the outbox to be published");
  add_timeouts(app, settings.timeouts);
  add_step_limits(app, settings.step_limits);
}

}  // namespace

ParsedSettings parse_settings(int argc, char** argv, const std::string& participant, const SettingsScope& scope) {
  ParsedSettings parsed;
  parsed.settings.instance = default_instance();
  CLI::App app(
      "Run participant \"" + participant +
          "\" of a Quadrille choreography.\n"
          "Settings come from flags, environment variables and the --config file, in that order of precedence.\n"
          "`case run FILE...` reruns recorded sagas through its steps and needs no settings; see `case run --help`.\n"
          "`openapi` prints the OpenAPI 3.1 document of its HTTP API.\n" +
          exit_codes,
      participant);
  Configuration configuration(app);
  add_connections(app, parsed.settings);
  add_behaviour(app, parsed.settings);
  add_diagnostics(app, parsed.settings);
  configuration.required("database-url");
  configuration.together("nats-nkey", "nats-nkey-seed");
  configuration.together("tls-certificate", "tls-key");
  const OwnSettings own(app, configuration, scope);
  parsed.exit_code = configuration.read(argc, argv);
  if (parsed.exit_code) return parsed;
  parsed.settings.current_nats_url = configuration.follow("nats-url");
  parsed.settings.current_database_url = configuration.follow("database-url");
  return parsed;
}

std::string printable(const Settings& settings) {
  return "nats-url=" + without_password(settings.nats_url) +
         (settings.nats_domain.empty() ? "" : " nats-domain=" + settings.nats_domain) +
         (settings.replicas == 1 ? "" : " replicas=" + std::to_string(settings.replicas)) +
         " database-url=" + without_password(settings.database_url) + " instance=" + settings.instance +
         (settings.relay == RelayKind::log_tailing ? " relay=log-tailing" : "") +
         (settings.http.empty() ? "" : " http=" + settings.http);
}

}  // namespace quadrille::runtime
