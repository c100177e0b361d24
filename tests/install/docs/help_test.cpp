// Help texts show the purchase example. The shop's flags are hidden, and scripts can still pass them.
#include "local_servers/embedded/child_process.hpp"
#include "page_blocks.hpp"
#include "support/places.hpp"
#include "support/program.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <regex>
#include <sstream>
#include <string>
#include <vector>

namespace quadrille {
namespace {

void expect_no_shop(const std::string& script) {
  static const std::regex shop(R"(\bshop\b|checkout|inventory|StockReserved|PaymentVoided|Authorize\b|Capture\b)");
  const auto answer = docs::shell(script);
  EXPECT_EQ(answer.exit_code, 0) << script << "\n" << answer.output;
  std::istringstream lines(answer.output);
  for (std::string line; std::getline(lines, line);) {
    if (line.find(root().string()) != std::string::npos) continue;  // a default path, which can contain any word
    EXPECT_FALSE(std::regex_search(line, shop)) << script << " prints: " << line;
  }
}

/// Runs `dev run` with a copy of the tool that has no programs beside it, so that no server starts.
Answer dev_run_without_programs(const std::vector<std::string>& flags) {
  const embedded::TemporaryFolder folder;
  std::filesystem::copy_file(binaries() / "quadrille", folder.path() / "quadrille");
  std::vector<std::string> arguments{folder.path() / "quadrille", "dev", "run"};
  arguments.insert(arguments.end(), flags.begin(), flags.end());
  return run(arguments);
}

TEST(Help, OfNoCommandNamesTheShopOrShowsTheParsersNotation) {
  const auto completion = tool({"completion"}).output;
  const std::regex command("'(quadrille[a-z -]*)'\\) words=");
  std::string script;
  for (std::sregex_iterator found(completion.begin(), completion.end(), command), end; found != end; ++found)
    script += found->str(1) + " --help\n";
  ASSERT_THAT(script, ::testing::HasSubstr("quadrille dev run --help"));
  std::istringstream commands(script);
  for (std::string line; std::getline(commands, line);) expect_no_shop(line);
  const std::regex notation(R"((TEXT|INT):|Excludes:|Needs:|Env:|REQUIRED|Option Group|options are allowed)");
  const auto all = docs::shell(script).output;
  std::smatch shown;
  EXPECT_FALSE(std::regex_search(all, shown, notation)) << shown.str();
  expect_no_shop("quadrille-tracker --help");
  expect_no_shop("tools/demo --help");
}

TEST(Help, InTheManualAndTheCompletionDoesNotNameTheShop) {
  expect_no_shop("quadrille manual --format markdown");
  expect_no_shop("quadrille completion");
}

TEST(DevRun, WithoutProgramsAsksForAProject) {
  const auto answer = dev_run_without_programs({});
  EXPECT_EQ(answer.exit_code, 2);
  EXPECT_THAT(answer.output, ::testing::HasSubstr("quadrille dev run --project ."));
}

}  // namespace
}  // namespace quadrille
