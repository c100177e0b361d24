#pragma once

#include "quadrille/testing/explore.hpp"
#include "testing/explore_budget.hpp"

namespace quadrille::testing {

/// explore_saga() with this budget in place of the one that `options` describes.
Explored explore_within(ExploreBudget budget, const std::function<void(Choreography&, FakeProvider&)>& story,
                        const ExploreOptions& options);

}  // namespace quadrille::testing
