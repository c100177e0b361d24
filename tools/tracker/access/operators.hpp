#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace quadrille::tracker {

enum class Role : std::uint8_t { none, read, act, proxy };

/// A line of the operators file: NAME ROLE [TOKEN]. An entry without a token is a user whom a proxy identifies.
struct OperatorEntry {
  std::string name;
  Role role = Role::none;
  std::string token;
};

/// Empty if `file` is empty. Throws Error(stop) with the line number, but never the content, of an invalid line.
[[nodiscard]] std::vector<OperatorEntry> read_operators(const std::string& file);

}  // namespace quadrille::tracker
