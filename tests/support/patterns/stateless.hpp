#pragma once

#include "quadrille/quadrille.hpp"

namespace patterns {

/// The state of a participant whose steps decide from their triggers alone.
struct Stateless {
  void apply(const google::protobuf::Message& /*event*/) {}
};

}  // namespace patterns
