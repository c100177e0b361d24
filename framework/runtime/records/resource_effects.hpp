#pragma once

#include "quadrille/control/v1/history.pb.h"

#include <algorithm>
#include <cstdint>
#include <cstdlib>

/// What a recorded effect means. That of a counted resource has its name as the first argument.
namespace quadrille::runtime {

/// A call or a statement, whose duration and result only another system knows.
[[nodiscard]] inline bool is_request(const control::v1::Effect& effect) {
  return effect.function() == "outside" || effect.function() == "sql";
}

/// What a take or a hold has asked for. It is 0 for any other effect.
[[nodiscard]] inline std::int64_t amount_wanted(const control::v1::Effect& effect) {
  if (effect.argument_size() < 2) return 0;
  const std::int64_t amount = std::strtoll(effect.argument(1).c_str(), nullptr, 10);
  if (effect.function() == "hold") return amount;
  return effect.function() == "add" && amount < 0 ? -std::max(amount, -INT64_MAX) : 0;
}

[[nodiscard]] inline bool is_refused_take(const control::v1::Effect& effect) {
  return effect.number() == 0 && effect.exception() == control::v1::Effect::NONE && amount_wanted(effect) > 0;
}

/// By how much the effect has raised the free balance.
[[nodiscard]] inline std::int64_t balance_change(const control::v1::Effect& effect) {
  if (effect.function() == "release") return effect.number();
  if (effect.number() == 0 || effect.argument_size() < 2) return 0;
  return effect.function() == "add" ? std::strtoll(effect.argument(1).c_str(), nullptr, 10) : -amount_wanted(effect);
}

}  // namespace quadrille::runtime
