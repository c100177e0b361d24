#pragma once

#include <string>
#include <string_view>

namespace quadrille {

inline constexpr std::string_view withdrawal_suffix = ":withdraw";

/// The name under which the withdrawal of a waiting step is retried. Calls and step records store it.
[[nodiscard]] inline std::string withdrawal_of(const std::string& step) {
  return step + std::string(withdrawal_suffix);
}
[[nodiscard]] inline bool is_withdrawal(std::string_view name) { return name.ends_with(withdrawal_suffix); }
/// The step of a withdrawal. Any other name stays as it is.
[[nodiscard]] inline std::string declared_step(const std::string& name) {
  return is_withdrawal(name) ? name.substr(0, name.size() - withdrawal_suffix.size()) : name;
}

}  // namespace quadrille
