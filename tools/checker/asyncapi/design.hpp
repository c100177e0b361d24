#pragma once

#include "checker/graph.hpp"

#include <filesystem>
#include <optional>
#include <set>

namespace quadrille::asyncapi {

/// The services of several AsyncAPI documents, connected by their channels.
struct Design {
  /// What findings say about an event beyond the model.
  struct Origin {
    std::string description;        ///< "OrderPlaced at orders (kafka)"
    std::string likely_cause;       ///< of a missing sender, as a hint
    bool sender_is_needed = false;  ///< nothing suggests that a missing sender is a client or uses another key
  };

  contract::Model model;
  std::map<std::string, std::string> comments;   ///< by event name, or EVENT.FIELD
  std::map<std::string, std::string> domains;    ///< by service
  std::map<std::string, std::string> protocols;  ///< by event name
  std::map<std::string, Origin> origins;         ///< by event name
  std::vector<checker::Finding> notices;         ///< what was skipped or assumed
  /// The event name and the receiving service of each connection that the documents do not prove.
  std::set<std::pair<std::string, std::string>> assumed;
  std::map<std::string, std::vector<std::string>> files;  ///< by service
  bool has_version_2 = false;
};

/// Reads YAML and JSON files, and folders without Quadrille contracts. Empty if the paths contain no AsyncAPI document.
/// `publish_sends` reverses the directions of version 2. Throws std::runtime_error for invalid input.
[[nodiscard]] std::optional<Design> read_design(const std::vector<std::filesystem::path>& paths, bool publish_sends);

/// The notices, and the wiring and cycle rules in the terms of AsyncAPI. The other rules need saga roles and step
/// kinds, which AsyncAPI lacks.
[[nodiscard]] std::vector<checker::Finding> check_design(const Design& design);

/// The findings that tell the reader of a picture what it lacks or assumes.
[[nodiscard]] std::vector<checker::Finding> gaps_in_design(const Design& design);

}  // namespace quadrille::asyncapi
