#pragma once

#include "ports/store.hpp"
#include "runtime/steps/part.hpp"

namespace quadrille::recovery {

/// Throws Error(stop) if the program has renumbered or retyped a field that an earlier one has used with this database,
/// because a stored charge would then read as 0 cents. Otherwise records the program's fields.
void require_same_shapes(Store& store, const runtime::Part& part);

}  // namespace quadrille::recovery
