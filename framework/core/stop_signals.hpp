#pragma once

#include <chrono>
#include <csignal>

namespace quadrille {

/// SIGTERM and SIGINT, by which a service is asked to end. From here on they are blocked in this thread and those it
/// begins. An older thread, such as that of a client library, only notes them for came(). SIGPIPE is ignored.
class StopSignals {
 public:
  StopSignals();

  /// True once one has come; false where none does in time.
  [[nodiscard]] bool came(std::chrono::milliseconds longest) const;

 private:
  sigset_t signals_;
};

}  // namespace quadrille
