#pragma once

#include "core/event.hpp"
#include "history/supervision.hpp"
#include "tracker/verdict/searchable.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace quadrille::tracker {

using history::is_supervision;

/// An event and where the broker's stream has it.
struct Recorded {
  Event event;
  std::uint64_t sequence = 0;
  std::vector<FieldValue> searchable{};  ///< taken from its payload
};

/// Every event of one saga id, each once, in the order in which they came. Payloads are kept of what the framework says
/// (StepStuck and its like); those of business events stay at the broker.
class Trail {
 public:
  explicit Trail(std::string saga_id) : saga_id_(std::move(saga_id)) {}

  enum class Added {
    event,     ///< it is new
    details,   ///< it was known at another place of a stream that was made anew, or with other searchable values
    nothing,
  };
  Added add(const Recorded& recorded);

  [[nodiscard]] const std::string& saga_id() const { return saga_id_; }
  [[nodiscard]] const std::vector<Recorded>& events() const { return events_; }
  /// The events with their saga id, which is not stored for each, and without their sequences.
  [[nodiscard]] std::vector<Event> plain() const;
  /// The searchable values of its events, each once, in the order of their arrival. None after an erasure.
  [[nodiscard]] std::vector<FieldValue> searchable() const;
  /// When its oldest event was recorded. TimePoint::max() if it has none.
  [[nodiscard]] TimePoint started_at() const;
  /// Empty if it has no event, or that has no trace.
  [[nodiscard]] std::string trace_id() const;

  /// As bytes for a database, and back. unpack throws Error(stop) for what is none.
  [[nodiscard]] std::string pack() const;
  [[nodiscard]] static Trail unpack(std::string_view bytes);

 private:
  [[nodiscard]] bool is_erased() const;

  std::string saga_id_;
  std::vector<Recorded> events_;
};

}  // namespace quadrille::tracker
