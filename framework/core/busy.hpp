#pragma once

#include "quadrille/error.hpp"

#include <string>
#include <utility>

namespace quadrille {

/// A lock or a database connection was not available in time. The step that needed it is not at fault.
class Busy final : public Error {
 public:
  explicit Busy(const std::string& what, std::string locked_resource = {})
      : Error(Disposition::retry, what, ReasonClass::overload), resource_(std::move(locked_resource)) {}
  explicit Busy(const Error& cause) : Error(Disposition::retry, cause.what(), cause.reason_class()) {}
  /// The counted resource that is locked, if it is known.
  [[nodiscard]] const std::string& resource() const { return resource_; }

 private:
  std::string resource_;
};

/// PostgreSQL has aborted a transaction for a serialization failure or a deadlock. Another one goes on in its place.
class Conflict final : public Contention {
 public:
  using Contention::Contention;
};

}  // namespace quadrille
