#pragma once

#include "ports/store.hpp"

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

}  // namespace quadrille::runtime
