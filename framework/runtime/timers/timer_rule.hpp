#pragma once

#include "ports/store.hpp"

#include <set>

namespace quadrille::runtime {

/// Why a timer that is due may not run yet.
struct TimerHold {
  const WaitingMessage* message = nullptr;  ///< null: the participant has not received the broker's earlier messages
};

/// A saga's timer step, and a step with a limit that is so far before the pivot that it cannot beat that timer.
using FutileWaits = std::set<std::pair<std::string, std::string>>;

/// A timer acts on the absence of a message, so it must not overtake one that has come in time. Empty if it may run.
/// `received_until` is that of BacklogMark, and has to be read before `pending`.
[[nodiscard]] std::optional<TimerHold> what_holds(const Deadline& timer, TimePoint received_until,
                                                  std::span<const WaitingMessage> pending,
                                                  const FutileWaits& futile = {});

/// The pending messages that what_holds() needs for these timers. Those behind a message that has failed are left out.
[[nodiscard]] std::vector<WaitingMessage> messages_before(std::span<const Deadline> timers, Transaction& transaction,
                                                          const std::string& participant,
                                                          std::span<const std::string> abilities);

}  // namespace quadrille::runtime
