#pragma once

#include "jetstream/handles.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <vector>

namespace quadrille::jetstream {

/// A subscription that can be dropped while messages still arrive for it.
using SafeSubscription = std::unique_ptr<natsSubscription, std::function<void(natsSubscription*)>>;

/// Defers freeing the subscriptions of one connection. Before 3.6.1, the reader thread of nats.c looks a subscription
/// up and then uses it without holding a reference. That thread handles one message at a time and counts each one
/// first, so an unsubscribed subscription is safe to free once the count has grown, or the connection is closed.
/// Thread-safe.
class SubscriptionReaper : public std::enable_shared_from_this<SubscriptionReaper> {
 public:
  /// Takes ownership of the subscription that `subscribe` creates on `connection`. Throws Error if it fails.
  [[nodiscard]] SafeSubscription create(natsConnection* connection,
                                        const std::function<natsStatus(natsSubscription**)>& subscribe);

 private:
  void retire(natsConnection* connection, Subscription subscription, std::uint64_t received_at_creation);

  std::mutex mutex_;
  std::vector<Subscription> retired_;
  std::uint64_t received_ = 0;  ///< the connection's message count when all of retired_ were retired
};

}  // namespace quadrille::jetstream
