#pragma once

#include "contract/model.hpp"

#include <cstdint>
#include <filesystem>
#include <stdexcept>
#include <string>
#include <vector>

namespace quadrille::asyncapi {

/// Invalid input. what() has the form FILE:LINE:COLUMN: PROBLEM.
struct InputError : std::runtime_error {
  InputError(contract::Location at, std::string text);
  contract::Location location;
  std::string problem;
};

/// A YAML or JSON value with its position. An entry of a mapping has the position of its key.
struct Node {
  enum class Kind : std::uint8_t { null, scalar, list, mapping };
  Kind kind = Kind::null;
  int line = 1;
  int column = 1;
  std::string key;             ///< in the parent; empty in a list
  std::string text;            ///< of a scalar of any type
  std::vector<Node> children;  ///< those of a mapping are sorted by key

  /// The child with this key or index, or null.
  [[nodiscard]] const Node* find(std::string_view name) const;
};

inline constexpr int max_depth = 100;

/// What is left of the limits, which all files of an input share. A file that fails gets nothing back, so that the
/// limits also bound the time.
struct Budget {
  std::int64_t values = 4'000'000;
  std::int64_t bytes = 128 << 20;
  /// What YAML aliases add to the values and bytes that a file of its size can have without them.
  std::int64_t added_values = 1'000'000;
  std::int64_t added_bytes = 32 << 20;
  std::int64_t messages = 500'000;
  std::int64_t fields = 1'000'000;
};

[[nodiscard]] bool is_json(const std::filesystem::path& file);

/// Reads a file within the budget, and expands YAML aliases and merge keys. Throws InputError.
[[nodiscard]] Node parse_file(const std::filesystem::path& file, Budget& budget);

/// The YAML between the two --- lines at the top of a Markdown page; null if it has none. Throws InputError.
[[nodiscard]] Node parse_front_matter(const std::filesystem::path& file, Budget& budget);

/// For JSON that is in no file, so its values have no positions. Throws std::runtime_error.
[[nodiscard]] Node parse_generated_json(const std::string& text);

}  // namespace quadrille::asyncapi
