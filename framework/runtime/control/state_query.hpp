#pragma once

#include "ports/store.hpp"
#include "quadrille/control/v1/history.pb.h"
#include "runtime/steps/part.hpp"

#include <span>

namespace quadrille::runtime {

/// Folds an aggregate's stored events with the participant's own apply(), and compares the states of each span. Answers
/// at least the first span, and stops when the page is full or has taken a second.
[[nodiscard]] control::v1::HistoryPage read_states(const Part& part, Transaction& transaction,
                                                   const control::v1::StateQuery& query);

/// The same for all spans, from the events of a recording. These may be in any order and of any stream.
[[nodiscard]] control::v1::HistoryPage read_states(const Part& part, std::span<const Event> events,
                                                   const control::v1::StateQuery& query);

}  // namespace quadrille::runtime
