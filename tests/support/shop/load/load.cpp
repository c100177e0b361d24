#include "load/load.hpp"

#include "core/uuid.hpp"
#include "local_servers/embedded/probe.hpp"

#include <httplib.h>
#include <nlohmann/json.hpp>

#include <cstdint>
#include <stdexcept>

namespace quadrille::shop {
namespace {

httplib::Client client_of(const std::string& address) {
  httplib::Client client("http://" + address);
  client.set_connection_timeout(2);
  client.set_read_timeout(10);
  client.set_tcp_nodelay(true);
  return client;
}

}  // namespace

Load::Load(dev::System& system, const Opening& opening, std::uint64_t seed, int instance)
    : system_(system), instance_(instance), opening_(opening), random_(seed) {}

Order Load::draw() {
  const auto any_name = [this](const std::map<std::string, std::int64_t>& amounts) {
    return std::next(amounts.begin(), static_cast<std::ptrdiff_t>(random_() % amounts.size()))->first;
  };
  Order order{new_uuid(), any_name(opening_.cents_by_customer), any_name(opening_.pieces_by_item),
              static_cast<std::uint32_t>(1 + random_() % 3), 0};
  order.cents = order.quantity * (500 + random_() % 4'500);
  return order;
}

void Load::place(std::size_t count, std::chrono::seconds patience) {
  auto client = client_of(system_.http("order", instance_));
  client.set_keep_alive(true);
  for (std::size_t i = 0; i < count; ++i) {
    const auto order = draw();
    const nlohmann::json body{{"order_id", order.id},
                              {"customer_id", order.customer},
                              {"item", order.item},
                              {"quantity", order.quantity},
                              {"amount_cents", std::to_string(order.cents)}};
    const httplib::Headers headers{{"Idempotency-Key", "place-" + order.id}};
    std::string last = "no answer";
    const bool accepted = embedded::await(
        [&] {
          const auto answer = client.Post("/orders", headers, body.dump(), "application/json");
          if (answer) last = std::to_string(answer->status) + " " + answer->body;
          if (answer && answer->status >= 400 && answer->status < 500 && answer->status != 409)
            throw std::runtime_error("order refused: " + last);
          return answer && answer->status == 201;
        },
        patience);
    if (!accepted)
      throw std::runtime_error("order not accepted within " + std::to_string(patience.count()) + " s: " + last);
    orders_.push_back(order);
  }
}

std::string Load::status(const std::string& order_id) const {
  auto client = client_of(system_.http("order", instance_));
  const auto answer = client.Get("/orders/" + order_id);
  if (!answer || answer->status != 200) return "unknown";
  return nlohmann::json::parse(answer->body).value("status", "unknown");
}

}  // namespace quadrille::shop
