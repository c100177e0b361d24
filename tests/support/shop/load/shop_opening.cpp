// The programs, initial balances and stock of the shop.
#include "load/shop_opening.hpp"

#include <pqxx/pqxx>

namespace quadrille::shop {
namespace {

void stock(const std::string& database_url, const std::string& prefix,
           const std::map<std::string, std::int64_t>& amounts) {
  pqxx::connection connection(database_url);
  pqxx::work work(connection);
  for (const auto& [name, amount] : amounts)
    work.exec("INSERT INTO quadrille.quantities (resource, total) VALUES (" + work.quote(prefix + name) + ", " +
              std::to_string(amount) + ") ON CONFLICT DO NOTHING");
  work.commit();
}

}  // namespace

Opening usual_opening() {
  Opening opening;
  for (const auto* name : {"ada", "barbara", "claude", "dennis", "edsger", "frances", "grace", "hedy"})
    opening.cents_by_customer[name] = 50'000'00;
  for (const auto* name : {"ike", "jean"}) opening.cents_by_customer[name] = 100'00;  // soon out of money
  for (const auto* name : {"clock", "lamp", "radio", "violin"}) opening.pieces_by_item[name] = 5'000;
  opening.pieces_by_item["telescope"] = 5;  // soon out of stock
  return opening;
}

void open_shop(const dev::System& system, const Opening& opening) {
  stock(system.owner_url("payment"), "account/", opening.cents_by_customer);
  stock(system.owner_url("inventory"), "item/", opening.pieces_by_item);
}

void open_orchestrated_shop(const dev::System& system, const Opening& opening) {
  stock(system.owner_url("till"), "account/", opening.cents_by_customer);
  stock(system.owner_url("shelf"), "item/", opening.pieces_by_item);
}

std::vector<dev::ServiceSpec> shop_services(const std::filesystem::path& binaries) {
  std::vector<dev::ServiceSpec> services;
  for (const auto* participant : {"order", "payment", "inventory", "shipping"})
    services.push_back({participant, binaries / (std::string("shop-") + participant), {}});
  return services;
}

std::vector<dev::ServiceSpec> orchestrated_services(const std::filesystem::path& binaries) {
  std::vector<dev::ServiceSpec> services;
  for (const auto* participant : {"checkout", "till", "shelf", "parcels"})
    services.push_back({participant, binaries / (std::string("orchestrated-") + participant), {}});
  return services;
}

}  // namespace quadrille::shop
