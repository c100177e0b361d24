#pragma once

#include "core/recent.hpp"
#include "runtime/steps/step_database.hpp"

#include <mutex>
#include <span>
#include <string>
#include <vector>

namespace quadrille::runtime {

/// A `bytes` field and a text are both a std::string, and only the server knows which of them a statement takes. Sent
/// as a text, the four bytes `\x41` would reach a bytea column as one. Thread-safe.
class ParameterTypes {
 public:
  /// The parameters in PostgreSQL's text form. Throws Error(park) for a NUL byte that no bytea takes.
  [[nodiscard]] std::vector<std::string> encoded(std::string_view statement, std::span<const std::string> parameters,
                                                 StepDatabase& database, TimePoint now);

 private:
  struct Known {
    std::vector<std::string> types;  ///< empty if the server cannot prepare the statement
    TimePoint until;                 ///< a migration may change them
  };

  [[nodiscard]] std::vector<std::string> types_of(const std::string& statement, StepDatabase& database, TimePoint now);

  std::mutex mutex_;
  Recent<std::string, Known> known_{1'000};
};

}  // namespace quadrille::runtime
