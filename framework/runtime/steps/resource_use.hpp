#pragma once

#include "ports/quantities.hpp"

namespace quadrille::runtime {

/// One operation of a step on a counted resource.
struct ResourceUse {
  enum class Kind : std::uint8_t {
    add,      ///< its result is 1 if it was done, and otherwise 0
    place,    ///< `placed`, or the amount that the holder has already
    release,  ///< the amount that was held
    settle,   ///< the same
  };
  static constexpr std::int64_t placed = -1;

  Kind kind = Kind::add;
  std::string resource;
  std::string holder{};
  std::int64_t amount = 0;
  TimePoint expires_at{};
  std::int64_t result = 0;  ///< that the step has relied on

  [[nodiscard]] std::int64_t apply_to(Quantities& quantities) const {
    if (kind == Kind::add) return quantities.add(resource, amount) ? 1 : 0;
    if (kind == Kind::release) return quantities.release(resource, holder);
    if (kind == Kind::settle) return quantities.settle(resource, holder);
    const auto hold = quantities.place(resource, holder, amount, expires_at);
    return hold.placed ? placed : hold.existing;
  }
};

}  // namespace quadrille::runtime
