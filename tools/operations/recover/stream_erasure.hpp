#pragma once

#include "operations/erasure/decisions.hpp"
#include "operations/recover/deployment.hpp"

namespace quadrille::recover {

/// Passes on the events in the streams that have values which the decisions erase, and returns their number.
[[nodiscard]] std::size_t count_in_streams(const Deployment& deployment, const erasure::Decisions& decisions,
                                           const std::function<void(const Event&)>& take);

/// Returns the number of such events, and replaces them if the options ask for it. The participants must run.
///
/// The streams forbid deleting single messages, so the subjects of an aggregate's kind and partition are purged.
/// Before that, everything to be purged is published again, in order, without the values and under its id.
std::size_t erase_in_streams(const Deployment& deployment, const erasure::Decisions& decisions);

}  // namespace quadrille::recover
