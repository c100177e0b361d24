#pragma once

#include "operations/recover/recover.hpp"
#include "runtime/steps/hand.hpp"

namespace quadrille::lifecycle {

struct ErasureRequest {
  std::vector<std::string> references;  ///< FIELD=VALUE
  /// All of the person's sagas among those that refer to nobody, by id or key. Not set if the operator has not said.
  std::optional<std::vector<std::string>> sagas;
};

/// `quadrille erase`. Returns false if it refuses, or if values may remain.
/// Throws Error if a server cannot be reached or changed.
[[nodiscard]] bool erase(const contract::Model& model, const recover::Options& options, const ErasureRequest& request,
                         const runtime::Hand& hand, std::ostream& out);

}  // namespace quadrille::lifecycle
