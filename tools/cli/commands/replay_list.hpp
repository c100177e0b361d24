#pragma once

#include "checker/load.hpp"
#include "replay/traffic/sources.hpp"

#include <CLI/CLI.hpp>

#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace quadrille::tool {

inline constexpr const char* correlate_help =
    "Header, JSON member or subject token that has the correlation id, such as order.id or subject:2; separate "
    "alternatives by commas";

/// The messages that `replay` lists. A message must match one value of each filter that has values.
struct ListOptions {
  std::vector<std::string> jetstreams;
  std::vector<std::string> participants;
  std::vector<std::string> types;
  std::vector<std::string> subjects;
  std::vector<std::string> keys;
  std::string correlate;
  bool group = false;
  bool follow = false;
  bool json = false;
  bool personal = false;

  /// Adds the options that only a list has, and returns their group.
  CLI::App* add_to(CLI::App& command, archive::Window& window);
};

/// Prints one line for each message, and returns the exit code. `find_contracts` is called at the first Quadrille
/// event.
[[nodiscard]] int list_messages(const traffic::Source& source, const ListOptions& options,
                                const std::function<std::optional<checker::Contracts>()>& find_contracts);

}  // namespace quadrille::tool
