// framework/docs: commands run, snippets are those of files that are compiled or run, links lead somewhere, and the
// reference is what the programs say.
#include "local_servers/embedded/child_process.hpp"
#include "page_blocks.hpp"
#include "support/places.hpp"
#include "telemetry/metrics.hpp"

#include <gtest/gtest.h>

#include <cctype>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <regex>
#include <set>
#include <sstream>

namespace quadrille {
namespace {

namespace fs = std::filesystem;

const fs::path source(root());
using docs::blocks;
using docs::expect_reference;
using docs::pages;
using docs::shell;

TEST(Pages, HaveSnippetsOfFilesThatAreBuiltOrRun) {
  std::size_t count = 0;
  for (const auto& block : blocks()) {
    if (block.is("sh") || block.is("output") || block.is("mermaid")) continue;
    ASSERT_FALSE(block.file.empty()) << block.page << ": which file has this?\n" << block.text;
    EXPECT_NE(content(source / block.file).find(block.text), std::string::npos)
        << block.page << ": " << block.file << " has no\n"
        << block.text;
    ++count;
  }
  EXPECT_GT(count, 5U);
}

TEST(Pages, HaveCommandsThatRun) {
  std::size_t count = 0;
  for (const auto& block : blocks()) {
    if (!block.is("sh") || block.is("running") || block.page == source / "README.md") continue;
    if (block.is("production")) continue;  // deployment_test.cpp runs these
    const auto answer = shell(block.text);
    EXPECT_EQ(answer.exit_code, block.is("fails") ? 1 : 0) << block.page << "\n" << block.text << answer.output;
    ++count;
  }
  EXPECT_GT(count, 0U);
}

TEST(Readme, HasOnlyCommandsFromTheQuickStart) {
  const auto tested = content(pages() / "quickstart.md");
  for (const auto& block : blocks()) {
    if (block.page != source / "README.md" || !block.is("sh") || block.text.starts_with("tools/demo")) continue;
    std::istringstream lines(block.text);
    for (std::string line; std::getline(lines, line);) EXPECT_NE(tested.find(line), std::string::npos) << line;
  }
}

bool has_anchor(const fs::path& page, const std::string& anchor) {
  std::ifstream stream(page);
  for (std::string line; std::getline(stream, line);) {
    if (!line.starts_with('#')) continue;
    std::string slug;
    for (const unsigned char letter : line.substr(line.find(' ') + 1)) {
      if (letter == ' ' || letter == '-') slug += '-';
      if (std::isalnum(letter) != 0 || letter == '_') slug += static_cast<char>(std::tolower(letter));
    }
    if (slug == anchor) return true;
  }
  return false;
}

TEST(Pages, LinkToWhatIsThere) {
  const std::regex link(R"(\]\(([^)#:]*)(?:#([^)]+))?\))");
  std::vector<fs::path> files{source / "README.md", source / "CHANGELOG.md", source / ".github/CONTRIBUTING.md",
                              pages() / "reference/api.md", pages() / "reference/formats.md"};
  for (const auto& entry : fs::directory_iterator(pages()))
    if (entry.path().extension() == ".md") files.push_back(entry.path());
  for (const auto& file : files) {
    const auto text = std::regex_replace(content(file), std::regex(R"(\[[&=]?\]\()"), "");  // C++ lambdas
    for (std::sregex_iterator found(text.begin(), text.end(), link), end; found != end; ++found) {
      const auto target = found->length(1) == 0 ? file : file.parent_path() / found->str(1);
      EXPECT_TRUE(found->length(2) == 0 ? fs::exists(target) : has_anchor(target, found->str(2)))
          << file << ": " << found->str();
    }
  }
}

TEST(Pages, AreAllInTheIndex) {
  const auto index = content(pages() / "README.md");
  for (const auto& entry : fs::recursive_directory_iterator(pages())) {
    const auto name = entry.path().lexically_relative(pages()).string();
    if (!name.ends_with(".md") || name == "README.md") continue;
    EXPECT_NE(index.find("(" + name + ")"), std::string::npos) << "add " << name << " to framework/docs/README.md";
  }
}

TEST(Pages, NameTestsThatThereAre) {
  const std::regex named(R"((tests/[a-z_/]+\.cpp): (\w+)\.(\w+))");
  std::size_t count = 0;
  for (const auto& [page, heading] : {std::pair{"guarantees.md", "# "}, std::pair{"secure.md", "## Threat model"}}) {
    const auto whole = content(pages() / page);
    const auto text = whole.substr(whole.find(heading));
    for (std::sregex_iterator found(text.begin(), text.end(), named), end; found != end; ++found, ++count) {
      const std::regex definition("TEST(_F|_P)?\\(" + (*found)[2].str() + ", " + (*found)[3].str() + "\\)");
      EXPECT_TRUE(std::regex_search(content(source / (*found)[1].str()), definition)) << page << ": " << found->str();
    }
    const std::regex row(R"(\n\|[^\n]*\|)");
    for (std::sregex_iterator line(text.begin(), text.end(), row), end; line != end; ++line)
      EXPECT_TRUE(line->str().find("| Tests |") != std::string::npos || line->str().find("|---") != std::string::npos ||
                  std::regex_search(line->str(), named))
          << page << ": nothing shows" << line->str();
  }
  EXPECT_GT(count, 30U);
}

TEST(ApiReference, IsMadeWithoutWarnings) {
  const embedded::TemporaryFolder folder;
  const auto answer =
      shell("(cat framework/Doxyfile; echo OUTPUT_DIRECTORY=" + folder.path().string() + ") | doxygen -");
  EXPECT_EQ(answer.exit_code, 0);
  EXPECT_EQ(answer.output, "");
  EXPECT_NE(content(folder.path() / "html" / "classquadrille_1_1Step.html").find("semantic lock"), std::string::npos);
}

TEST(Reference, OfCommandsAndSettingsIsWhatTheProgramsSay) {
  expect_reference("quadrille.md", "Commands", shell("quadrille manual --format markdown").output);
  expect_reference("participant.md", "Settings of a participant", shell("shop-payment --manual markdown").output);
  expect_reference("tracker.md", "Settings of the tracker", shell("quadrille-tracker --manual markdown").output);
}

TEST(Reference, OfMetricsIsWhatAServiceDescribes) {
  expect_reference("metrics.md", "Metrics of a participant", telemetry::Metrics::reference());
}

/// A table of what `pattern` finds in a file of the sources: its two groups are the columns.
std::string table(const fs::path& file, const std::string& begin, const std::string& pattern,
                  const std::string& headings) {
  auto text = content(source / file);
  const auto from = text.find(begin);
  if (from == std::string::npos) return "nothing in " + file.string();
  text = text.substr(from, text.find("\n}", from) - from);
  auto rows = "| " + headings + " |\n|---|---|\n";
  std::set<std::string> seen;
  const std::regex row(pattern);
  for (std::sregex_iterator found(text.begin(), text.end(), row), end; found != end; ++found) {
    const auto line = "| `" + (*found)[1].str() + "` | " + (*found)[2].str() + " |\n";
    if (seen.insert(line).second) rows += line;
  }
  return rows;
}

TEST(Reference, OfErrorsIsWhatTheSourcesSay) {
  const std::string value = R"((\w+)(?: = [1-9])?, +///< ([^\n]+))";
  const std::string field = R"((\w+) = [1-9];\s+// ([^\n]+))";
  std::string problems = "| status | title |\n|---|---|\n";
  std::string edge;
  for (const auto* file :
       {"runtime/commands/edge_service.cpp", "runtime/commands/command_request.cpp", "runtime/commands/command_job.cpp",
        "runtime/commands/responses.cpp", "http/connection.hpp", "http/routes.cpp"})
    edge += content(source / "framework" / file);
  const std::regex problem(R"x(problem\(\s*(\d+), "([^"]+?) ?")x");
  std::set<std::string> rows;
  for (std::sregex_iterator found(edge.begin(), edge.end(), problem), end; found != end; ++found)
    rows.insert("| " + (*found)[1].str() + " | " + (*found)[2].str() + " |\n");
  for (const auto& row : rows) problems += row;
  expect_reference(
      "errors.md", "Errors",
      "## Exit codes\n\n"
      "0: success. 1: findings or a health problem. 2: the command failed; the error names the setting, "
      "value or file. Each command's help defines exit code 1.\n\n"
      "## Dispositions of `quadrille::Error`\n\n" +
          table("framework/include/quadrille/error.hpp", "enum class Disposition", value,
                "disposition | what happens") +
          "\n## Error classes\n\nThe class appears in lists of stuck messages, in metrics and in `StepStuck`.\n\n" +
          table("framework/include/quadrille/error.hpp", "enum class ReasonClass", value, "class | cause") +
          "\n## Control API errors\n\n" +
          table("contracts/quadrille/control/v1/control.proto", "enum Kind", field, "answer | meaning") +
          "\n## HTTP API errors\n\nBodies are RFC 9457; the field `detail` says what to do. 409 while the first "
          "is served and "
          "503 carry `Retry-After`.\n\n" +
          problems + "\nChecker findings have their own codes: [RULES.md](../../../tools/checker/RULES.md).\n");
}

}  // namespace
}  // namespace quadrille
