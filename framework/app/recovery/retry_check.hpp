#pragma once

#include "ports/store.hpp"

namespace quadrille::recovery {

/// Names the steps that keep failing, long before they run out of attempts. Empty if there is none.
[[nodiscard]] std::string failing_steps(Store& store);

}  // namespace quadrille::recovery
