#pragma once

#include "quadrille/error.hpp"
#include "runtime/calls/call_journal.hpp"
#include "runtime/steps/step_database.hpp"

#include <string>
#include <vector>

namespace quadrille::runtime {

/// A late failure records no event, so this entry says that a result has arrived after the end of a wait.
[[nodiscard]] inline IdempotencyKeys::Name proof_of_result(const std::string& pending_id) {
  return {":result", pending_id};
}

[[nodiscard]] inline bool has_proof_of_result(Transaction& transaction, const std::string& pending_id) {
  return !transaction.idempotency().find(std::vector{proof_of_result(pending_id)}).empty();
}

/// A withdrawal and a late failure each close the payment, for example by giving a credit back. This entry says that
/// one of them has committed its changes.
[[nodiscard]] inline IdempotencyKeys::Name proof_of_closing(const std::string& pending_id) {
  return {":closed", pending_id};
}

[[nodiscard]] inline bool has_proof_of_closing(Transaction& transaction, const std::string& pending_id) {
  return !transaction.idempotency().find(std::vector{proof_of_closing(pending_id)}).empty();
}

/// For a run that has not found that entry.
inline void write_proof_of_closing(StepDatabase& database, const std::string& pending_id) {
  database.write([pending_id](Transaction& transaction) {
    if (has_proof_of_closing(transaction, pending_id)) throw Contention("another run has closed the payment");
    transaction.idempotency().put({{proof_of_closing(pending_id), {.status = 200}}}, call_retention_without_end);
  });
}

}  // namespace quadrille::runtime
