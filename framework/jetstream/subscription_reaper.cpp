#include "jetstream/subscription_reaper.hpp"

#include "jetstream/translate.hpp"

#include <utility>

namespace quadrille::jetstream {
namespace {

std::uint64_t messages_received(natsConnection* connection) {
  natsStatistics* statistics = nullptr;
  std::uint64_t count = 0;
  if (natsStatistics_Create(&statistics) == NATS_OK && natsConnection_GetStats(connection, statistics) == NATS_OK)
    natsStatistics_GetCounts(statistics, &count, nullptr, nullptr, nullptr, nullptr);
  natsStatistics_Destroy(statistics);
  return count;
}

}  // namespace

SafeSubscription SubscriptionReaper::create(natsConnection* connection,
                                            const std::function<natsStatus(natsSubscription**)>& subscribe) {
  const auto received = messages_received(connection);
  natsSubscription* raw = nullptr;
  check(subscribe(&raw), "subscribe");
  // A subscription holds a reference to its connection, which keeps the captured pointer valid.
  return {raw, [self = shared_from_this(), connection, received](natsSubscription* subscription) {
            self->retire(connection, Subscription(subscription), received);
          }};
}

void SubscriptionReaper::retire(natsConnection* connection, Subscription subscription,
                                std::uint64_t received_at_creation) {
  natsSubscription_Unsubscribe(subscription.get());
  const std::scoped_lock lock(mutex_);
  const auto received = messages_received(connection);
  if (std::exchange(received_, received) < received) retired_.clear();
  // If nothing arrived during its life, the reader never saw it. This bounds the list during an outage.
  if (received != received_at_creation) retired_.push_back(std::move(subscription));
}

}  // namespace quadrille::jetstream
