#include "path/watch.hpp"

#include <stdexcept>
#include <thread>

namespace quadrille::bench {

Watch::Watch(const std::string& url, const std::string& subject) {
  if (natsConnection_ConnectTo(&connection_, url.c_str()) != NATS_OK ||
      natsConnection_Subscribe(&subscription_, connection_, subject.c_str(), on_message, this) != NATS_OK)
    throw std::runtime_error("cannot watch " + subject);
  natsSubscription_SetPendingLimits(subscription_, -1, -1);
  natsConnection_Flush(connection_);
}

Watch::~Watch() {
  natsSubscription_Drain(subscription_);
  natsSubscription_WaitForDrainCompletion(subscription_, 5'000);
  natsSubscription_Destroy(subscription_);
  natsConnection_Destroy(connection_);
}

void Watch::await(std::size_t messages) const {
  constexpr std::chrono::seconds patience{60};
  auto last = seen_.load();
  auto changed = std::chrono::steady_clock::now();
  while (seen_ < messages) {
    std::this_thread::sleep_for(std::chrono::milliseconds(2));
    if (const auto now_seen = seen_.load(); now_seen != last) {
      last = now_seen;
      changed = std::chrono::steady_clock::now();
    }
    if (std::chrono::steady_clock::now() - changed > patience)
      throw std::runtime_error("only " + std::to_string(last) + " of " + std::to_string(messages) +
                               " messages arrived, and none in the last minute");
  }
}

void Watch::on_message(natsConnection*, natsSubscription*, natsMsg* message, void* self) {
  auto& us = *static_cast<Watch*>(self);
  natsMsg_Destroy(message);
  ++us.seen_;
}

}  // namespace quadrille::bench
