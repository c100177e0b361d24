#pragma once

#include "jetstream/jetstream_broker.hpp"

#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace quadrille::jetstream {

struct MergedRange {
  std::vector<std::string> streams;
  std::uint64_t first_sequence = 1;  ///< in each stream; UINT64_MAX skips all stored messages
  std::optional<TimePoint> from;     ///< stored at or after
  std::optional<TimePoint> to;       ///< stored before; not with `follow`
  bool follow = false;               ///< also waits for new messages, and through outages
};

/// Passes the messages of any streams in the order of their storage times, until `take` returns false. It removes no
/// message, whatever the retention policy, and uses one connection. `idle` is called whenever a follower has caught up.
/// Throws Error if a stream cannot be read completely.
void read_merged(const JetStreamSettings& settings, const MergedRange& range,
                 const std::function<bool(const std::string& stream, const Delivery&)>& take,
                 const std::function<void()>& idle);

}  // namespace quadrille::jetstream
