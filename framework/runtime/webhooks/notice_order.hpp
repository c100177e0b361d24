#pragma once

#include "ports/store.hpp"

#include <functional>
#include <set>
#include <span>
#include <string>

/// The order of an aggregate's notices, across steps and instances. A stored notice that only waits is *in line*
/// (WaitingMessage::keeps_its_place()), and the later notices and timers of its aggregate follow it.
namespace quadrille::runtime {

/// Where a notice or a timer stands among the notices of its aggregate.
struct PlaceInLine {
  std::string aggregate;
  std::string saga_id;        ///< empty if it is not known yet
  std::uint64_t arrival = 0;  ///< a notice's version, or the time at which a timer fell due
};

/// The rule of the line, for notices and timers alike: whether `notice` runs before the work in that place.
[[nodiscard]] bool is_ahead(const WaitingMessage& notice, const PlaceInLine& place);

/// The jobs that have made a call, and have not committed. They follow no notice, because a notice may be waiting for
/// that very call.
[[nodiscard]] std::set<std::string> jobs_with_standing_calls(std::span<const CallRecord> calls);

/// Whether `notice` has to wait for one of BatchStart::notices_in_line. `waits_for_call` tells whether the standing
/// call of another step keeps a notice from running now.
[[nodiscard]] bool is_behind_in_line(const WaitingMessage& notice, std::span<const WaitingMessage> in_line,
                                     const std::function<bool(const WaitingMessage&)>& waits_for_call);

}  // namespace quadrille::runtime
