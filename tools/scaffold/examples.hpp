#pragma once

#include "scaffold/edits.hpp"
#include "scaffold/project.hpp"

#include <array>
#include <string>

namespace quadrille::scaffold {

/// An example in services/ that a new project can be a copy of.
struct Example {
  std::string name;
  std::string project;  ///< the default name of a copy
  std::string request;  ///< arguments of curl that start a saga
  bool has_long_form = false;
  void (*copy)(Edits& edits, const Project& project) = nullptr;
};

inline constexpr std::array example_participants{"order", "payment", "shipping"};

/// Throws std::runtime_error that lists the examples if none has this name.
[[nodiscard]] const Example& find_example(const std::string& name);

}  // namespace quadrille::scaffold
