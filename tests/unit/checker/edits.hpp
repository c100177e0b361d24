#pragma once

#include "checker/finding.hpp"
#include "unit/checker/corpus.hpp"

/// Designs that differ from those of the corpus in a few things each.
namespace quadrille::single_edits {

/// A design after some edits. Each number of `path`, such as 12.408, is the seed of one edit and its site.
struct Variant {
  const corpus::Design* design = nullptr;
  contract::Model model;
  std::string path = {};
  std::vector<std::string> edits = {};
  std::string participant = {};  ///< of the last edit's site

  /// False if the edit fits no site, or has been made already.
  bool apply(unsigned seed);
};

/// A seed that makes the edit of this name. Each number `site` tries other sites.
[[nodiscard]] unsigned seed_of(const std::string& edit, unsigned site);

[[nodiscard]] std::vector<checker::Finding> findings_of(const contract::Model& model);

/// The designs of the corpus that are small enough for thousands of checks, by name.
[[nodiscard]] const std::map<std::string, const corpus::Design*>& small_designs();

}  // namespace quadrille::single_edits
