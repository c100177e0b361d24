#pragma once

#include "operations/recover/recover.hpp"
#include "runtime/steps/hand.hpp"

namespace quadrille::lifecycle {

struct ErasureRequest {
  std::vector<std::string> references;  ///< FIELD=VALUE
  std::vector<std::string> sagas;       ///< ids or keys of unassigned sagas that are the person's
  bool no_saga = false;                 ///< none of the unassigned sagas is the person's
};

/// `quadrille erase`. Returns false if it refuses, or if values may remain.
/// Throws Error if a server cannot be reached or changed.
[[nodiscard]] bool erase(const contract::Model& model, const recover::Options& options, const ErasureRequest& request,
                         const runtime::Hand& hand, std::ostream& out);

}  // namespace quadrille::lifecycle
