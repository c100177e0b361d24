#include "contract/declared.hpp"
#include "contract/expand.hpp"
#include "contract/fingerprint.hpp"
#include "errand.pb.h"
#include "local_servers/embedded/child_process.hpp"
#include "purchase.pb.h"
#include "support/program.hpp"

#include <gmock/gmock.h>

#include <fstream>

namespace quadrille {
namespace {

TEST(ShortForm, HasTheFingerprintsOfItsExpansion) {
  for (const auto* file : {purchase::PlaceOrder::descriptor()->file(), errand::Notes::descriptor()->file()}) {
    const contract::Expansion expansion({file});
    for (int i = 0; i < file->service_count(); ++i) {
      const auto& expanded = expansion.steps_file(*file->service(i));
      EXPECT_FALSE(contract::is_short_form(expanded));
      EXPECT_EQ(contract::canonical_text(*expanded.service(0)), contract::canonical_text(*file->service(i)));
    }
  }
}

TEST(ShortForm, MistakesAreReportedWithLineAndFix) {
  const struct {
    std::string before, after, complaint;
  } mistakes[]{
      {"OrderCompleted { string order_id = 1; }", "OrderCompleted {}", "add `string order_id = 1;`"},
      {"started_by: \"OrderPlaced\"", "started_by: \"Placed\"", "names 'Placed', which no step of this file emits"},
      {"returns (OrderCompleted)", "returns (ShipmentRefused)", "is emitted by Order and Shipping"},
      {"option (quadrille.v1.step).kind = QUERY;", "", "cannot fill the field reason of ShipmentRefused"},
      {"kind: PIVOT, ", "", "step Ship does not declare its kind"},
      {"oneof cause { PaymentDeclined declined = 1;", "PaymentDeclined declined = 1; oneof cause {", "into a oneof"},
      {"key: \"order_id\", ", "", "uses options of the short form but has no key"}};
  const embedded::TemporaryFolder folder;
  for (const auto& [before, after, complaint] : mistakes) {
    auto text = content(root() / "services/purchase/purchase.proto");
    std::ofstream(folder.path() / "purchase.proto") << text.replace(text.find(before), before.size(), after);
    const auto answer = run({(binaries() / "quadrille").string(), "check", folder.path().string()});
    EXPECT_NE(answer.exit_code, 0);
    EXPECT_THAT(answer.output, ::testing::HasSubstr(complaint));
    EXPECT_THAT(answer.output, ::testing::ContainsRegex("purchase.proto:[1-9]"));
  }
}

TEST(ShortForm, GeneratesTheProgressEventsOfAnOrchestrator) {
  const embedded::TemporaryFolder folder;
  const auto file = folder.path() / "holiday.proto";
  const auto tool = [&](const std::string& command, const std::string& text) {
    std::ofstream(file) << text;
    return run({(binaries() / "quadrille").string(), command, file.string()}).output;
  };
  auto text = content(root() / "services/patterns/holiday.proto");
  const std::string listener =
      "message AgencyCompleted {}\n// Confirms trips.\n"
      "service Mail { rpc Tell(AgencyCompleted) returns (quadrille.v1.Nothing); }\n";
  EXPECT_THAT(tool("check", text + listener), ::testing::HasSubstr("0 errors, 0 warnings"));
  EXPECT_THAT(tool("expand", text + listener),
              ::testing::ContainsRegex("rpc Continue..holiday.AgencyMoved. returns ..holiday.AgencyProgress"));
  const std::string start = "rpc Start(BookTrip) returns (Trip);";
  EXPECT_THAT(tool("check", text.erase(text.find(start), start.size())),
              ::testing::ContainsRegex("holiday.proto:[1-9].*cannot be generated.*returns the saga's data"));
}

TEST(ShortForm, ExampleHasAtMost130Lines) {
  int count = 0;
  for (const auto* name : {"purchase.proto", "steps.hpp", "main.cpp"}) {
    std::ifstream file(root() / "services/purchase" / name);
    for (std::string line; std::getline(file, line);) count += line.empty() ? 0 : 1;
  }
  EXPECT_THAT(count, ::testing::AllOf(::testing::Gt(50), ::testing::Le(130)));
}

}  // namespace
}  // namespace quadrille
