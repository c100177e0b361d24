#pragma once

#include "operations/erasure/decisions.hpp"
#include "operations/recover/deployment.hpp"

namespace quadrille::recover {

/// The sagas whose events in the streams have values that the decisions erase.
[[nodiscard]] std::set<std::string> unerased_in_streams(const Deployment& deployment,
                                                        const erasure::Decisions& decisions);

/// Returns the number of such events, and replaces them if the options ask for it. The participants must run.
///
/// The streams forbid deleting single messages, so the subjects of an aggregate's kind and partition are purged.
/// Before that, everything to be purged is published again, in order, without the values and under its id.
std::size_t erase_in_streams(const Deployment& deployment, const erasure::Decisions& decisions);

}  // namespace quadrille::recover
