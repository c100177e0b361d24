#include "page_blocks.hpp"

#include "local_servers/embedded/child_process.hpp"
#include "support/places.hpp"

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <iterator>
#include <regex>
#include <set>
#include <sstream>

namespace quadrille::docs {
namespace {

namespace fs = std::filesystem;

constexpr const char* generated_note = "This page is generated from the programs. Do not edit it.";

/// What differs from run to run, and blanks, made the same.
std::string usual(std::string line) {
  static const std::vector<std::pair<std::regex, std::string>> varying{
      {std::regex("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}"), "ID"},
      {std::regex(R"((\d{4}-\d\d-\d\dT)?\d\d:\d\d:\d\d\.\d+Z?)"), "TIME"},
      {std::regex(R"(\+?\d+(\.\d+)? (ms|s|min|h)\b)"), "AGE"},
      {std::regex(R"(\b[0-9a-f]{12}\b)"), "FINGERPRINT"},
      {std::regex(R"(message \d+)"), "message N"},
      {std::regex(R"(^\s+|\s+$)"), ""},
      {std::regex(R"(\s+)"), " "}};
  for (const auto& [what, name] : varying) line = std::regex_replace(line, what, name);
  return line;
}

}  // namespace

bool Block::is(const std::string& word) const { return (" " + kind + " ").find(" " + word + " ") != std::string::npos; }

fs::path pages() { return root() / "framework" / "docs"; }

Answer shell(const std::string& script, const std::map<std::string, std::string>& environment) {
  const embedded::TemporaryFolder folder;
  const auto output = folder.path() / "output";
  auto all = environment;
  all["SUDO_USER"] = "";
  all["USER"] = "ada";  // who acts on the pages
  all["PATH"] = binaries().string() + ":" + std::getenv("PATH");
  embedded::ChildProcess child(
      {.arguments = {"bash", "-ec", script}, .environment = all, .output = output, .directory = root()});
  const auto code = child.wait(std::chrono::seconds(60)).value_or(-1);
  return {code, content(output)};
}

std::set<fs::path> markdown_files() {
  std::set<fs::path> files;
  for (const auto* name : {"README.md", "CHANGELOG.md", ".github/CONTRIBUTING.md", "compose/README.md",
                           "contracts/README.md", "tests/support/shop/README.md",
                           "services/README.md", "tests/compatibility/README.md", "tests/install/docs/evidence.md"})
    files.insert(root() / name);
  for (const auto& entry : fs::recursive_directory_iterator(pages()))
    if (entry.path().extension() == ".md") files.insert(entry.path());
  return files;
}

bool is_walkthrough(const fs::path& page) {
  const auto folder = page.parent_path();
  return (folder == pages() / "start" || folder == pages() / "guides") &&
         std::regex_search(content(page), std::regex("quadrille new project --(example|template)"));
}

std::vector<Block> blocks() {
  std::vector<Block> all;
  for (const auto& page : markdown_files()) {
    // tutorial_test.cpp follows the tutorial.
    if (page.filename() == "tutorial.md" || content(page).find(generated_note) != std::string::npos) continue;
    std::ifstream stream(page);
    std::string file;
    bool inside = false;
    for (std::string line; std::getline(stream, line);) {
      if (line.starts_with("```")) {
        inside = !inside;
        if (inside) all.push_back({page, line.substr(3), file, ""});
        file.clear();
      } else if (inside) {
        all.back().text += line + "\n";
      } else if (line.starts_with("<!-- ")) {
        file = line.substr(5, line.size() - 9);
      }
    }
  }
  std::erase_if(all, [](const Block& block) { return block.is("unchecked"); });
  return all;
}

std::string missing_line(const std::string& shown, const std::string& said) {
  std::istringstream have(said);
  std::istringstream want(shown);
  for (std::string wanted; std::getline(want, wanted);) {
    bool found = false;
    for (std::string line; !found && std::getline(have, line);) found = usual(line) == usual(wanted);
    if (!found) return wanted;
  }
  return {};
}

void expect_reference(const std::string& name, const std::string& heading, const std::string& text) {
  const auto file = pages() / "reference" / name;
  const auto page = "# " + heading + "\n\n" + generated_note + "\n\n" + text;
  if (std::getenv("QUADRILLE_WRITE_GOLDEN") != nullptr) std::ofstream(file) << page;
  EXPECT_EQ(content(file), page) << "QUADRILLE_WRITE_GOLDEN=1 accepts what the program says now";
}

}  // namespace quadrille::docs
