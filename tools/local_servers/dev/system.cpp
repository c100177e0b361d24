#include "local_servers/dev/system.hpp"

#include "core/uuid.hpp"
#include "local_servers/dev/exports.hpp"
#include "local_servers/dev/provision.hpp"
#include "local_servers/dev/readiness.hpp"
#include "local_servers/embedded/private_file.hpp"
#include "local_servers/embedded/probe.hpp"
#include "migrate/log_tailing.hpp"
#include "migrate/migrate.hpp"

#include <pqxx/pqxx>

#include <csignal>
#include <stdexcept>
#include <utility>

namespace quadrille::dev {
namespace {

/// The address with another port, where the participant has one. `before_port` is what stands before it: the digits
/// alone may be part of a password.
std::string through(std::string url, const std::string& before_port, int port, const std::map<std::string, int>& others,
                    const std::string& participant) {
  const auto other = others.find(participant);
  if (other == others.end()) return url;
  const auto direct = before_port + std::to_string(port);
  return url.replace(url.find(direct), direct.size(), before_port + std::to_string(other->second));
}

}  // namespace

System::System(Options options) : options_(std::move(options)) {
  options_.progress("starting NATS");
  std::vector<int> nats_ports;
  for (std::size_t i = 1; i <= options_.nats_servers; ++i)
    nats_ports.push_back(options_.port("nats-" + std::to_string(i)));
  nats_ =
      std::make_unique<embedded::NatsCluster>(embedded::NatsCluster::Options{.folder = options_.folder / "nats",
                                                                             .servers = options_.nats_servers,
                                                                             .extra_config = options_.nats_config,
                                                                             .environment = options_.nats_environment,
                                                                             .client_ports = nats_ports});
  options_.progress("starting PostgreSQL");
  postgres_ = std::move(options_.postgres);
  if (!postgres_)
    postgres_ = std::make_unique<embedded::PostgresServer>(
        embedded::PostgresServer::Options{.folder = options_.folder / "postgres",
                                          .port = options_.port("postgresql"),
                                          .settings = options_.postgres_settings});
  for (const auto& service : options_.services) {
    options_.progress("preparing the database of " + service.participant);
    prepare_database(service);
  }
  std::map<std::string, std::string> urls;  // to which the providers send their webhooks
  for (const auto& service : options_.services) {
    if (options_.providers.empty() || service.owns_schema) continue;
    const auto name = id(service.participant, 0);
    http_ports_[name] = options_.port(name);
    urls[variable_prefix(service.participant) + "_URL"] = "http://" + http(service.participant);
  }
  for (const auto& [name, program] : options_.providers) {
    options_.progress("starting the provider " + name);
    providers_.try_emplace(name, program, options_.folder / "providers" / name, options_.port("provider." + name),
                           urls);
  }
}

void System::prepare_database(const ServiceSpec& service) {
  const auto& name = service.participant;
  pqxx::connection connection(postgres_->conninfo("postgres"));
  pqxx::nontransaction work(connection);
  ensure_database(work, name, service.owns_schema ? "template1" : options_.database_template);
  passwords_[name] = options_.password(name);
  if (service.owns_schema) {
    ensure_role(work, name, passwords_[name]);
    work.exec("ALTER DATABASE " + work.quote_name(name) + " OWNER TO " + work.quote_name(name));
    return;
  }
  const auto url = owner_url(name);
  migrate::apply(
      url, migrate::find(options_.migrations.empty() ? migrate::default_folder() : options_.migrations, name), false);
  ensure_role(work, name, passwords_[name]);
  migrate::admit_service_role(url, name);
  if (options_.log_tailing) migrate::prepare_log_tailing(url, name);
}

std::string System::nats_url(const std::string& user) const {
  const auto password = options_.nats_passwords.find(user);
  return password == options_.nats_passwords.end() ? nats_->url() : nats_->url(user, password->second);
}

std::string System::service_url(const std::string& participant) const {
  return postgres_->conninfo(participant, participant, passwords_.at(participant));
}

std::string System::owner_url(const std::string& participant) const { return postgres_->conninfo(participant); }

std::string System::id(const std::string& participant, int instance) {
  return participant + "-" + std::to_string(instance);
}

const ServiceSpec& System::spec(const std::string& participant) const {
  for (const auto& service : options_.services)
    if (service.participant == participant) return service;
  throw std::out_of_range("there is no participant " + participant);
}

void System::start(const std::string& participant, int instance) {
  const auto& service = spec(participant);
  const auto name = id(participant, instance);
  if (!http_ports_.contains(name)) http_ports_[name] = options_.port(name);
  auto environment = service.environment;
  if (!service.owns_schema)
    for (const auto& [provider, local] : providers_) {
      const auto prefix = "QUADRILLE_" + variable_prefix(provider);
      environment[prefix + "_URL"] = local.url();
      environment[prefix + "_WEBHOOK_KEY_FILE"] = local.webhook_key_file().string();
    }
  if (options_.log_tailing) environment["QUADRILLE_RELAY"] = "log-tailing";
  environment["QUADRILLE_NATS_URL"] =
      through(nats_url(participant), "127.0.0.1:", nats_->server(0).port(), options_.nats_through, participant);
  for (const auto& [variable, user] : service.further_users) environment[variable] = nats_url(user);
  environment["QUADRILLE_REPLICAS"] = std::to_string(nats_->size());
  environment["QUADRILLE_DATABASE_URL"] =
      through(service_url(participant), "port=", postgres_->port(), options_.postgres_through, participant);
  environment["QUADRILLE_INSTANCE"] = name;
  environment["QUADRILLE_HTTP"] = http(participant, instance);
  environment.emplace("QUADRILLE_HTTP_DEV_CALLER", "ada");
  // PostgreSQL may have been killed, and recovers for as long as it takes.
  environment.emplace("QUADRILLE_START_TIMEOUT", "120s");
  // The old process stays known if the new one cannot start.
  if (const auto old = processes_.find(name); old != processes_.end()) old->second.stop();
  auto arguments = service.flags;
  arguments.insert(arguments.begin(), service.program.string());
  const auto output = log(participant, instance);
  log_offsets_[name] = std::filesystem::is_regular_file(output) ? static_cast<std::streamoff>(file_size(output)) : 0;
  processes_.insert_or_assign(
      name, embedded::ChildProcess({.arguments = arguments, .environment = environment, .output = output}));
}

void System::start_all() {
  for (const auto& service : options_.services) start(service.participant);
}

void System::await_ready(const std::string& participant, int instance) {
  constexpr std::chrono::seconds patience{60};
  auto& service = process(participant, instance);
  const auto ready = [&] { return is_ready(http(participant, instance)); };
  if (!embedded::await([&] { return !service.running() || ready(); }, patience) || !service.running())
    throw std::runtime_error("service " + id(participant, instance) + " is not ready:\n" +
                             embedded::tail(log(participant, instance), log_offsets_.at(id(participant, instance))));
}

void System::await_all_ready() {
  for (const auto& service : options_.services) await_ready(service.participant);
}

embedded::ChildProcess& System::process(const std::string& participant, int instance) {
  return processes_.at(id(participant, instance));
}

std::string System::http(const std::string& participant, int instance) const {
  return "127.0.0.1:" + std::to_string(http_ports_.at(id(participant, instance)));
}

std::filesystem::path System::log(const std::string& participant, int instance) const {
  return options_.folder / (id(participant, instance) + ".log");
}

System::End System::end_of(const std::string& name, int code) const {
  return {code, options_.folder / (name + ".log"), log_offsets_.at(name)};
}

std::map<std::string, System::End> System::ended() {
  std::map<std::string, End> ends;
  for (auto& [name, process] : processes_)
    if (const auto code = process.wait(std::chrono::milliseconds(0))) ends.emplace(name, end_of(name, *code));
  for (std::size_t i = 0; i < nats_->size(); ++i)
    if (const auto code = nats_->server(i).ended())
      ends.emplace("nats-" + std::to_string(i + 1), End{*code, nats_->server(i).log()});
  for (auto& [name, provider] : providers_)
    if (const auto code = provider.ended()) ends.emplace("provider " + name, End{*code, provider.log()});
  if (const auto code = postgres_->ended()) ends.emplace("postgresql", End{*code, postgres_->log()});
  return ends;
}

std::map<std::string, int> System::stop_services() {
  for (auto& [name, process] : processes_) process.signal(SIGTERM);
  std::map<std::string, int> codes;
  constexpr std::chrono::seconds patience{40};
  for (auto& [name, process] : processes_) codes[name] = process.stop(patience);
  processes_.clear();
  return codes;
}

ServiceSpec tracker_service(const std::filesystem::path& binaries, const std::filesystem::path& folder) {
  const auto token = folder / "tracker-token";
  if (!std::filesystem::exists(token)) embedded::write_private(token, new_uuid());
  return {"tracker",
          binaries / "quadrille-tracker",
          {{"QUADRILLE_TOKEN_FILE", token.string()}},
          true,
          {{"QUADRILLE_OPERATOR_NATS_URL", "operator"}}};
}

}  // namespace quadrille::dev
