#pragma once

#include "core/scope.hpp"
#include "ports/store.hpp"
#include "runtime/steps/cause.hpp"
#include "runtime/steps/part.hpp"

/// What a saga's earlier steps have called, with or without call records.
namespace quadrille::runtime {

/// CallRecord::identity of a call that is only inferred from an event.
inline constexpr const char* derived_identity = "derived";

/// CallRecord::name of the first call that a step makes in this scope.
[[nodiscard]] std::string first_call_name(const contract::Step& step, const Scope& scope);
/// What a command that continues a saga adds to that name.
[[nodiscard]] std::string command_suffix(const std::string& idempotency_key);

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
