#pragma once

#include "core/clock.hpp"
#include "quadrille/error.hpp"

#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace quadrille {

/// The ids of the messages that a consumer has received. A duplicate fails to claim its id.
class Inbox {
 public:
  virtual ~Inbox() = default;
  struct Key {
    std::string message_id;
    TimePoint recorded_at{};  ///< of the event, so that a redelivery has the same partition
  };
  /// Claims each message; answers true where this call did, false where it was claimed before (also within `keys`).
  [[nodiscard]] virtual std::vector<bool> claim(std::string_view consumer, std::span<const Key> keys) = 0;
  /// Those of the messages that were claimed.
  [[nodiscard]] virtual std::set<std::string> claimed(std::string_view consumer,
                                                      std::span<const std::string> message_ids) = 0;
  /// For messages that are expected to be new. If one is not, this call or a later one throws, the commit at the
  /// latest.
  virtual void claim_last(std::string_view consumer, std::span<const Key> keys) {
    for (const bool is_new : claim(consumer, keys))
      if (!is_new) throw Contention("another transaction has claimed the message");
  }
};

}  // namespace quadrille
