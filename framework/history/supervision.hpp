#pragma once

#include "history/standing.hpp"

#include <vector>

namespace quadrille::history {

/// What the framework itself has said of a saga.
struct Supervision {
  std::vector<StuckReason> stuck;  ///< not resumed since, the oldest first
  std::vector<Act> acts;           ///< the oldest first
};

/// `events`: of one saga, in any order. What cannot be read is left out.
[[nodiscard]] Supervision supervision_of(const std::vector<Event>& events);

/// The messages that are stuck now. `events` may be of several sagas.
[[nodiscard]] std::vector<Holdup> holdups_of(const std::vector<Event>& events);

/// The framework has recorded the event about a saga; it is no part of the declared flow.
[[nodiscard]] inline bool is_supervision(const Event& event) { return event.stream.category == "supervision"; }

}  // namespace quadrille::history
