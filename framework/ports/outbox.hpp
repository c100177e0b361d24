#pragma once

#include "core/clock.hpp"
#include "core/event.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

namespace quadrille {

/// What was recorded but is not known to be at the broker.
class Outbox {
 public:
  virtual ~Outbox() = default;
  struct Entry {
    std::uint64_t position = 0;
    Event event;
  };
  static constexpr std::size_t max_bytes = 8U << 20U;
  [[nodiscard]] static std::size_t bytes_of(std::span<const Entry> entries) {
    std::size_t bytes = 0;
    for (const auto& entry : entries) bytes += entry.event.payload.size();
    return bytes;
  }
  /// Whether more entries may follow this result of oldest().
  [[nodiscard]] static bool is_full(std::span<const Entry> entries, std::size_t limit) {
    return entries.size() == limit || bytes_of(entries) >= max_bytes;
  }
  /// The oldest entries by position; within a stream always in version order. They may end once they reach max_bytes.
  [[nodiscard]] virtual std::vector<Entry> oldest(std::size_t limit) = 0;
  /// The same without the entries of these streams.
  [[nodiscard]] virtual std::vector<Entry> oldest_except(std::span<const StreamName> streams, std::size_t limit) {
    auto entries = oldest(SIZE_MAX);
    std::erase_if(entries, [&](const Entry& entry) { return std::ranges::contains(streams, entry.event.stream); });
    entries.resize(std::min(entries.size(), limit));
    return entries;
  }
  /// The same for the entries behind a position.
  [[nodiscard]] virtual std::vector<Entry> oldest_after(std::uint64_t position, std::size_t limit) {
    auto entries = oldest(SIZE_MAX);
    std::erase_if(entries, [&](const Entry& entry) { return entry.position <= position; });
    entries.resize(std::min(entries.size(), limit));
    return entries;
  }
  /// Removes those whose transaction can be seen; answers which are gone, also those that were. A crash of the database
  /// within the next moments may undo the whole transaction, so nothing belongs into it whose effect has to stay.
  [[nodiscard]] virtual std::vector<std::uint64_t> remove(std::span<const std::uint64_t> positions) = 0;
  /// Those of the positions that were recorded, can be seen, and are gone: somebody has published them.
  [[nodiscard]] virtual std::vector<std::uint64_t> gone(std::span<const std::uint64_t> positions) = 0;
  struct Backlog {
    std::uint64_t entries = 0;  ///< counted up to `most`
    std::optional<TimePoint> oldest;
  };
  [[nodiscard]] virtual Backlog backlog(std::uint64_t most) = 0;
};

}  // namespace quadrille
