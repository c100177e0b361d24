#pragma once

#include "checker/rules.hpp"

#include <optional>

namespace quadrille::checker {

/// A timer repeats the step that arms it, even after a result with which the saga goes on.
struct RunawayPoll {
  Graph::Node step;
  Graph::Node result;   ///< should end the poll
  Graph::Node not_yet;  ///< the only event that should arm the timer
};

[[nodiscard]] std::optional<RunawayPoll> runaway_poll(const SagaFlow& saga, Graph::Node timer);

[[nodiscard]] std::string repair_of(const Graph& graph, const RunawayPoll& poll, Graph::Node timer);

/// QDR145
void check_polls(const Context& context);
/// The part of it that holds for a single file too.
void check_runaway_polls(const Context& context);

}  // namespace quadrille::checker
