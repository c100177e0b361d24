#pragma once

#include "checker/graph.hpp"

#include <filesystem>
#include <optional>

namespace quadrille::asyncapi {

/// The services of several AsyncAPI documents, connected by their channels.
struct Design {
  contract::Model model;
  std::map<std::string, std::string> comments;  ///< by event name, or EVENT.FIELD
  std::map<std::string, std::string> domains;   ///< by service
};

/// Reads YAML and JSON files, and folders without .proto files. Empty if the paths contain no AsyncAPI document.
/// Throws std::runtime_error for invalid input.
[[nodiscard]] std::optional<Design> read_design(const std::vector<std::filesystem::path>& paths);

/// The wiring and cycle rules. The others need saga roles and step kinds, which AsyncAPI lacks.
[[nodiscard]] std::vector<checker::Finding> check_design(const checker::Graph& graph);

}  // namespace quadrille::asyncapi
