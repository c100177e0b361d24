#pragma once

#include <cstdio>
#include <cstdlib>

namespace quadrille::fuzz {

/// Ends the program where an input has broken what the code promises: both drivers keep the input then.
inline void expect(bool kept, const char* promise) {
  if (kept) return;
  static_cast<void>(std::fprintf(stderr, "broken: %s\n", promise));
  std::abort();
}

}  // namespace quadrille::fuzz
