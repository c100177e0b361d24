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
      {"started_by: \"OrderPlaced\"", "started_by: \"Placed\"", "names 'Placed', which is not a message"},
      {"returns (OrderCompleted)", "returns (ShipmentRefused)", "is emitted by Order and Shipping"},
      {"OrderCompleted { ", "OrderCompleted { string note = 2; ", "cannot fill the field note of OrderCompleted"},
      {"ShipmentRefused { ", "ShipmentRefused { int32 left = 3; ", "OrderPlaced cannot fill the field left"},
      {"or_fails: \"PaymentDeclined\"", "or_fails: \"Declined\"", "names 'Declined', which is not a message"},
      {"or_fails: \"PaymentDeclined\"", "or_fails: \"PaymentCharged\"", "which the step emits already"},
      {"compensated_by:", "key: \"account\", compensated_by:", "so it could miss that step"},
      {"kind: PIVOT", "kind: PIVOT, key: \"account\"", "both the pivot and the timeout could win"},
      {"kind: PIVOT", "kind: QUERY", "its start leads to 0 pivots"},
      {"timeout: { seconds: 900 }", "timeout: {}", "has a timeout, but no time"},
      {"cancelled_by: \"OrderCancelled\"", "cancelled_by: [\"OrderCancelled\", \"PaymentDeclined\"]",
       "could end twice"},
      {", kind: PIVOT", "", "step Ship does not declare its kind"},
      {"oneof cause { PaymentDeclined declined = 1;", "PaymentDeclined declined = 1; oneof cause {", "into a oneof"},
      {"key: \"order_id\", ", "", "uses options of the short form but has no key"}};
  const embedded::TemporaryFolder folder;
  for (const auto& [before, after, complaint] : mistakes) {
    auto text = content(root() / "contracts/purchase/purchase.proto");
    std::ofstream(folder.path() / "purchase.proto") << text.replace(text.find(before), before.size(), after);
    const auto answer = run({(binaries() / "quadrille").string(), "check", folder.path().string()});
    EXPECT_NE(answer.exit_code, 0);
    EXPECT_THAT(answer.output, ::testing::HasSubstr(complaint));
    EXPECT_THAT(answer.output, ::testing::ContainsRegex("purchase.proto:[1-9]"));
  }
}

TEST(ShortForm, AStarvedJoinFailsTheCheck) {
  auto text = content(root() / "contracts/purchase/purchase.proto");
  for (const auto& [before, after] : std::map<std::string, std::string>{
           {"oneof cause { PaymentDeclined declined = 1; PaymentRefunded refunded = 2; }",
            "option (quadrille.v1.trigger).join = ALL; PaymentDeclined declined = 1; PaymentRefunded refunded = 2;"},
           {"returns (OrderCancelled);", "returns (OrderCancelled) { option (quadrille.v1.step).kind = RETRIABLE; }"}})
    text.replace(text.find(before), before.size(), after);
  const embedded::TemporaryFolder folder;
  std::ofstream(folder.path() / "purchase.proto") << text;
  const auto answer = run({binaries() / "quadrille", "check", "--strict", folder.path()});
  EXPECT_EQ(answer.exit_code, 1);
  EXPECT_THAT(answer.output, ::testing::HasSubstr("QDR113: order.Cancel waits for PaymentDeclined"));
}

TEST(Hints, NameDesignsThatTheRulesCannotKeep) {
  for (const auto& [design, hint] :
       std::map<std::string, std::string>{{"endless_refund", "a first alternative that leaves the loop"},
                                          {"bounded_pivot", "leaves_open: \"Busy\""},
                                          {"ledger_of_refunds", "Unbook gets the full amount"},
                                          {"relayed_amount", "Release gets no n"},
                                          {"refund_fans_out", "Restock gets no item"},
                                          {"voucher_first", "make Refunded the first"}})
    EXPECT_THAT(
        run({binaries() / "quadrille", "check", root() / "tests/unit/short/unsound" / (design + ".proto")}).output,
        ::testing::HasSubstr(hint));
}

