#pragma once

#include "history/instances.hpp"

#include <cstddef>
#include <optional>
#include <vector>

namespace quadrille::history {

/// An event of a compensatable step, and the event that proves its compensation. Both are places in the instance.
struct Debt {
  std::size_t done = 0;
  Graph::Node compensation = -1;
  std::optional<std::size_t> undone;
};

/// A compensation undoes all earlier runs of its step on the same aggregate, because it sees their state. Runs on other
/// aggregates need one each, and so do the items of a fan-out if the compensation runs per item.
[[nodiscard]] std::vector<Debt> compensation_ledger(const Graph& graph, const Instance& instance);
/// The successes that have arrived after their waits, each with the step that undoes it.
[[nodiscard]] std::vector<Debt> late_successes(const Graph& graph, const Instance& instance);

}  // namespace quadrille::history
