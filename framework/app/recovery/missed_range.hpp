#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

namespace quadrille::recovery {

/// The sequences that have left a stream before a subscriber has read them. They are missed until the subscriber has
/// read their copies, because a later version that runs first would make them stale.
///
/// This is not stored. After a restart, everything before the stream's first message counts as missed.
class MissedRange {
 public:
  /// The subscriber has read up to `after`, and the stream begins at `first`.
  MissedRange(std::uint64_t after, std::uint64_t first) : after_(after), until_(first - 1), read_(until_) {}

  [[nodiscard]] std::uint64_t after() const { return after_; }
  [[nodiscard]] std::uint64_t until() const { return until_; }

  /// `consumed` is where the subscriber's consumers are. They also pass what expires, so `first` was read after it.
  void follow(std::uint64_t consumed, std::uint64_t first) {
    if (first > read_ + 1) *this = MissedRange(after_, first);  // more has expired unread, perhaps the copies
    read_ = std::max(read_, consumed);
  }
  /// All publishers have answered, and the stream has ended at `last` since.
  void note_copies(std::uint64_t last) { copies_end_ = copies_end_.value_or(last); }
  /// The sequence up to which nothing is missing, once the copies are read.
  [[nodiscard]] std::optional<std::uint64_t> made_good() const {
    return copies_end_ && read_ >= *copies_end_ ? std::optional(read_) : std::nullopt;
  }

 private:
  std::uint64_t after_;
  std::uint64_t until_;
  std::uint64_t read_;  ///< the subscriber has had everything between `until_` and this
  std::optional<std::uint64_t> copies_end_;
};

}  // namespace quadrille::recovery
