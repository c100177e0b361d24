// Each slip changes a few words of a sound contract, and a hint gives the words that restore it.
#include "local_servers/embedded/child_process.hpp"
#include "support/program.hpp"

#include <gmock/gmock.h>

#include <fstream>

namespace quadrille {
namespace {

struct Slip {
  std::string right, wrong, hint;
};

void expect_hints(const std::string& contract, const std::vector<Slip>& slips) {
  const embedded::TemporaryFolder folder;
  const auto check = [&](const std::string& text) {
    std::ofstream(folder.path() / "saga.proto") << text;
    return tool({"check", "--strict", folder.path()});
  };
  EXPECT_EQ(check(contract).exit_code, 0);
  for (const auto& [right, wrong, hint] : slips) {
    const auto answer = check(std::string(contract).replace(contract.find(right), right.size(), wrong));
    EXPECT_NE(answer.exit_code, 0) << right << "\n" << answer.output;
    EXPECT_THAT(answer.output, ::testing::HasSubstr("hint: " + hint));
  }
}

TEST(Slips, InAChoreographyGetTheirWord) {
  expect_hints(content(root() / "contracts/purchase/purchase.proto"),
               {{", kind: PIVOT", "", "add kind: PIVOT to Ship"},
                {R"(, compensated_by: "Refund")", "", R"(add compensated_by: "Refund" to Charge)"},
                {R"("Refund")", R"("PaymentRefunded")", R"(write "Refund")"},
                {R"("PaymentDeclined")", R"("PaymentDecline")", R"(write "PaymentDeclined")"},
                {R"(or_fails: "ShipmentRefused", )", "", R"(add or_fails: "ShipmentRefused" to Ship)"},
                {R"(or_fails: "PaymentDeclined", )", "", R"(add or_fails: "PaymentDeclined" to Charge)"},
                {R"("OrderCancelled")", R"("OrderCanceled")", R"(write "OrderCancelled")"},
                {R"(cancelled_by: "OrderCancelled")", "", R"(add cancelled_by: "OrderCancelled" to the saga)"},
                {R"(started_by: "OrderPlaced",)", "", R"(add started_by: "OrderPlaced" to the saga)"},
                {R"("order_id")", R"("orderId")", R"(write "order_id")"}});
}

TEST(Slips, OfACommandBesideItsOwnPivotGetTheirWord) {
  auto contract = content(root() / "contracts/patterns/booking.proto");
  contract.insert(contract.find("  rpc Expire("), R"(rpc Decline(DeclinePayment) returns (PaymentExpired) {
    option (quadrille.v1.step) = { continues: "PageOpened", settles: "Expire" };
  })");
  const std::string settles = R"(settles: ["Expire", "Decline"], passes_on)";
  const std::string slip = R"(settles: "Expire", passes_on)";
  contract.replace(contract.find(slip), slip.size(), settles);
  expect_hints(contract + "message DeclinePayment { string booking_id = 1; }\n",
               {{settles, slip, R"(add settles: "Decline" to Confirm)"}});
}

TEST(Slips, InAnOrchestrationGetTheirWord) {
  auto guide = content(root() / "framework/docs/guides/orchestration.md");
  guide.erase(0, guide.find("syntax ="));
  expect_hints(
      guide.substr(0, guide.find("\nEND\n")),
      {{"option (quadrille.v1.orchestration) = {};", "", "add `option (quadrille.v1.orchestration) = {};` to Order"},
       {R"(or_fails: "PaymentDeclined", )", "", R"(add or_fails: "PaymentDeclined" to Pay)"},
       {R"(or_fails: "PaymentDeclined", compensated_by: "Refund")", R"(compensated_by: "Refund")",
        R"(add or_fails: "PaymentDeclined" to Charge)"},
       {R"(, compensated_by: "Repay")", "", R"(add compensated_by: "Repay" to Pay)"},
       {R"(, compensated_by: "Refund")", "", R"(add compensated_by: "Refund" to Charge)"},
       {R"("Repay")", R"("Refund")", R"(write "Repay")"},
       {", kind: PIVOT", "", "add kind: PIVOT to Send"},
       {"PIVOT }; }\n}", "QUERY }; }\n}", "set kind: PIVOT on Ship"},
       {"uint32 cents = 4", "uint32 price = 4", "rename PlaceOrder.price to cents"},
       {"uint32 cents = 3", "uint64 cents = 3", "give both the type uint32"},
       {"message ShipmentRefused {", "message ShipmentRefused { optional uint32 cents = 9;",
        "rename ShipmentRefused.cents"}});
  expect_hints(
      content(root() / "tests/support/patterns/claim/claim.proto"),
      {{"optional ", "", "mark it optional"},
       {"message RecoverAdvance {", "message RecoverAdvance { uint32 cents = 3;", "remove RecoverAdvance.cents"},
       {R"(option (quadrille.v1.step).settles = "Decide";)", "", R"(add settles: "Decide" to Withdraw)"},
       {", timeout: { after: { seconds: 3600 } }", "", "add timeout: { after: { seconds: 3600 } } to Approve"}});
}

TEST(Slips, ThatWouldStallASagaOrLoseARefundAreReported) {
  expect_hints(content(root() / "tests/unit/short/seating.proto"),
               {{"Timer) returns (Gone)", "Timer) returns (Freed)",
                 "make Expire an OBSERVER if it only reminds, or let it return a failure"},
                {R"({ releases: "seat" })", R"({ releases: "seat", settles: "Expire" })", "remove the settles"},
                {"message FreeSeat {", "message FreeSeat { uint32 score = 3;", "remove it from the command"}});
}

TEST(Slips, ASuccessThatIsNamedLikeARefusalIsReported) {
  auto contract = content(root() / "tests/unit/short/seating.proto");
  for (int rpc = 0; rpc < 2; ++rpc) contract.replace(contract.find("(Checked)"), 9, "(Rating)");
  contract +=
      "message Rating { oneof result { Checked checked = 1; Waived waived = 2; } } message Waived { string id = 1; "
      "uint32 score = 2; }";
  expect_hints(contract, {{"Waived waived = 2; } } message Waived", "RebateDenied waived = 2; } } message RebateDenied",
                           "if it is a refusal"}});
}

TEST(Slips, ThatKeepATimeoutFromAnExternalPivotAreReported) {
  auto contract = content(root() / "contracts/purchase/purchase.proto") +
                  R"(option (quadrille.v1.broker_stream) = { name: "S", subject: "s.>" };)";
  const auto add = [&](const std::string& place, const std::string& text) {
    contract.insert(contract.find(place) + place.size(), text);
  };
  const std::string consumer = R"(, consumer: { name: "s", stream: "S", filter: "s.in.>" })";
  add("service Shipping {",
      R"(option (quadrille.v1.service_stream).subject = "s.{Event}"; option (quadrille.v1.service_participant) = { external: true)" +
          consumer + " };");
  add("message PaymentCharged {", R"(option (quadrille.v1.event).publish_to = "s.in.{Event}";)");
  add("returns (OrderCompleted)", R"({ option (quadrille.v1.step).continues = "OrderPlaced"; })");
  add("returns (PaymentRefunded)", R"({ option (quadrille.v1.step).continues = "PaymentCharged"; })");
  expect_hints(contract, {{"s.in.>", "s.in.PaymentCharged", R"(add the filter "s.in.OrderExpired")"},
                          {consumer, "", "let an event with publish_to trigger Ship, and declare the consumer"}});
}

TEST(Slips, AStepAndItsWaitMayShareAFailure) {
  auto contract = content(root() / "tests/support/patterns/claim/claim.proto");
  const std::string option = R"(.compensated_by = "Withdraw")";
  expect_hints(contract.replace(contract.find(option), option.size(),
                                R"( = { compensated_by: "Withdraw", or_fails: "Denied" })"),
               {});
}

TEST(Slips, AKindThatBothSidesOmitIsNotTakenForAQuery) {
  auto contract = content(root() / "tests/unit/short/seating.proto");
  const auto add = [&](const std::string& place, const std::string& text) {
    contract.insert(contract.find(place), text);
  };
  const std::string kind = "{ option (quadrille.v1.step).kind = QUERY; }";
  add("rpc Free(", "rpc Mail(SendMail) returns (Mailed)" + kind);
  add("rpc Expire(", "rpc Mail(SendMail) returns (Mailed);");
  contract += "message SendMail { string id = 1; string command_key = 2; } message Mailed { string id = 1; }";
  expect_hints(contract, {{kind, ";", "add kind: RETRIABLE to Mail and Hall.Mail"}});
}

}  // namespace
}  // namespace quadrille
