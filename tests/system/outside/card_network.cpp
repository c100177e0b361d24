#include "card_network.hpp"

#include <numeric>

namespace shop::outside {

CardNetwork::CardNetwork() {
  server_.Post("/charges/(.+)", [this](const auto& request, auto& response) { charge(request, response); });
  server_.Delete("/charges/(.+)", [this](const auto& request, auto& response) {
    const std::scoped_lock lock(mutex_);
    const auto found = cents_by_key_.find(key_by_order_[request.matches[1]]);
    response.set_content(std::to_string(found == cents_by_key_.end() ? 0 : found->second), "text/plain");
    if (found != cents_by_key_.end()) cents_by_key_.erase(found);
  });
  port_ = server_.bind_to_any_port("127.0.0.1");
  thread_ = std::thread([this] { server_.listen_after_bind(); });
}

CardNetwork::~CardNetwork() {
  server_.stop();
  thread_.join();
}

void CardNetwork::charge(const httplib::Request& request, httplib::Response& response) {
  const std::scoped_lock lock(mutex_);
  const std::string key = request.matches[1];
  const std::int64_t cents = std::stoll(request.get_param_value("cents"));
  key_by_order_[request.get_param_value("order")] = key;
  if (held_)
    on_their_way_.try_emplace(key, cents);
  else
    take(key, cents);
  if (held_ || late_)
    response.status = 504;
  else
    response.set_content(std::to_string(cents_by_key_.at(key)), "text/plain");
}

void CardNetwork::take(const std::string& key, std::int64_t cents) {
  if (cents_by_key_.try_emplace(key, cents).second) ++charges_;
}

void CardNetwork::answer_late(bool late) {
  const std::scoped_lock lock(mutex_);
  late_ = late;
}

void CardNetwork::hold_up(bool held) {
  const std::scoped_lock lock(mutex_);
  held_ = held;
  if (held) return;
  for (const auto& [key, cents] : on_their_way_) take(key, cents);
  on_their_way_.clear();
}

std::int64_t CardNetwork::charged() const {
  const std::scoped_lock lock(mutex_);
  return std::accumulate(cents_by_key_.begin(), cents_by_key_.end(), std::int64_t{0},
                         [](std::int64_t sum, const auto& entry) { return sum + entry.second; });
}

int CardNetwork::charges() const {
  const std::scoped_lock lock(mutex_);
  return charges_;
}

}  // namespace shop::outside
