#include "local_servers/dev/provision.hpp"

#include "local_servers/embedded/scram_secret.hpp"

namespace quadrille::dev {

void ensure_database(pqxx::nontransaction& work, const std::string& name, const std::string& source) {
  if (!work.exec("SELECT FROM pg_database WHERE datname = " + work.quote(name)).empty()) return;
  // From PostgreSQL 15 on, the default writes every page to the WAL. Copying the files needs two checkpoints instead,
  // which cost less only without fsync.
  const bool copy_files = work.conn().server_version() >= 15'00'00 &&
                          !work.exec("SELECT current_setting('fsync')::boolean")[0][0].as<bool>();
  work.exec("CREATE DATABASE " + work.quote_name(name) + " TEMPLATE " + work.quote_name(source) +
            (copy_files ? " STRATEGY file_copy" : ""));
}

void ensure_role(pqxx::nontransaction& work, const std::string& name, const std::string& random_password) {
  const bool exists = !work.exec("SELECT FROM pg_roles WHERE rolname = " + work.quote(name)).empty();
  work.exec((exists ? "ALTER ROLE " : "CREATE ROLE ") + work.quote_name(name) + " LOGIN PASSWORD " +
            work.quote(embedded::scram_secret(random_password)));
}

}  // namespace quadrille::dev
