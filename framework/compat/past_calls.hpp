#pragma once

#include "core/scope.hpp"
#include "ports/store.hpp"
#include "runtime/steps/cause.hpp"
#include "runtime/steps/part.hpp"

/// What a saga's earlier steps have called, with or without call records.
namespace quadrille::runtime {

/// The calls of `step` that concern the aggregate and the fan-out item of `cause`, oldest first.
///
/// A run that succeeded without a call record may come from an earlier release, or from a restored database. It counts
/// as one call without an answer, unless its step record shows that it made none.
[[nodiscard]] std::vector<CallRecord> past_calls(const Part& part, Transaction& transaction, const contract::Step& step,
                                                 const Cause& cause);

/// How many calls a failed attempt for this cause has made in a release that kept no call records.
[[nodiscard]] std::uint32_t calls_without_journal(Transaction& transaction, const contract::Step& step,
                                                  const Cause& cause);

}  // namespace quadrille::runtime
