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
#include <map>
#include <regex>
#include <set>
#include <sstream>
#include <utility>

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
    if (block.is("diff") && (block.is("running") || docs::is_walkthrough(block.page))) continue;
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
    if (docs::is_walkthrough(block.page)) continue;
    const auto answer = shell(block.text);
    EXPECT_EQ(answer.exit_code, block.is("fails") ? 1 : 0) << block.page << "\n" << block.text << answer.output;
    ++count;
  }
  EXPECT_GT(count, 0U);
}

TEST(Pages, ThatCreateAProjectAreFollowedByATest) {
  const auto tests = content(source / "tests/install/packaging/CMakeLists.txt");
  for (const auto& page : docs::markdown_files())
    EXPECT_TRUE(!docs::is_walkthrough(page) || tests.find(page.stem().string()) != std::string::npos) << page;
}

TEST(Readme, HasOnlyCommandsAndOutputsFromWalkthroughs) {
  std::string tested;
  for (const auto& page : docs::markdown_files())
    if (docs::is_walkthrough(page)) tested += content(page);
  for (const auto& block : blocks()) {
    if (block.page != source / "README.md" || !block.file.empty() || block.text.starts_with("tools/demo")) continue;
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
  for (const auto& file : docs::markdown_files()) {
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

TEST(Pages, HaveATestForEachGuaranteeAndThreat) {
  const auto evidence = content(source / "tests/install/docs/evidence.md");
  const std::regex named(R"((tests/[a-z_/]+\.cpp): (\w+)\.(\w+))");
  for (std::sregex_iterator found(evidence.begin(), evidence.end(), named), end; found != end; ++found) {
    const std::regex definition("TEST(_F|_P)?\\(" + found->str(2) + ", " + found->str(3) + "\\)");
    EXPECT_TRUE(std::regex_search(content(source / found->str(1)), definition)) << found->str();
  }
  const std::regex table_head(R"(\n\| (?:Guarantee|Threat) \|.*\n\|---.*)");
  const std::regex claim(R"(\n\| [^|]+\|)");
  std::size_t count = 0;
  for (const auto* page : {"guarantees.md", "threat-model.md"}) {
    const auto whole = content(pages() / "reference" / page);
    for (std::sregex_iterator heading(whole.begin(), whole.end(), table_head), end; heading != end; ++heading) {
      const auto rest = heading->suffix().str();
      const auto rows = rest.substr(0, rest.find("\n\n"));
      for (std::sregex_iterator row(rows.begin(), rows.end(), claim); row != end; ++row, ++count)
        EXPECT_NE(evidence.find(row->str() + " tests/"), std::string::npos) << "add to evidence.md:" << row->str();
    }
  }
  EXPECT_GT(count, 30U);
}

TEST(ApiReference, ListsEachPublicFunction) {
  const std::map<std::string, std::string> headers{{"Step", "step.hpp"},
                                                   {"Edge", "edge.hpp"},
                                                   {"Provider", "provider.hpp"},
                                                   {"ProviderAnswer", "provider.hpp"},
                                                   {"Scenario", "testing.hpp"},
                                                   {"Choreography", "testing/choreography.hpp"},
                                                   {"FakeProvider", "testing/provider.hpp"},
                                                   {"Database", "testing/database.hpp"},
                                                   {"StepAnswers", "testing/replayed.hpp"}};
  const auto matches = [](const std::string& text, const std::string& first, const char* last, const char* pattern) {
    const auto rest = text.substr(text.find(first)).substr(first.size());
    const auto part = rest.substr(0, rest.find(last));
    const std::regex name(pattern);
    return std::set<std::string>(std::sregex_token_iterator(part.begin(), part.end(), name, 1),
                                 std::sregex_token_iterator());
  };
  for (const auto& [type, header] : headers) {
    auto declared = matches(content(source / "framework/include/quadrille" / header), "\nclass " + type + " ",
                            "\n private:", R"(\n  [^ /\n][^(=\n]* ([a-z_]+)\()");
    declared.erase("knows_callers");  // it only gives the compiler's error its text
    EXPECT_EQ(matches(content(pages() / "reference/api.md"), "\n## " + type + "\n", "\n## ", R"([|,] `(\w+)[<(])"),
              declared)
        << type;
  }
}

TEST(ApiReference, IsMadeWithoutWarnings) {
  const embedded::TemporaryFolder folder;
  const auto answer =
      shell("(cat framework/Doxyfile; echo OUTPUT_DIRECTORY=" + folder.path().string() + ") | doxygen -");
  EXPECT_EQ(answer.exit_code, 0);
  EXPECT_EQ(answer.output, "");
  EXPECT_NE(content(folder.path() / "html" / "classquadrille_1_1Step.html").find("semantic lock"), std::string::npos);
}

/// A program's page, in which one sentence replaces the variables that are named after their flags.
std::string settings_of(const std::string& program) {
  const std::regex setting(R"(^(- `--([a-z-]+).*) Environment: (\S+)\.$)");
  std::istringstream lines(shell(program + " --manual markdown").output);
  std::string page =
      "Each setting has an environment variable of its name: `--nats-url` is `QUADRILLE_NATS_URL`. `--config` has none.\n\n";
  bool has_variable = false;
  for (std::string line; std::getline(lines, line);) {
    if (std::smatch found; std::regex_match(line, found, setting)) {
      std::string variable = "QUADRILLE\\_";
      for (const unsigned char letter : found.str(2))
        variable += letter == '-' ? "\\_" : std::string(1, static_cast<char>(std::toupper(letter)));
      EXPECT_EQ(found.str(3), variable);
      line = found.str(1);
    } else {
      EXPECT_FALSE(has_variable && line.starts_with("- `--")) << "no variable: " << line;
    }
    has_variable = has_variable || line.starts_with("- `--print-config`");
    page += line + "\n";
  }
  return page;
}

/// The tracker's page, which only names the settings that the participant's page describes in the same words.
std::string without_shared_settings(const std::string& tracker, const std::string& participant) {
  std::istringstream lines(tracker);
  std::string page;
  std::string shared;
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with("- `--") && participant.find(line + "\n") != std::string::npos) {
      shared += (shared.empty() ? "" : ", ") + line.substr(2, line.find_first_of(" `", 3) - 2) + "`";
      continue;
    }
    if (line.empty() && !shared.empty())
      page += "- As for a [participant](participant.md): " + std::exchange(shared, "") + ".\n";
    page += line + "\n";
  }
  return page;
}

TEST(Reference, OfCommandsAndSettingsIsWhatTheProgramsSay) {
  expect_reference("quadrille.md", "Commands", shell("quadrille manual --format markdown").output);
  const auto participant = settings_of("shop-payment");
  expect_reference("participant.md", "Settings of a participant", participant);
  expect_reference("tracker.md", "Settings of the tracker",
                   without_shared_settings(settings_of("quadrille-tracker"), participant));
}

/// Splits the table of metrics by kind, and writes the labels as in a query.
std::string by_kind(const std::string& reference) {
  const std::regex row(R"(\| `(\w+)` \| (\w+) \| ([^|]*) \| ([^\n]+)\n)");
  std::map<std::string, std::string> tables;
  for (std::sregex_iterator found(reference.begin(), reference.end(), row), end; found != end; ++found) {
    const auto labels = std::regex_replace(found->str(3), std::regex("[` ]"), "");
    tables[found->str(2)] +=
        "| `" + found->str(1) + (labels.empty() ? "" : "{" + labels + "}") + "` | " + found->str(4) + "\n";
  }
  auto page = reference.substr(0, reference.find("\n|"));
  for (const auto& [kind, rows] : tables) page += "\n| Name of the " + kind + " | Meaning |\n|---|---|\n" + rows;
  return page;
}

TEST(Reference, OfMetricsIsWhatAServiceDescribes) {
  expect_reference("metrics.md", "Metrics of a participant", by_kind(telemetry::Metrics::reference()));
}

std::string meaning_of(const std::string& name) {
  static const std::map<std::string, std::string> meanings{
      {"retry", "The failure is temporary, so the step is retried."},
      {"park", "A retry cannot help, so the message is parked (dead-lettered) with its reason."},
      {"stop", "The setup is wrong, so the process exits with 2."},
      {"technical", "The network, the database or the program has failed."},
      {"business", "A step has rejected the message, or cannot handle it yet."},
      {"contract", "Bytes, types, outcomes or versions do not match the contracts."},
      {"configuration", "A permission, a setting or the schema is wrong."},
      {"overload", "Connections, time or space have run out."},
      {"REFUSED", "The request is invalid, so repeating it cannot help."},
      {"NOT_FOUND", "The subject of the request does not exist, or no longer does."},
      {"BLOCKED", "Other work must finish or be decided first."},
      {"UNAVAILABLE", "The database is unreachable or busy. Repeat the request."},
      {"INTERNAL", "The participant's program has failed."}};
  EXPECT_TRUE(meanings.contains(name)) << "describe " << name << " here";
  return meanings.contains(name) ? meanings.at(name) : "";
}

/// A table of the names that the first group of `pattern` finds in a source file, with their meanings.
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
    const auto line = "| `" + (*found)[1].str() + "` | " + meaning_of(found->str(1)) + " |\n";
    if (seen.insert(line).second) rows += line;
  }
  return rows;
}

