#pragma once

#include "operations/recover/recover.hpp"
#include "runtime/steps/hand.hpp"

namespace quadrille::lifecycle {

/// `quadrille erase` for references of the form FIELD=VALUE. Returns false if it refuses, or if values would remain.
/// Throws Error if a server cannot be reached or changed.
[[nodiscard]] bool erase(const contract::Model& model, const recover::Options& options,
                         const std::vector<std::string>& references, const runtime::Hand& hand, std::ostream& out);

}  // namespace quadrille::lifecycle
