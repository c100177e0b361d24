#pragma once

#include <cstdint>
#include <string>

namespace quadrille {

/// What a notice says about a payment. The functions of Reader make one.
struct Meaning {
  enum class Kind : std::uint8_t { still_open, succeeded, failed, needs_operator };
  Kind kind = Kind::still_open;
  std::string payment{};
  std::string reason{};  ///< why an operator is needed

  [[nodiscard]] bool has_succeeded() const { return kind == Kind::succeeded; }
};

}  // namespace quadrille
