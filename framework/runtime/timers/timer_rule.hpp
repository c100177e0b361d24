#pragma once

#include "ports/store.hpp"

#include <set>

namespace quadrille::runtime {

/// A saga's timer step, and a step with a limit that is so far before the pivot that it cannot beat that timer.
using FutileWaits = std::set<std::pair<std::string, std::string>>;

/// What may go before some timers.
struct WorkBeforeTimers {
  std::vector<WaitingMessage> messages;  ///< without those behind a message that has failed
  std::set<std::string> calling_jobs{};  ///< see jobs_with_standing_calls()
};

/// A timer acts on the absence of a message, so it must not overtake one that has come in time. Null if it may run.
[[nodiscard]] const WaitingMessage* what_holds(const Deadline& timer, const WorkBeforeTimers& work,
                                               const FutileWaits& futile = {});

/// The pending message of a timer that has fallen due. The timers of one saga, aggregate and item share a stream, in
/// the order of their times, so that an approval after an hour still precedes an expiry after two.
[[nodiscard]] WaitingMessage due_timer(const Deadline& timer, TimePoint now);

/// Reads what what_holds() needs for these timers.
[[nodiscard]] WorkBeforeTimers work_before(std::span<const Deadline> timers, Transaction& transaction,
                                           const std::string& participant, std::span<const std::string> abilities);

}  // namespace quadrille::runtime
