#pragma once

#include "core/scope.hpp"
#include "ports/store.hpp"
#include "runtime/steps/cause.hpp"
#include "runtime/steps/part.hpp"

namespace quadrille::runtime {

/// What a step asked for through Step, by timer step.
struct TimerRequests {
  std::map<std::string, std::chrono::milliseconds> delays;                  ///< deadline()
  std::map<std::string, std::optional<std::chrono::milliseconds>> changes;  ///< change_timer()
};

/// Timer writes that wait for the flush.
struct TimerPlan {
  std::vector<TimerChange> changes;  ///< to stored timers
  std::vector<Deadline> armed;
  bool has_requested_changes = false;  ///< by a step's code, so the contract does not imply them

  /// Appends a later plan, whose changes also apply to the timers that this one arms.
  void add(const TimerPlan& later);
  void write(Deadlines& deadlines) const;
};

/// The timers that one run of a step arms, moves and cancels. `scope` is that of the step's events.
[[nodiscard]] TimerPlan plan_timers(const Part& part, const PlannedStep& step, const Cause& cause, const Scope& scope,
                                    std::span<const Event> recorded, TimerRequests requests, TimePoint now,
                                    const std::set<std::string>* newer_abilities);

/// The next run of a timer step with an interval. Empty for any other step.
[[nodiscard]] TimerPlan plan_repetition(const PlannedStep& step, const Cause& cause, Scope scope, TimePoint now);

/// Begins the ability by which a version tells older ones to cancel a timer when `step` records `event`. The timer's
/// name follows. Stored: never rename.
[[nodiscard]] inline std::string cancel_ability(const std::string& step, const std::string& event) {
  return "cancel " + step + " " + event + " ";
}

}  // namespace quadrille::runtime