/// Each edit follows the hint of the finding before it.
TEST(Hints, LeadToASoundDesign) {
  struct Edit {
    std::string before, after, report;
  };
  const std::string clean = "0 errors, 0 warnings";
  const std::vector<std::pair<std::string, std::vector<Edit>>> walks{
      {"../tests/unit/short/rematch.proto", {{", leaves_open: \"Denied\"", "", "add leaves_open: \"Denied\" to Stop"}}},
      // Each of a cancellation, a saga's timeout and a wait's limit can end the wait of a pivot.
      {"../tests/unit/short/remittance.proto",
       {{", late_success: IRREVERSIBLE", "", "can end the wait of the pivot Send"},
        {" timeout: { seconds: 3600 },", "", "can end the wait of the pivot Send"},
        {"cancel: \"Cancel\",", "timeout: { seconds: 3600 },", "add late_success to its or_waits"},
        {" timeout: { seconds: 3600 },", "", "0 errors"}}},
      // Nothing else may cancel the saga during that wait.
      {"../tests/unit/short/remittance.proto",
       {{"  rpc Send(",
         "rpc Stop(Halt) returns (Failed) { option (quadrille.v1.step) = { kind: QUERY continues: 'Sent' }; }\n  rpc "
         "Send(",
         "Sent leads to Rejected while the pivot Send still waits"},
        {"continues: 'Sent'", "continues: 'Sent' settles: 'FinishSend'", "0 errors"},
        {", late_success: IRREVERSIBLE", "", "can end the wait of the pivot Send"}}},
      {"../tests/unit/short/remittance.proto",
       {{"  rpc Send(",
         "rpc Lapse(quadrille.v1.Timer) returns (Failed) {\n"
         "  option (quadrille.v1.step) = { kind: QUERY timeout: { armed_by: 'Sent' after: { seconds: 60 } } }; }\n  "
         "rpc Send(",
         "with settles: \"Send\""},
        {"timeout: { armed_by", "settles: 'Send' timeout: { armed_by", "0 errors"},
        {"settles: 'Send'", "settles: 'Send' leaves_open: 'Failed'", "Failed leads to Rejected while the pivot"}}},
      {"../tests/unit/short/pending_pivot.proto",
       {{" timeout: { seconds: 900 }, deadline: { seconds: 86400 }, cancel: \"CancelTicket\",", "", "0 errors"},
        {", late_success: PARKED", "", "desk.Lapse can end the wait of the pivot Charge"},
        {"until: \"Notice\"", "until: \"Notice\", late_success: UNDONE", "0 errors"}}},
      {"../tests/unit/short/rounds.proto",
       {{"kind: PIVOT", "leaves_open: \"Busy\", kind: PIVOT", "remove Busy from the leaves_open of Ship"},
        {"leaves_open: \"Busy\", ", "", clean},
        {"Retry(Released)", "Retry(Busy)", "begin the next round with an event of Release"},
        {"Abandon(Expired)", "Abandon(Placed)", "add leaves_open: \"Busy\" to Ship"},
        {"}\nmessage Placed {", "string van = 2; } message Placed { string van = 2;", "QDR126"},
        {"returns (Refused);", "returns (Refused) { option (quadrille.v1.step).key = \"van\"; }", "so both can win"}}},
      {"purchase/purchase.proto",
       {{"(CancelCause) returns (OrderCancelled);",
         "(PaymentRefunded) returns (OrderCancelled) { option (quadrille.v1.step).key = \"item\"; }",
         "not a string or integer field"},
        {"message PaymentRefunded {", "message PaymentRefunded { string item = 9;",
         "add item to each trigger of Refund"}}},
      {"patterns/lending.proto",
       {{"[\"WriteOff\", \"Remind\"]", "\"WriteOff\"", clean},
        {"PUBLIC; string", "PUBLIC; string text = 2; string", clean},
        {"kind: OBSERVER, ", "", "OBSERVER;` for a reminder"},
        {"{ timeout: {", "{ kind: RETRIABLE, timeout: {", "if Remind only reminds, make it an OBSERVER"},
        {"RETRIABLE", "OBSERVER", clean}}},
      {"patterns/cart.proto",
       {{"returns (Accepted)", "returns (Choice)", "or_fails needs"},
        {"or_fails: \"Rejected\", ", "", "if Rejected is a refusal, mark it"},
        {"message Rejected {", "message Rejected { option (quadrille.v1.event).failure = true;", clean}}},
      {"patterns/booking.proto",
       {{"cancelled_by: [\"SoldOut\", \"SeatsFreed\"]", "cancelled_by: [\"Dropped\", \"SeatsFreed\"]", "Dropped"},
        {"(BookingRequested);",
         "(BookingRequested) { option (quadrille.v1.step).compensated_by = \"Drop\"; }\n"
         "rpc Drop(Cause) returns (Dropped);",
         "QDR112"},
        {"[\"Dropped\", \"SeatsFreed\"]", "\"Dropped\"", clean}}}};
  const std::map<std::string, std::string> further{
      {"../tests/unit/short/remittance.proto", "message Halt { string id = 1; }"},
      {"patterns/cart.proto", "message Choice { oneof result { Accepted accepted = 1; Rejected rejected = 2; } }"},
      {"patterns/booking.proto",
       "message Dropped { string booking_id = 1; } message Cause { oneof of { SoldOut sold = 1; SeatsFreed freed = 2; "
       "} }"}};
  const embedded::TemporaryFolder folder;
  for (const auto& [file, edits] : walks) {
    auto text = content(root() / "contracts" / file) + (further.contains(file) ? further.at(file) : "");
    for (const auto& [before, after, report] : edits) {
      std::ofstream(folder.path() / "saga.proto") << text.replace(text.find(before), before.size(), after);
      EXPECT_THAT(run({(binaries() / "quadrille").string(), "check", folder.path().string()}).output,
                  ::testing::HasSubstr(report))
          << after;
    }
  }
}

