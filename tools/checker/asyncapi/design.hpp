#pragma once

#include "checker/graph.hpp"

#include <set>

namespace quadrille::asyncapi {

/// The services of AsyncAPI documents, a catalog or an observed server, and their connections.
struct Design {
  /// What findings say about an event beyond the model.
  struct Origin {
    std::string description;        ///< "OrderPlaced at orders (kafka)"
    std::string likely_cause;       ///< of a missing sender, as a hint
    bool sender_is_needed = false;  ///< nothing suggests that a missing sender is a client or uses another key
  };

  std::string name;  ///< of the system
  contract::Model model;
  std::map<std::string, std::string> comments;   ///< by event name, or EVENT.FIELD
  std::map<std::string, std::string> domains;    ///< by service
  std::map<std::string, std::string> protocols;  ///< by event name
  std::map<std::string, Origin> origins;         ///< by event name
  std::vector<checker::Finding> notices;         ///< what was skipped or assumed
  /// The event name and the receiving service of each connection that the documents do not prove.
  std::set<std::pair<std::string, std::string>> assumed;
  /// The event name and the sending service of each guess.
  std::set<std::pair<std::string, std::string>> guessed;
  std::set<std::string> guessed_steps;  ///< full names of those whose cause or sender is a guess
};

struct System;

/// Connects the services. Throws std::runtime_error if there are too many connections.
[[nodiscard]] Design design_of(const System& system);

/// The notices, and the wiring and cycle rules in the terms of AsyncAPI. The other rules need saga roles and step
/// kinds, which AsyncAPI lacks.
[[nodiscard]] std::vector<checker::Finding> check_design(const Design& design);

/// The findings that tell the reader of a picture what it lacks or assumes.
[[nodiscard]] std::vector<checker::Finding> gaps_in_design(const Design& design);

}  // namespace quadrille::asyncapi
