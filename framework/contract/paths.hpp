#pragma once

#include "contract/model.hpp"

#include <functional>
#include <set>

namespace quadrille::contract {

/// Which events and steps of a model follow each other. An event is named by its full name, and a step by node_of().
class Paths {
 public:
  /// No path passes a step for which `includes` is false.
  Paths(const Model& model, const std::function<bool(const Step&)>& includes);

  [[nodiscard]] static std::string node_of(const Step& step) { return "step " + step.full_name(); }
  /// Both include their starts, and enter no node of `avoided`.
  [[nodiscard]] std::set<std::string> after(std::vector<std::string> starts,
                                            const std::set<std::string>& avoided = {}) const;
  [[nodiscard]] std::set<std::string> before(std::vector<std::string> starts,
                                             const std::set<std::string>& avoided = {}) const;
  [[nodiscard]] std::vector<std::string> next(const std::string& node) const;
  /// The nodes that follow no other.
  [[nodiscard]] std::vector<std::string> roots() const;
  /// The included steps, and those among them that follow one of the starts.
  [[nodiscard]] const std::vector<const Step*>& steps() const { return steps_; }
  [[nodiscard]] std::vector<const Step*> steps_after(std::vector<std::string> starts) const;

 private:
  std::vector<const Step*> steps_;
  std::multimap<std::string, std::string> next_;
  std::multimap<std::string, std::string> previous_;
};

}  // namespace quadrille::contract
