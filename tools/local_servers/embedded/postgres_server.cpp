#include "local_servers/embedded/postgres_server.hpp"

#include "core/uuid.hpp"
#include "local_servers/embedded/find_user.hpp"
#include "local_servers/embedded/private_file.hpp"
#include "local_servers/embedded/probe.hpp"
#include "local_servers/embedded/scram_secret.hpp"

#include <libpq-fe.h>

#include <array>
#include <csignal>
#include <cstdlib>
#include <dirent.h>
#include <fcntl.h>
#include <fstream>
#include <memory>
#include <pwd.h>
#include <sstream>
#include <stdexcept>
#include <sys/stat.h>
#include <unistd.h>
#include <utility>

namespace quadrille::embedded {
namespace {

constexpr std::chrono::seconds patience{60};

/// Debian keeps each version's binaries in a folder of its own; the newest one, unless PG_BINDIR names another.
std::filesystem::path find_binaries() {
  if (const char* chosen = std::getenv("PG_BINDIR"); chosen != nullptr && *chosen != '\0') {
    if (std::filesystem::exists(std::filesystem::path(chosen) / "initdb")) return std::filesystem::canonical(chosen);
    throw std::runtime_error(std::string("PG_BINDIR: there is no initdb in ") + chosen);
  }
  std::filesystem::path newest;
  double newest_version = 0;
  std::error_code none;
  for (const auto& entry : std::filesystem::directory_iterator("/usr/lib/postgresql", none)) {
    const double version = std::atof(entry.path().filename().c_str());
    if (version > newest_version && std::filesystem::exists(entry.path() / "bin" / "initdb")) {
      newest = entry.path() / "bin";
      newest_version = version;
    }
  }
  if (newest.empty()) newest = find_program("initdb").parent_path();
  if (newest.empty()) throw std::runtime_error("PostgreSQL's server is not installed; apt-get install postgresql");
  return newest;
}

std::optional<std::string> server_user() {
  if (geteuid() != 0) return std::nullopt;
  return find_user("postgres") != nullptr ? "postgres" : "nobody";
}

void give_to(const std::filesystem::path& path, const std::string& user) {
  const auto* entry = find_user(user.c_str());
  if (entry == nullptr || chown(path.c_str(), entry->pw_uid, entry->pw_gid) != 0)
    throw std::runtime_error("cannot give " + path.string() + " to user " + user);
}

/// Temporary folders are their owner's alone. Where the server's folder is in one, its user may pass, and only it.
void let_through(const std::filesystem::path& folder, const std::string& user) {
  auto place = std::filesystem::temp_directory_path();
  const auto below = folder.lexically_relative(place).parent_path();
  if (below.empty() || *below.begin() == "..") return;
  for (const auto& part : below) {
    place /= part;
    if (chown(place.c_str(), static_cast<uid_t>(-1), find_user(user.c_str())->pw_gid) != 0)
      throw std::runtime_error("cannot let user " + user + " into " + place.string());
    std::filesystem::permissions(place, std::filesystem::perms::group_exec, std::filesystem::perm_options::add);
  }
}

/// Whether the mode of the folder or of a parent keeps the user out.
bool closed_to(const std::string& user, const std::filesystem::path& folder) {
  const auto* entry = find_user(user.c_str());
  std::filesystem::path place;
  for (const auto& part : folder) {
    place /= part;
    struct stat about{};
    if (entry == nullptr || stat(place.c_str(), &about) != 0) break;
    const auto needed = about.st_uid == entry->pw_uid ? S_IXUSR : about.st_gid == entry->pw_gid ? S_IXGRP : S_IXOTH;
    if ((about.st_mode & needed) == 0) return true;
  }
  return false;
}

void make_folder(const std::filesystem::path& folder, const std::optional<std::string>& user) {
  std::filesystem::create_directories(folder);
  if (!user) return;
  give_to(folder, *user);
  let_through(folder, *user);
}

/// With owners and modes.
void copy_all(const std::filesystem::path& from, const std::filesystem::path& to) {
  ChildProcess copy({.arguments = {"cp", "-a", from.string(), to.string()}, .output = "/dev/null"});
  if (copy.wait(patience) != 0) throw std::runtime_error("cannot copy " + from.string() + " to " + to.string());
}

/// Of clusters of this version; nothing where none is wanted.
std::optional<std::filesystem::path> template_folder(const std::filesystem::path& binaries) {
  const char* folder = std::getenv("QUADRILLE_CLUSTER_TEMPLATE");
  if (folder == nullptr || *folder == 0) return std::nullopt;
  return std::filesystem::path(folder) / binaries.parent_path().filename();
}

/// Several may do so at once: the first one stays.
void keep_as_template(const std::filesystem::path& folder, const std::filesystem::path& model) {
  std::filesystem::create_directories(model.parent_path());
  const auto unfinished = model.string() + "-" + new_uuid();
  std::filesystem::create_directory(unfinished);
  for (const auto* part : {"data", "password"}) copy_all(folder / part, unfinished);
  std::error_code there_is_one;
  std::filesystem::rename(unfinished, model, there_is_one);
  if (there_is_one) std::filesystem::remove_all(unfinished);
}

std::string first_line(const std::filesystem::path& file) {
  std::string line;
  std::getline(std::ifstream(file), line);
  return line;
}

}  // namespace

PostgresServer::PostgresServer(Options options)
    : options_(std::move(options)),
      port_(options_.port == 0 ? free_port() : options_.port),
      binaries_(find_binaries()),
      user_(server_user()) {
  make_folder(options_.folder, user_);
  const auto password_file = options_.folder / "password";
  if (std::filesystem::exists(options_.folder / "data" / "PG_VERSION"))
    password_ = first_line(password_file);
  else
    make_cluster();
  start();
}

PostgresServer::PostgresServer(Options options, pid_t attached_pid)
    : options_(std::move(options)),
      port_(options_.port),
      binaries_(find_binaries()),
      user_(server_user()),
      password_(first_line(options_.folder / "password")),
      attached_pid_(attached_pid) {}

std::unique_ptr<PostgresServer> PostgresServer::attach(Options options) {
  // The first four lines of this file are the process id, the data folder, the start time and the port.
  std::ifstream file(options.folder / "data" / "postmaster.pid");
  std::array<std::string, 4> lines;
  for (auto& line : lines) std::getline(file, line);
  if (!file) throw std::runtime_error("no PostgreSQL server runs in " + options.folder.string());
  options.port = std::stoi(lines[3]);
  return std::unique_ptr<PostgresServer>(new PostgresServer(std::move(options), std::stoi(lines[0])));
}

ChildProcess PostgresServer::run(std::vector<std::string> arguments,
                                 std::map<std::string, std::string> environment) const {
  arguments[0] = (binaries_ / arguments[0]).string();
  environment["LC_ALL"] = "C";
  // The server's user may not enter a parent such as /root. It then reaches its own folder through an inherited
  // descriptor, so that no permission has to change.
  const bool closed =
      user_ && (closed_to(*user_, options_.folder) || closed_to(*user_, std::filesystem::canonical(options_.folder)));
  const auto close_folder = [](DIR* folder) { closedir(folder); };
  const std::unique_ptr<DIR, decltype(close_folder)> inherited(closed ? opendir(options_.folder.c_str()) : nullptr);
  if (inherited) {
    const int descriptor = dirfd(inherited.get());
    fcntl(descriptor, F_SETFD, 0);
    const auto prefix = (options_.folder / "").string();
    for (auto& argument : arguments)
      if (argument.starts_with(prefix))
        argument.replace(0, prefix.size(), "/proc/self/fd/" + std::to_string(descriptor) + "/");
  }
  return ChildProcess(Command{.arguments = std::move(arguments),
                              .environment = std::move(environment),
                              .output = log(),
                              .user = user_,
                              .directory = "/"});
}

void PostgresServer::make_cluster() {
  const auto model = template_folder(binaries_);
  const bool copies_model = model && std::filesystem::exists(*model);  // another process may create it at any time
  password_ = copies_model ? first_line(*model / "password") : new_uuid();
  const auto password_file = options_.folder / "password";
  write_private(password_file, password_);
  write_private(log(), "");
  if (user_) {
    give_to(password_file, *user_);
    give_to(log(), *user_);
  }
  if (!model) return initialize();
  if (copies_model) return copy_all(*model / "data", options_.folder / "data");
  initialize();
  keep_as_template(options_.folder, *model);
}

void PostgresServer::initialize() const {
  const auto secret_file = options_.folder / "scram-secret";
  write_private(secret_file, scram_secret(password_));
  if (user_) give_to(secret_file, *user_);
  auto initdb = run({"initdb", "-D", (options_.folder / "data").string(), "-U", "postgres", "-A", "scram-sha-256",
                     "--pwfile", secret_file.string(), "-E", "UTF8", "--no-locale", "--no-sync"});
  const auto exit_code = initdb.wait(patience);
  std::filesystem::remove(secret_file);
  if (exit_code != 0) throw std::runtime_error("initdb failed:\n" + tail(log()));
}

void PostgresServer::start() {
  std::vector<std::string> arguments{"postgres", "-D", (options_.folder / "data").string(), "-p",
                                     std::to_string(port_)};
  std::map<std::string, std::string> settings = options_.configuration;
  if (settings.empty()) {
    settings = {{"wal_level", "logical"}, {"max_connections", "200"}, {"max_slot_wal_keep_size", "1GB"}};
    // What a test writes outlives every process, but need not outlive the machine.
    if (template_folder(binaries_)) settings["fsync"] = "off";
  }
  // Tests kill servers, which then leave the default kind of segment in /dev/shm until the machine restarts.
  if (template_folder(binaries_)) settings["dynamic_shared_memory_type"] = "mmap";
  settings["listen_addresses"] = "127.0.0.1";
  settings["unix_socket_directories"] = "";  // its path would have to be short
  for (const auto& [name, value] : options_.settings) settings[name] = value;
  for (const auto& [name, value] : settings) {
    arguments.emplace_back("-c");
    arguments.push_back(name + "=" + value);
  }
  // After kill() the old children may still hold the shared memory for a moment; a start before they have noticed ends
  // at once.
  const auto started = [&] {
    process_.emplace(run(arguments));
    return await([&] { return !process_->running() || answers(); }, patience) && process_->running();
  };
  constexpr std::chrono::seconds until_children_noticed{10};
  if (!await(started, until_children_noticed))
    throw std::runtime_error("PostgreSQL did not start on port " + std::to_string(port_) + ":\n" + tail(log()));
}

std::unique_ptr<PostgresServer> PostgresServer::follow(const std::filesystem::path& folder) const {
  make_folder(folder, user_);
  write_private(folder / "password", password_);
  auto copy = run({"pg_basebackup", "-h", "127.0.0.1", "-p", std::to_string(port_), "-U", "postgres", "-D",
                   (folder / "data").string(), "-R", "-X", "stream", "-c", "fast", "--no-sync"},
                  {{"PGPASSWORD", password_}});
  if (copy.wait(patience) != 0) throw std::runtime_error("pg_basebackup failed:\n" + tail(log()));
  auto other = std::make_unique<PostgresServer>(
      Options{.folder = folder, .settings = options_.settings, .configuration = options_.configuration});
  ask("ALTER SYSTEM SET synchronous_standby_names = '*'");
  ask("SELECT pg_reload_conf()");
  if (!await([&] { return ask("SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'sync'") == "1"; },
             patience))
    throw std::runtime_error("the PostgreSQL standby does not replicate:\n" + tail(other->log()));
  return other;
}

void PostgresServer::promote() const {
  if (ask("SELECT pg_promote()") != "t") throw std::runtime_error("PostgreSQL is not promoted:\n" + tail(log()));
}

std::string PostgresServer::ask(const std::string& statement) const {
  const std::unique_ptr<PGconn, decltype(&PQfinish)> connection(PQconnectdb(conninfo("postgres").c_str()), PQfinish);
  const std::unique_ptr<PGresult, decltype(&PQclear)> answer(PQexec(connection.get(), statement.c_str()), PQclear);
  const auto status = PQresultStatus(answer.get());
  if (status != PGRES_TUPLES_OK && status != PGRES_COMMAND_OK)
    throw std::runtime_error(statement + ": " + PQerrorMessage(connection.get()));
  return PQntuples(answer.get()) == 0 ? std::string() : PQgetvalue(answer.get(), 0, 0);
}

bool PostgresServer::answers() const {
  const std::unique_ptr<PGconn, decltype(&PQfinish)> connection(PQconnectdb(conninfo("postgres").c_str()), PQfinish);
  return PQstatus(connection.get()) == CONNECTION_OK;
}

std::string PostgresServer::conninfo(const std::string& database) const {
  return conninfo(database, "postgres", password_);
}

std::string PostgresServer::conninfo(const std::string& database, const std::string& role,
                                     const std::string& password) const {
  return "host=127.0.0.1 port=" + std::to_string(port_) + " dbname=" + database + " user=" + role +
         " password=" + password;
}

std::filesystem::path PostgresServer::log() const { return options_.folder / "postgres.log"; }

std::optional<int> PostgresServer::ended() {
  return process_ ? process_->wait(std::chrono::milliseconds(0)) : std::nullopt;
}

void PostgresServer::stop() {
  if (!process_) return end_attached(SIGINT);
  process_->stop(std::chrono::seconds(30), SIGINT);
}

void PostgresServer::kill() {
  if (!process_) return end_attached(SIGKILL);
  process_->kill();
}

void PostgresServer::end_attached(int signal) const {
  ::kill(attached_pid_, signal);
  if (!await([&] { return ::kill(attached_pid_, 0) != 0; }, patience))
    throw std::runtime_error("PostgreSQL did not stop:\n" + tail(log()));
}

}  // namespace quadrille::embedded
