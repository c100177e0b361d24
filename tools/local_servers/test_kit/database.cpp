#include "quadrille/testing/database.hpp"

#include "core/uuid.hpp"
#include "local_servers/embedded/postgres_server.hpp"
#include "migrate/migrate.hpp"
#include "postgres/postgres_store.hpp"
#include "testing/store_loan.hpp"

#include <pqxx/pqxx>

#include <stdexcept>

namespace quadrille::testing {
namespace {

namespace fs = std::filesystem;

const embedded::PostgresServer& shared_server() {
  static const embedded::TemporaryFolder folder;
  static embedded::PostgresServer server({.folder = folder.path() / "postgres", .settings = {{"fsync", "off"}}});
  return server;
}

pqxx::result execute(const std::string& url, const std::string& statement) {
  pqxx::connection connection(url);
  return pqxx::nontransaction(connection).exec(statement);
}

}  // namespace

Database::Database(const fs::path& migrations, const fs::path& framework_migrations) {
  for (const auto& folder : {migrations, framework_migrations})
    if (!fs::is_directory(folder))
      throw std::runtime_error("migrations folder " + fs::absolute(folder).string() +
                               " does not exist; check the path and the test's working directory");
  static int count = 0;
  const auto name = "test_" + std::to_string(++count);
  const auto& server = shared_server();
  execute(server.conninfo("postgres"), "CREATE DATABASE " + name);
  owner_url_ = server.conninfo(name);

  const embedded::TemporaryFolder both;  // migrate::find expects the two folders side by side
  fs::create_directory_symlink(fs::absolute(framework_migrations), both.path() / "framework");
  fs::create_directory_symlink(fs::absolute(migrations), both.path() / "participant");
  migrate::apply(owner_url_, migrate::find(both.path(), "participant"), false);

  const auto password = new_uuid();
  migrate::grant_service_role(owner_url_, name, password);
  store_ = postgres::connect({.url = server.conninfo(name, name, password), .application_name = name});
}

Database::~Database() { give_up_store(std::move(store_)); }

std::vector<Step::Row> Database::sql(const std::string& statement) const {
  std::vector<Step::Row> rows;
  for (const auto& found : execute(owner_url_, statement)) {
    auto& row = rows.emplace_back();
    for (const auto& field : found)
      row.push_back(field.is_null() ? std::nullopt : std::optional<std::string>(field.c_str()));
  }
  return rows;
}

}  // namespace quadrille::testing
