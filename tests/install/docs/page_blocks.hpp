#pragma once

#include "support/places.hpp"
#include "support/program.hpp"

#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace quadrille::docs {

/// A fenced block of a page.
struct Block {
  std::filesystem::path page;
  std::string kind;  ///< what stands behind the fence, such as "sh", "sh running fails" or "text output"
  std::string file;  ///< what the comment before it names
  std::string text;

  /// Whether `word` is part of the kind.
  [[nodiscard]] bool is(const std::string& word) const;
};

/// The folder of the manual.
std::filesystem::path pages();
/// The blocks of all pages but the tutorial and the generated ones, in order.
std::vector<Block> blocks();

/// Runs it with the programs of this build in the folder of the sources.
Answer shell(const std::string& script, const std::map<std::string, std::string>& environment = {});

/// The first line of `shown` that `said` does not have, in this order; empty where it has all. Ids, times, ages and the
/// width of columns may differ.
std::string missing_line(const std::string& shown, const std::string& said);

/// The pages of the manual, and the other Markdown files that link to it.
std::set<std::filesystem::path> markdown_files();

/// Whether the page creates the example project, so that tests/install/packaging runs its commands.
bool is_walkthrough(const std::filesystem::path& page);

/// Compares a page of framework/docs/reference; QUADRILLE_WRITE_GOLDEN writes it.
void expect_reference(const std::string& name, const std::string& heading, const std::string& text);

}  // namespace quadrille::docs
