// Today's tools have no new complaint about the contracts of earlier releases.
#include "support/program.hpp"

#include <gmock/gmock.h>
#include <nlohmann/json.hpp>

#include <set>

namespace quadrille {
namespace {

namespace fs = std::filesystem;
using ::testing::HasSubstr;

fs::path compatibility(const std::string& path) { return root() / "tests/compatibility" / path; }

TEST(ReleasedContracts, GetOnlyTheWarningsOfTheirOwnRelease) {
  std::map<std::string, std::multiset<std::string>> known{
      {"2", {"QDR172", "QDR172"}}, {"3", {"QDR172"}}, {"4", {"QDR172"}}, {"5", {"QDR172"}}};
  for (const auto& release : fs::directory_iterator(compatibility("released"))) {
    const auto answer = tool({"check", "--strict", "--format=json", release.path() / "program/contracts"});
    const auto report = nlohmann::json::parse(answer.output);
    std::multiset<std::string> codes;
    for (const auto& finding : report.at("findings"))
      if (finding.at("severity") != "note") codes.insert(finding.value("code", ""));
    EXPECT_EQ(codes, known[release.path().filename()]) << release;
    EXPECT_EQ(answer.exit_code, codes.empty() ? 0 : 1) << release;
  }
}

TEST(ReleasedContracts, MatchTheFingerprintsInTheirArchives) {
  for (const auto& release : fs::directory_iterator(compatibility("released")))
    for (const auto& file : fs::recursive_directory_iterator(release)) {
      if (file.path().extension() != ".qarc") continue;
      const bool is_shop = file.path().stem() == "shop";
      const auto contracts = is_shop ? root() / "tests/contracts/shop" : release.path() / "program/contracts";
      const auto answer = tool({"conform", contracts, "--archive", file.path()});
      EXPECT_THAT(answer.exit_code, ::testing::AnyOf(0, 1)) << answer.output;
      EXPECT_THAT(answer.output, ::testing::Not(HasSubstr("QDR210"))) << file;
    }
}

}  // namespace
}  // namespace quadrille
