#pragma once

#include "checker/asyncapi/input.hpp"
#include "checker/asyncapi/observe/facts.hpp"

namespace quadrille::observe {

/// One AsyncAPI 3 document for each service. Throws std::runtime_error if there is none.
[[nodiscard]] asyncapi::Observation describe(const Facts& facts, const std::string& server);

}  // namespace quadrille::observe
