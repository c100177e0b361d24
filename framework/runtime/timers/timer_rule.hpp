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

/// A timer acts on the absence of a message, so it must not overtake one that has come in time. Nor does an expiry
/// after two hours overtake an approval after one. Null if the timer may run.
[[nodiscard]] const WaitingMessage* what_holds(const Deadline& timer, const WorkBeforeTimers& work,
                                               const FutileWaits& futile = {});

/// Reads what what_holds() needs for these timers.
[[nodiscard]] WorkBeforeTimers work_before(std::span<const Deadline> timers, Transaction& transaction,
                                           const std::string& participant, std::span<const std::string> abilities);

}  // namespace quadrille::runtime
