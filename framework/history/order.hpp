#pragma once

#include "core/event.hpp"

#include <cstddef>
#include <set>
#include <vector>

namespace quadrille::history {

/// Orders the numbers from 0 so that each follows those in its entry of `before`; the lowest possible one comes next.
/// A cycle is broken at its lowest number, because broken data must still be shown.
[[nodiscard]] std::vector<std::size_t> topological_order(const std::vector<std::set<std::size_t>>& before);

/// Each event once, by time, but never before its cause or an older version of its stream, even if clocks disagree.
[[nodiscard]] std::vector<Event> causal_order(std::vector<Event> events);

}  // namespace quadrille::history
