#include "migrate/migrate.hpp"

#include "core/redact.hpp"
#include "migrate/connect.hpp"
#include "migrate/dependents.hpp"
#include "migrate/migration_file.hpp"
#include "migrate/service_group.hpp"
#include "postgres/conninfo.hpp"
#include "quadrille/error.hpp"
#include "support/data/data_folder.hpp"

#include <libpq-fe.h>
#include <pqxx/pqxx>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <thread>
#include <utility>

namespace quadrille::migrate {
namespace {

constexpr const char* bookkeeping =
    "CREATE SCHEMA IF NOT EXISTS quadrille;"
    "CREATE TABLE IF NOT EXISTS quadrille.migrations ("
    "  name text PRIMARY KEY, sha256 text NOT NULL, applied_at timestamptz NOT NULL DEFAULT now());";

std::map<std::string, std::string> recorded(pqxx::work& work) {
  std::map<std::string, std::string> checksums;
  if (work.exec("SELECT to_regclass('quadrille.migrations')")[0][0].is_null()) return checksums;
  for (const auto& row : work.exec("SELECT name, sha256 FROM quadrille.migrations"))
    checksums[row[0].c_str()] = row[1].c_str();
  return checksums;
}

/// What was applied must still be there and the same, or the folder belongs to another version.
void check_history(const std::map<std::string, std::string>& applied,
                   const std::map<std::string, MigrationFile>& contents) {
  for (const auto& [name, checksum] : applied) {
    const auto content = contents.find(name);
    if (content == contents.end())
      throw Error(Disposition::stop, "migration " + name +
                                         " was applied to this database but its file is gone: use the migrations of "
                                         "the newest version that ran here (--migrations)");
    if (!content->second.equal_checksums.contains(checksum))
      throw Error(Disposition::stop,
                  "migration " + name +
                      " was changed after it was applied: restore the file and put the change into a new one");
  }
}

/// A statement that waits for a lock blocks all later ones on that table, so it must not wait long.
constexpr const char* short_lock_waits =
    "SELECT set_config(name, '500ms', true) FROM pg_settings WHERE name = 'lock_timeout' AND source <> 'client'";

bool gave_way(pqxx::connection& connection, const pqxx::sql_error& error) {
  if (!is_lock_conflict(error)) return false;
  pqxx::nontransaction work(connection);
  return work.exec("SELECT FROM pg_catalog.pg_settings WHERE name = 'lock_timeout' AND source = 'client'").empty();
}

std::string oldest_transaction(pqxx::connection& connection) {
  pqxx::nontransaction work(connection);
  const auto rows = work.exec(
      "SELECT pid FROM pg_catalog.pg_stat_activity WHERE datname = current_database() AND pid <> pg_backend_pid() AND "
      "xact_start IS NOT NULL ORDER BY xact_start LIMIT 1");
  return rows.empty() ? "" : std::string("; the oldest transaction is that of process ") + rows[0][0].c_str();
}

/// Empty, and rolled back, if the migration could not get a lock.
std::optional<std::vector<std::string>> apply_one(pqxx::connection& connection, pqxx::work& work,
                                                  const std::string& name, const MigrationFile& content) {
  std::vector<std::string> recreated;
  bool has_group = false;
  try {
    work.exec(short_lock_waits);
    has_group = ensure_service_group(work);
    Dependents dependents(work, name);
    // A participant's own tables are where its owner looks for them.
    if (!name.starts_with("framework/")) work.exec("SET LOCAL search_path TO DEFAULT");
    work.exec(for_any_owner(content.sql, has_group));
    recreated = dependents.restore();
    // A plain SET in the file must not outlive it in a pooler's server session.
    work.exec("RESET ALL; SET LOCAL search_path TO pg_catalog");
  } catch (const pqxx::sql_error& error) {
    work.abort();
    if (gave_way(connection, error)) return std::nullopt;
    throw Error(Disposition::stop, "migration " + name + " failed and was rolled back: " + error.what());
  }
  work.exec("INSERT INTO quadrille.migrations (name, sha256) VALUES (" + work.quote(name) + ", " +
            work.quote(content.checksum) + ")");
  if (has_group) work.exec("GRANT SELECT ON quadrille.migrations TO quadrille_service");
  return recreated;
}

std::string conninfo_of(const std::string& database_url) {
  return postgres::connection_string({.url = database_url, .application_name = "quadrille-migrate"});
}

/// The password as the server keeps it, so that it is in no statement and no log of the server.
std::string encrypted(const std::string& database_url, const std::string& role, const std::string& password) {
  const std::unique_ptr<PGconn, decltype(&PQfinish)> connection(PQconnectdb(conninfo_of(database_url).c_str()),
                                                                PQfinish);
  const std::unique_ptr<char, decltype(&PQfreemem)> text(
      PQencryptPasswordConn(connection.get(), password.c_str(), role.c_str(), "scram-sha-256"), PQfreemem);
  if (!text)
    throw Error(Disposition::stop,
                "cannot encrypt the password of role " + role + ": " + PQerrorMessage(connection.get()));
  return text.get();
}

}  // namespace

Connection connect(const std::string& database_url) {
  const auto text = conninfo_of(database_url);  // libpqxx's complaint of what is no URL would repeat it
  try {
    return {text, postgres::PostgresSettings().silence_timeout};
  } catch (const std::exception& error) {
    throw Error(Disposition::stop,
                "cannot connect to " + without_password(database_url) + " (setting database-url): " + error.what());
  }
}

std::filesystem::path default_folder() { return data::folder("migrations"); }

std::vector<Migration> find(const std::filesystem::path& folder, const std::string& participant) {
  std::vector<Migration> migrations;
  std::error_code none;
  // A project has its own migrations and takes the framework's from where that is installed.
  const auto frameworks = std::filesystem::is_directory(folder / "framework", none) ? folder : default_folder();
  for (const auto& part : {std::string("framework"), participant}) {
    std::vector<Migration> found;
    if (!part.empty())
      for (const auto& entry :
           std::filesystem::directory_iterator((part == "framework" ? frameworks : folder) / part, none))
        if (entry.path().extension() == ".sql")
          found.push_back({part + "/" + entry.path().filename().string(), entry.path()});
    if (found.empty() && part == "framework")
      throw Error(Disposition::stop, "no migrations in " + (frameworks / part).string() + " (setting migrations)");
    std::ranges::sort(found, {}, &Migration::name);
    migrations.insert(migrations.end(), found.begin(), found.end());
  }
  return migrations;
}

std::vector<std::string> apply(const std::string& database_url, const std::vector<Migration>& migrations, bool dry_run,
                               bool framework_only, const std::function<void(const std::string&)>& report) {
  std::map<std::string, MigrationFile> contents;
  for (const auto& migration : migrations) contents[migration.name] = read_migration(migration.file);
  auto connection = connect(database_url);
  std::vector<std::string> names;
  std::string blocked;
  for (;;) {
    pqxx::work work(connection);
    work.exec(transaction_setup);
    // Without a pooler the lock can also outlast a COMMIT inside a migration file.
    lock_for_session(work);
    auto applied = recorded(work);  // each time, because another run may have held the lock in between
    if (framework_only)
      std::erase_if(applied, [](const auto& entry) { return !entry.first.starts_with("framework/"); });
    check_history(applied, contents);
    std::vector<std::string> pending;
    for (const auto& migration : migrations)
      if (!applied.contains(migration.name) && !contents.at(migration.name).only_reverts)
        pending.push_back(migration.name);
    if (dry_run) return pending;
    if (pending.empty()) return names;
    if (applied.empty()) work.exec(bookkeeping);
    const auto recreated = apply_one(connection, work, pending.front(), contents.at(pending.front()));
    if (!recreated) {
      constexpr std::chrono::seconds for_other_work{3};
      if (report && std::exchange(blocked, pending.front()) != pending.front())
        report(blocked + " waits for a lock and keeps trying" + oldest_transaction(connection));
      std::this_thread::sleep_for(for_other_work);
      continue;
    }
    work.commit();
    if (report) std::ranges::for_each(*recreated, report);
    names.push_back(pending.front());
  }
}

void check_owner(const std::string& database_url, const std::string& participant, bool claim) {
  auto connection = connect(database_url);
  pqxx::work work(connection);
  work.exec(transaction_setup);
  if (work.exec("SELECT to_regclass('quadrille.identity')")[0][0].is_null()) return;
  if (claim)
    work.exec("INSERT INTO quadrille.identity (participant) VALUES (" + work.quote(participant) +
              ") ON CONFLICT DO NOTHING");
  for (const auto& row : work.exec("SELECT participant, current_database() FROM quadrille.identity"))
    if (row[0].c_str() != participant)
      throw Error(Disposition::stop, std::string("database ") + row[1].c_str() + " belongs to participant " +
                                         row[0].c_str() + ", not to " + participant +
                                         ": correct --database-url or --participant");
  work.commit();
}

void make_login_role(const std::string& database_url, const std::string& role, const std::string& password) {
  auto connection = connect(database_url);
  repeat_if_overtaken([&] {
    pqxx::work work(connection);
    work.exec(transaction_setup);
    const auto name = work.quote_name(role);
    const bool exists = !work.exec("SELECT FROM pg_roles WHERE rolname = " + work.quote(role)).empty();
    // A role's name and password cannot be parameters of these statements; they are quoted by the library.
    const auto statement = (exists ? "ALTER ROLE " : "CREATE ROLE ") + name + " LOGIN PASSWORD ";
    try {
      work.exec(statement + work.quote(encrypted(database_url, role, password)));
    } catch (const pqxx::insufficient_privilege&) {
      ask_administrator(statement + "...");
    }
    work.commit();
  });
}

void grant_service_role(const std::string& database_url, const std::string& role, const std::string& password) {
  make_login_role(database_url, role, password);
  admit_service_role(database_url, role);
}

void admit_service_role(const std::string& database_url, const std::string& role) {
  auto connection = connect(database_url);
  repeat_if_overtaken([&] {
    pqxx::work work(connection);
    work.exec(transaction_setup);
    work.exec(migration_lock);
    const auto member = work.exec("SELECT pg_has_role(oid, 'quadrille_service', 'USAGE') FROM pg_roles WHERE rolname = " +
                                  work.quote(role));
    if (member.empty())
      throw Error(Disposition::stop, "role " + role + " does not exist: add --service-password-file to create it");
    // From PostgreSQL 16 on, even a redundant grant needs the ADMIN option.
    const auto grant = "GRANT quadrille_service TO " + work.quote_name(role);
    try {
      if (!member[0][0].as<bool>()) work.exec(grant);
    } catch (const pqxx::insufficient_privilege&) {
      ask_administrator(grant);
    }
    // The rights of quadrille_service hold in every database of the server: each participant gets into its own only.
    const auto database = work.quote_name(work.exec("SELECT current_database()")[0][0].c_str());
    work.exec("REVOKE CONNECT ON DATABASE " + database + " FROM PUBLIC");
    work.exec("GRANT CONNECT ON DATABASE " + database + " TO " + work.quote_name(role));
    work.commit();
  });
}

}  // namespace quadrille::migrate
