#pragma once

#include "unit/checker/edits.hpp"

#include <functional>

namespace quadrille::single_edits {

/// Visits the variants that decisive-edits.txt lists, which lie at the limits of the rules. With
/// QUADRILLE_SEARCH_EDITS=400 it first chooses them again, as it must after a change of the edits or the corpus.
void for_each_decisive_variant(const std::function<void(const contract::Model& before_last_edit, Variant)>& visit);

}  // namespace quadrille::single_edits
