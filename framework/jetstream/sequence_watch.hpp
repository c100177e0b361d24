#pragma once

#include "ports/broker.hpp"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <string_view>
#include <utility>

namespace quadrille::jetstream {

/// Notices from the confirmations of published messages that a stream assigns a sequence a second time, which proves
/// that it has lost messages. That needs no permission to read the stream. Thread-safe.
class SequenceWatch {
 public:
  using Ends = std::map<std::string, std::uint64_t, std::less<>>;

  /// Starts or resets the watch of a stream, which is known to have reached this sequence.
  void expect_after(const std::string& stream, std::uint64_t sequence) {
    const std::scoped_lock lock(mutex_);
    ends_[stream] = sequence;
  }

  [[nodiscard]] Ends ends() const {
    const std::scoped_lock lock(mutex_);
    return ends_;
  }

  /// For a message that was no duplicate. `before` is ends() from before it was sent, because the confirmations of
  /// concurrent messages come in any order.
  void stored(std::string_view stream, std::uint64_t sequence, const Ends& before) {
    const auto known = before.find(stream);
    if (known == before.end()) return;
    const std::scoped_lock lock(mutex_);
    if (sequence <= known->second) shortened_.insert(known->first);
    auto& end = ends_[known->first];
    end = std::max(end, sequence);
  }

  /// The streams that have assigned a sequence again since the last call.
  [[nodiscard]] std::set<std::string> take_shortened() {
    const std::scoped_lock lock(mutex_);
    return std::exchange(shortened_, {});
  }

 private:
  mutable std::mutex mutex_;
  Ends ends_;
  std::set<std::string> shortened_;
};

/// The watch of a broker from connect().
[[nodiscard]] SequenceWatch& sequence_watch_of(Broker& broker);

}  // namespace quadrille::jetstream
