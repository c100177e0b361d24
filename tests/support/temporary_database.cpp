#include "support/temporary_database.hpp"

#include "migrate/migrate.hpp"
#include "support/shared_postgres.hpp"

#include <pqxx/pqxx>

namespace quadrille::support {
namespace {

constexpr const char* password = "of-a-temporary-server";

void execute(const std::string& url, const std::string& statement) {
  pqxx::connection connection(url);
  pqxx::nontransaction work(connection);
  work.exec(statement);
}

}  // namespace

embedded::PostgresServer& postgres() {
  static const auto server = lease_postgres();
  return *server;
}

TemporaryDatabase::TemporaryDatabase() {
  static int count = 0;
  name_ = "test_" + std::to_string(++count);
  execute(postgres().conninfo("postgres"), "CREATE DATABASE " + name_ + " TEMPLATE " + migrated_template);
  migrate::grant_service_role(owner_url(), role, password);
}

std::string TemporaryDatabase::owner_url() const { return postgres().conninfo(name_); }

std::string TemporaryDatabase::service_url() const { return postgres().conninfo(name_, role, password); }

}  // namespace quadrille::support
