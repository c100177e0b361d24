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

/// A step that the clock starts.
struct Deadline {
  std::string id;    ///< UUID; the causation of what the step says
  std::string step;  ///< rpc name
  std::string key;   ///< of the aggregate
  std::string saga_id;
  std::string causation_id;  ///< the event of the step that armed it
  std::uint32_t hops = 0;
  std::string traceparent;
  TimePoint due_at{};
  std::uint32_t attempts = 0;
};

class Deadlines {
 public:
  virtual ~Deadlines() = default;
  /// Leaves one that is armed already as it is.
  virtual void arm(std::span<const Deadline> deadlines) = 0;
  /// Moves due_at and attempts of one that is still armed with fewer attempts. False, and nothing done, when it is not.
  virtual bool put_off(const Deadline& deadline) = 0;
  /// What is due of these steps, or of all where none is named, oldest first; locked; skips what others hold.
  /// With `steps`, the timers that fell due before `from` are left out.
  [[nodiscard]] virtual std::vector<Deadline> take_due(TimePoint now, std::size_t limit,
                                                       std::span<const std::string> steps = {},
                                                       TimePoint from = {}) = 0;
  /// Those that are still armed, locked until the transaction ends.
  [[nodiscard]] virtual std::vector<Deadline> find(std::span<const std::string> ids) = 0;
  virtual void remove(std::string_view id) = 0;
  virtual void change(std::span<const TimerChange> changes) = 0;
  /// Of a saga, the next one first.
  [[nodiscard]] virtual std::vector<Deadline> armed(std::string_view saga_id, std::size_t limit) = 0;
  /// Makes what a saga has armed for a step, and what has failed at least `attempts` times, due at `now`, unless it is
  /// already; answers what that is. Waits for one that runs.
  virtual std::vector<Deadline> hurry(std::string_view saga_id, std::string_view step, TimePoint now,
                                      std::uint32_t attempts = 0) = 0;
  struct Backlog {
    std::uint64_t entries = 0;        ///< counted up to `most`
    std::optional<TimePoint> oldest;  ///< when the first is due
  };
  [[nodiscard]] virtual Backlog backlog(std::uint64_t most) = 0;
};

}  // namespace quadrille