TEST(ShortForm, ATimeoutStillWinsAfterAnEventThatOnlyRepeatsThePivot) {
  auto text =
      content(root() / "tests/unit/short/rematch.proto") +
      "message Let { string id = 1; } message Point { oneof result { Won won = 1; Let let = 2; Lost lost = 3; } }";
  for (const auto& [before, after] :
       std::map<std::string, std::string>{{"returns (Won)", "returns (Point)"},
                                          {R"(or_fails: ["Lost", "Missed"],)", ""},
                                          {"  rpc Plead(", "  rpc Repeat(Let) returns (Served);\n  rpc Plead("},
                                          {"message Missed", "// "}})
    text.replace(text.find(before), before.size(), after);
  const embedded::TemporaryFolder folder;
  std::ofstream(folder.path() / "saga.proto") << text;
  EXPECT_THAT(run({(binaries() / "quadrille").string(), "expand", folder.path().string()}).output,
              ::testing::HasSubstr("leaves_open: \"Let\""));
}

TEST(ShortForm, ExpandShowsWhatTheTimeoutAndOrFailsStandFor) {
  const auto text =
      run({(binaries() / "quadrille").string(), "expand", (root() / "contracts/purchase").string()}).output;
  for (const auto* part :
       {"rpc Expire(.quadrille.v1.Timer) returns (.purchase.OrderExpired)",
        "rpc Abandon(.purchase.OrderExpired) returns (.purchase.ShipmentRefused)", "settles: \"Abandon\"",
        "null_safe: true", "reason: \"timed out\"", "message ChargeOutcome", "failure: true"})
    EXPECT_THAT(text, ::testing::HasSubstr(part));
}

TEST(ShortForm, GeneratesTheProgressEventsOfAnOrchestrator) {
  const embedded::TemporaryFolder folder;
  const auto file = folder.path() / "holiday.proto";
  const auto tool = [&](const std::string& command, const std::string& text) {
    std::ofstream(file) << text;
    return run({(binaries() / "quadrille").string(), command, file.string()}).output;
  };
  auto text = content(root() / "contracts/patterns/holiday.proto");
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

TEST(ShortForm, ExampleHasAtMost75LinesAndNoGuard) {
  int count = 0;
  for (const auto* name :
       {"contracts/purchase/purchase.proto", "services/purchase/steps.hpp", "services/purchase/main.cpp"}) {
    std::ifstream file(root() / name);
    for (std::string line; std::getline(file, line);) {
      count += line.empty() ? 0 : 1;
      EXPECT_LE(line.size(), 120U);
      EXPECT_THAT(line, ::testing::Not(::testing::ContainsRegex("already_recorded|null_safe|settles|_cast|template")));
    }
  }
  EXPECT_THAT(count, ::testing::AllOf(::testing::Gt(50), ::testing::Le(75)));
}

}  // namespace
}  // namespace quadrille
