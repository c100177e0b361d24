#pragma once

#include "quadrille/error.hpp"

#include <array>
#include <string>

namespace quadrille {

/// An error in one line, such as "stop configuration: the text".
inline std::string described(const Error& error) {
  constexpr std::array dispositions{"retry", "park", "stop"};
  constexpr std::array classes{"", "technical", "business", "contract", "configuration", "overload"};
  return std::string(dispositions.at(static_cast<std::size_t>(error.disposition()))) + " " +
         classes.at(static_cast<std::size_t>(error.reason_class())) + ": " + error.what();
}

/// The described Error that the action throws, or "none".
template <class Action>
std::string failure_in(const Action& action) {
  try {
    static_cast<void>(action());
  } catch (const Error& error) {
    return described(error);
  }
  return "none";
}

}  // namespace quadrille

#define FAILURE_IN(expression) ::quadrille::failure_in([&] { return (expression); })
