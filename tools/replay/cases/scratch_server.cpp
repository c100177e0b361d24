#include "replay/cases/scratch_server.hpp"

#include "core/uuid.hpp"
#include "migrate/connect.hpp"
#include "migrate/migrate.hpp"

#include <utility>

namespace quadrille::cases {

ScratchServer::ScratchServer(std::filesystem::path migrations)
    : migrations_(std::move(migrations)), server_({.folder = folder_.path() / "postgres", .settings = {{"fsync", "off"}}}) {}

std::string ScratchServer::new_database(const std::string& participant) {
  const auto name = "scratch_" + std::to_string(++databases_);
  {
    auto connection = migrate::connect(server_.conninfo("postgres"));
    pqxx::nontransaction(connection).exec("CREATE DATABASE " + name);
  }
  const auto url = server_.conninfo(name);
  migrate::apply(url, migrate::find(migrations_, participant), false);
  const auto password = new_uuid();
  migrate::grant_service_role(url, name, password);
  auto connection = migrate::connect(server_.conninfo("postgres"));
  pqxx::nontransaction(connection).exec("ALTER ROLE " + name + " CREATEDB; ALTER DATABASE " + name + " IS_TEMPLATE true");
  return server_.conninfo(name, name, password);
}

}  // namespace quadrille::cases
