#pragma once

#include <cstdlib>

namespace quadrille {

/// The size of a long test: small in tools/test, and full in `tests/campaigns/chaos --campaigns`.
template <class Size>
Size campaign_size(Size small, Size full) {
  return std::getenv("QUADRILLE_FULL_CAMPAIGNS") == nullptr ? small : full;
}

}  // namespace quadrille
