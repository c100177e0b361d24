#include "unit/simulation/cast.hpp"

#include "shop/order/v1/order.pb.h"
#include "unit/simulation/stage.hpp"

#include <algorithm>

namespace simulation {

std::vector<SimulatedSystem::Member> Cast::members() {
  std::vector<Member> all;
  all.reserve(roles.size() + 1);
  for (auto& role : roles) all.push_back({role});
  if (with_sql) all.push_back({with_sql->role, &with_sql->database});
  return all;
}

void Cast::begin(Stage& stage, std::uint64_t /*seed*/) {
  constexpr std::int64_t opening_money = 700;
  constexpr std::int64_t opening_stock = 3;
  stage.stock("payment", "account/customer-0", opening_money);
  stage.stock("payment", "account/customer-1", opening_money);
  stage.stock("inventory", "item/clock", opening_stock);
}

void Cast::act(Stage& stage, const Decision& decision) {
  shop::order::v1::PlaceOrder command;
  command.set_order_id("order-" + std::to_string(decision.who));
  command.set_customer_id("customer-" + std::to_string(decision.what % 2));
  command.set_item("clock");
  command.set_quantity(static_cast<std::uint32_t>(decision.what + 1));
  command.set_amount_cents(static_cast<std::uint64_t>(decision.number));
  if (stage.reach("order") != nullptr) static_cast<void>(stage.command(command));
}

std::vector<std::string> Cast::audit(Stage& stage) {
  return with_sql ? with_sql->audit(*stage.actors().back()->store.begin()) : std::vector<std::string>();
}

}  // namespace simulation