TEST(Reference, OfErrorsIsWhatTheSourcesSay) {
  const std::string value = R"((\w+)(?: = [1-9])?, +///< ([^\n]+))";
  const std::string field = R"((\w+) = [1-9];\s+// ([^\n]+))";
  std::string problems = "| Status | Titles |\n|---|---|\n";
  std::string edge;
  for (const auto* file : {"runtime/http_api/edge_service.cpp", "runtime/commands/command_request.cpp",
                           "runtime/commands/command_job.cpp", "runtime/http_api/list_request.cpp",
                           "runtime/commands/callers.cpp", "runtime/webhooks/notice_routes.cpp",
                           "runtime/commands/responses.cpp", "http/connection.hpp", "http/routes.cpp",
                           "runtime/commands/cancellation.cpp"})
    edge += content(source / "framework" / file);
  const std::regex problem(R"x(problem\(\s*(\d+), "([^"]+)")x");
  std::map<std::string, std::set<std::string>> titles;  // by status
  for (std::sregex_iterator found(edge.begin(), edge.end(), problem), end; found != end; ++found)
    titles[found->str(1)].insert(found->str(2) + (found->str(2).ends_with(' ') ? "`NAME`" : ""));
  for (const auto& [status, all] : titles) {
    std::string cell;
    for (const auto& title : all) cell += (cell.empty() ? "" : "; ") + title;
    problems += "| " + status + " | " + cell + " |\n";
  }
  expect_reference(
      "errors.md", "Errors",
      "## Exit codes\n\n"
      "0: success. 1: findings or a health problem. 2: the command failed; the error names the setting, "
      "value or file. Each command's help defines exit code 1.\n\n"
      "## Dispositions of `quadrille::Error`\n\n" +
          table("framework/include/quadrille/error.hpp", "enum class Disposition", value,
                "Disposition | Meaning") +
          "\n## Error classes\n\nThe class appears in lists of stuck messages, in metrics and in `StepStuck`.\n\n" +
          table("framework/include/quadrille/error.hpp", "enum class ReasonClass", value, "Class | Cause") +
          "\n## Control API errors\n\n" +
          table("contracts/quadrille/control/v1/control.proto", "enum Kind", field, "Code | Meaning") +
          "\n## HTTP API errors\n\nThe body is an RFC 9457 problem document, whose `detail` names the fix. "
          "`NAME` stands for the command or aggregate.\nA 503, and a 409 for a request that is still running, "
          "have the header `Retry-After`.\n\n" +
          problems + "\nChecker findings have [their own codes](checker-rules.md).\n");
}

}  // namespace
}  // namespace quadrille
