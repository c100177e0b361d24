#include "support/temporary_database.hpp"

#include "core/uuid.hpp"
#include "local_servers/dev/provision.hpp"
#include "migrate/migrate.hpp"
#include "support/shared_postgres.hpp"

#include <pqxx/pqxx>

namespace quadrille::support {
namespace {

const std::string& password() {
  static const auto generated = new_uuid();
  return generated;
}

}  // namespace

embedded::PostgresServer& postgres() {
  static const auto server = lease_postgres();
  return *server;
}

TemporaryDatabase::TemporaryDatabase() {
  static int count = 0;
  name_ = "test_" + std::to_string(++count);
  pqxx::connection connection(postgres().conninfo("postgres"));
  pqxx::nontransaction work(connection);
  dev::ensure_database(work, name_, migrated_template);
  dev::ensure_role(work, role, password());
  migrate::admit_service_role(owner_url(), role);
}

std::string TemporaryDatabase::owner_url() const { return postgres().conninfo(name_); }

std::string TemporaryDatabase::service_url() const { return postgres().conninfo(name_, role, password()); }

}  // namespace quadrille::support
