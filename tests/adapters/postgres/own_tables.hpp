#pragma once

#include "adapters/failure.hpp"
#include "adapters/servers/helpers.hpp"
#include "postgres/postgres_store.hpp"
#include "support/temporary_database.hpp"

namespace quadrille::postgres {

/// A store on a database in which the owner creates the tables of a service.
class OwnTables : public ::testing::Test {
 protected:
  std::string as_owner(const std::string& statements) const { return servers::sql(database_.owner_url(), statements); }
  void create(const std::string& schema) const {
    as_owner(schema + "; GRANT ALL ON ALL TABLES IN SCHEMA public TO quadrille_service");
  }
  static std::string value(Transaction& transaction, const std::string& query) {
    return transaction.sql(query, {}).at(0).at(0).value_or("");
  }

  support::TemporaryDatabase database_;
  PostgresSettings settings_{.url = database_.service_url(), .application_name = "test"};
  std::unique_ptr<Store> store_ = connect(settings_);
};

}  // namespace quadrille::postgres
