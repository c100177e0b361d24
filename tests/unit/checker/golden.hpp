#pragma once

#include "support/places.hpp"

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>

namespace quadrille {

/// Compares a text with its file in tests/unit/checker/golden.
inline void expect_golden(const std::string& name, const std::string& actual) {
  const auto file = root() / "tests/unit/checker" / "golden" / name;
  if (std::getenv("QUADRILLE_WRITE_GOLDEN") != nullptr) std::ofstream(file) << actual;
  EXPECT_EQ(content(file), actual) << "QUADRILLE_WRITE_GOLDEN=1 accepts the new text";
}

}  // namespace quadrille
