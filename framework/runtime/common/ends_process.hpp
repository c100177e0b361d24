#pragma once

#include "quadrille/error.hpp"

#include <exception>

namespace quadrille::runtime {

/// Whether a loop passes on what it has caught. Of everything else it tries again, whatever code of the service threw
/// it.
[[nodiscard]] inline bool ends_process(const std::exception& caught) {
  const auto* error = dynamic_cast<const Error*>(&caught);
  return error != nullptr && error->disposition() == Disposition::stop;
}

}  // namespace quadrille::runtime
