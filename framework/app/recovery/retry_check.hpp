#pragma once

#include "ports/store.hpp"
#include "runtime/control/health_monitor.hpp"

namespace quadrille::recovery {

/// Notices steps that keep failing, long before they run out of attempts.
class RetryCheck {
 public:
  /// The cause; empty if no step keeps failing.
  [[nodiscard]] std::string run(Store& store);

 private:
  runtime::StallDetector failing_timer_;
};

}  // namespace quadrille::recovery
