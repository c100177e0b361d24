#pragma once

#include "contract/model.hpp"

#include <map>
#include <string>
#include <vector>

namespace quadrille::graph {

struct Group {
  std::string name;
  std::vector<std::string> services;
};

struct Grouping {
  std::string by;               ///< domain, owner, folder or name
  std::vector<Group> declared;  ///< one for each domain, owner or folder
  std::vector<Group> shown;     ///< the same for the overview: large groups are split, and too many are merged
};

/// If `by` is empty, takes the first of domain, owner and folder that divides the system and that most services share
/// with another, and otherwise ranges of names. `domains` is by service. Throws std::runtime_error if no service has
/// the domain or owner that is asked for.
[[nodiscard]] Grouping group_services(const contract::Model& model, const std::map<std::string, std::string>& domains,
                                      const std::string& by);

/// By domain and by owner if some service has one, by folder, and by name.
[[nodiscard]] std::vector<Grouping> all_groupings(const contract::Model& model,
                                                  const std::map<std::string, std::string>& domains);

}  // namespace quadrille::graph
