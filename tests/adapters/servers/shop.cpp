#include "adapters/servers/shop.hpp"

#include "adapters/servers/helpers.hpp"
#include "load/audit.hpp"
#include "support/places.hpp"
#include "support/raw_client.hpp"
#include "support/shared_postgres.hpp"

namespace quadrille::servers {
namespace {

dev::System::Options with_services(dev::System::Options options, const std::filesystem::path& folder,
                                   const Shop::Environment& environment) {
  options.folder = folder;
  options.services = shop::shop_services(binaries());
  options.services.push_back(dev::tracker_service(binaries(), folder));
  for (auto& service : options.services) {
    service.environment.insert(environment.begin(), environment.end());
    service.further_users.clear();
  }
  return options;
}

}  // namespace

Shop::Shop(const Environment& environment, dev::System::Options options)
    : system_(support::on_shared_server(with_services(std::move(options), folder_.path(), environment))) {
  shop::open_shop(system_, opening_);
}

void Shop::start() {
  system_.start_all();
  system_.await_all_ready();
}

void Shop::expect_orders_finish() {
  load_.place(10);
  const auto placed = load_.orders().size();
  ASSERT_TRUE(shop::await_quiet(system_, placed, 60s)) << embedded::tail(system_.log("order"));
  EXPECT_THAT(shop::audit(system_, opening_, load_.orders()), ::testing::IsEmpty());
  EXPECT_TRUE(eventually([&] {
    return sql(system_.owner_url("tracker"), "SELECT count(*) FROM tracker_1.saga") == std::to_string(placed);
  })) << embedded::tail(system_.log("tracker"));
}

std::string Shop::get(const std::string& participant, const std::string& path) const {
  const auto address = system_.http(participant);
  support::RawClient client(std::stoi(address.substr(address.find(':') + 1)));
  client.say("GET " + path + " HTTP/1.1\r\nHost: " + address + "\r\nConnection: close\r\n\r\n");
  return client.hear();
}

}  // namespace quadrille::servers
