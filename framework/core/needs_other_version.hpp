#pragma once

#include "quadrille/error.hpp"

#include <string>

namespace quadrille {

/// The work involves a type or a step that this version of the participant does not know. This program can never do
/// it, so the runtime leaves it to an instance of another version.
class NeedsOtherVersion final : public Error {
 public:
  explicit NeedsOtherVersion(const std::string& what) : Error(Disposition::park, what, ReasonClass::contract) {}
};

}  // namespace quadrille
