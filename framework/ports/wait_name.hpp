#pragma once

#include "core/key.hpp"
#include "core/sha256.hpp"

#include <string>
#include <string_view>

/// WaitingMessage::item of a message that has left its stream's line to wait for a call, or to follow one that does.
/// A name is a word, a hash of the saga and the aggregate's key, at fixed places. postgres/waiting.cpp reads it too.
namespace quadrille::wait_name {

inline constexpr std::string_view waits = "waits ";
inline constexpr std::string_view follows = "after ";  ///< it runs when no earlier message conflicts with it
inline constexpr std::string_view any_key = "*";       ///< for a message with several aggregates

[[nodiscard]] inline std::string of(std::string_view word, std::string_view saga_id, std::string_view key) {
  return std::string(word) + sha256(saga_id) + " " + index_key(key);
}
[[nodiscard]] inline bool is_one(std::string_view item) { return item.starts_with(waits) || item.starts_with(follows); }

/// Whether the two messages have to keep their order. `other` is any item, or empty.
[[nodiscard]] inline bool conflicts(std::string_view name, std::string_view other) {
  const auto saga = [](std::string_view text) { return text.substr(6, 64); };
  const auto key = [](std::string_view text) { return text.substr(71); };
  return !is_one(other) || saga(name) == saga(other) || key(name) == key(other) || key(name) == any_key ||
         key(other) == any_key;
}

}  // namespace quadrille::wait_name
