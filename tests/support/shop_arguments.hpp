#pragma once

#include "support/places.hpp"

#include <string>
#include <vector>

namespace quadrille {

/// `arguments` of `quadrille dev`, followed by those that run these programs of the shop with their opening stock.
inline std::vector<std::string> with_shop(std::vector<std::string> arguments, const std::string& prefix = "shop-",
                                          const std::vector<std::string>& participants = {"order", "payment",
                                                                                          "inventory", "shipping"}) {
  arguments.push_back("--migrations=" + (root() / "tests/support/shop/migrations").string());
  for (const auto& name : participants)
    arguments.push_back("--service=" + name + "=" + (binaries() / (prefix + name)).string());
  return arguments;
}

}  // namespace quadrille
