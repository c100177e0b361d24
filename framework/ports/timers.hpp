#pragma once

#include "core/clock.hpp"
#include "core/timer_change.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace quadrille {

/// A step that the clock starts. Once it is due, it is a pending message; see ports/pending_timer.hpp.
struct Deadline {
  std::string id;    ///< UUID; the causation of what the step says
  std::string step;  ///< rpc name
  std::string key;   ///< of the aggregate
  std::string saga_id;
  std::string causation_id;  ///< the event of the step that armed it
  std::uint32_t hops = 0;
  std::string traceparent;
  TimePoint due_at{};
};

class Deadlines {
 public:
  virtual ~Deadlines() = default;
  /// Leaves one that is armed already as it is.
  virtual void arm(std::span<const Deadline> deadlines) = 0;
  /// What is due of these steps, or of all where none is named, oldest first; locked; skips what others hold.
  [[nodiscard]] virtual std::vector<Deadline> take_due(TimePoint now, std::size_t limit,
                                                       std::span<const std::string> steps = {}) = 0;
  virtual void remove(std::string_view id) = 0;
  /// A timer that is pending already gets WaitsFor::removal, and is due at once.
  virtual void change(std::span<const TimerChange> changes) = 0;
  /// Of a saga, the next one first.
  [[nodiscard]] virtual std::vector<Deadline> armed(std::string_view saga_id, std::size_t limit) = 0;
  /// Makes what a saga has armed for a step due at `now`, unless it is already, and returns it.
  virtual std::vector<Deadline> hurry(std::string_view saga_id, std::string_view step, TimePoint now) = 0;
  /// Includes the pending messages of `timer_queue` that are not parked.
  struct Backlog {
    std::uint64_t entries = 0;        ///< counted up to `most`
    std::optional<TimePoint> oldest;  ///< when the first is due
  };
  [[nodiscard]] virtual Backlog backlog(std::uint64_t most) = 0;
};

}  // namespace quadrille
