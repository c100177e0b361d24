#pragma once

#include "quadrille/step.hpp"

namespace shop {

inline constexpr const char* lapse_step = "Lapse";
inline constexpr const char* give_up_step = "GiveUp";
inline constexpr const char* delete_statement = "DELETE FROM refunds";

/// An environment variable; empty if it is not set.
[[nodiscard]] std::string variable(const char* name);
[[nodiscard]] bool planted(std::string_view mutation);

/// An outside call that aborts the process.
int forbidden_call(const std::string& key);

/// For orders whose id starts with "risk": reads SQL, calls another system and logs JSON.
void check_risk(quadrille::Step& step);

}  // namespace shop
