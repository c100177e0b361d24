#pragma once

#include "runtime/engine/jobs/job.hpp"

/// The calls of a command that runs in its caller's transaction. Their records commit outside it, and the caller may
/// still roll back. The command's pending message therefore looks for a row that has committed with the command.
namespace quadrille::runtime {

/// Writes that row for each of the job's calls, in the caller's transaction. It outlasts an outage before that check.
void store_proofs_of_commit(Transaction& transaction, const std::string& job, const CallsByName& calls);

/// Makes the command's answered calls unknown if the row is missing, so that an operator sees them.
void list_rolled_back_calls(Transaction& transaction, const WaitingMessage& retry, TimePoint now);

/// A command that runs has no stored response, so an earlier one with its idempotency key and another body was rolled
/// back. Lists that one's calls, because the two share the pending message that would have done so.
void list_calls_of_other_bodies(JobRows& rows, const std::string& job, const std::string& command_hash);

}  // namespace quadrille::runtime
