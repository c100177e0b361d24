#include "support/input_files.hpp"

#include <gmock/gmock.h>

namespace quadrille {
namespace {

class WrittenSaga : public InputFiles {
 protected:
  static Answer card(const std::string& format, std::vector<std::string> options = {}) {
    options.insert(options.begin(), {"graph", "contracts/card/card.proto", "--format", format});
    return tool(options);
  }
  /// The DOT source of the card example after these changes to its contract.
  Answer changed_card(const Replacements& changes) {
    write("card.proto", replaced(content(root() / "contracts/card/card.proto"), changes));
    return tool({"graph", at("card.proto"), "--view", "flow", "--format", "dot"});
  }
};

TEST_F(WrittenSaga, FormatsForPeopleNameTheOptionsAndNoGeneratedStep) {
  for (const auto* format : {"text", "mermaid", "sequence", "plantuml"}) {
    const auto answer = card(format);
    expect_answer(answer, 0, {"PlaceOrder", "CancelOrder", "PaymentNotice", "after 15 min"});
    EXPECT_THAT(
        answer.output,
        Not(testing::ContainsRegex("Expire[^d]|Abandon|RequestCancel|AcceptCancel|FinishCharge|UndoLate|anybody")));
  }
  const auto svg = card("svg").output;
  EXPECT_EQ(occurrences(svg, "class=\"node ") - occurrences(svg, "class=\"node inlet"), 8) << "six steps and two ends";
  EXPECT_THAT(svg, HasSubstr(">late PaymentCharged<"));
  EXPECT_THAT(svg, HasSubstr("may withdraw"));
  EXPECT_THAT(card("text").output, testing::ContainsRegex("emits PaymentPending.*may withdraw.*emits PaymentDeclined"));
}

TEST_F(WrittenSaga, TheSagaViewAndTheFormatsForProgramsKeepEveryStep) {
  for (const auto& answer :
       {card("dot"), card("graphml"), card("text", {"--view", "saga"}), card("mermaid", {"--view", "saga:purchase"})})
    expect_answer(answer, 0, {"shipping.Abandon", "shipping.AcceptCancel", "LateChargeUndone"});
  expect_answer(card("sequence", {"--scenario", "time-out order.Expire"}), 0, {"(Abandon)"});
}

TEST_F(WrittenSaga, ThePivotDoesNotRunInTheScenarioOfACancellation) {
  EXPECT_THAT(card("sequence", {"--scenario", "ShipmentRefused by the command CancelOrder"}).output,
              testing::AllOf(HasSubstr("CANCELLED"), Not(HasSubstr("ParcelShipped"))));
}

TEST_F(WrittenSaga, AHiddenPathTakesItsMarksAlong) {
  EXPECT_THAT(card("mermaid", {"--hide-timeouts"}).output,
              testing::AllOf(HasSubstr("on CancelOrder"), Not(HasSubstr("15 min"))));
  EXPECT_THAT(card("mermaid", {"--hide-failures"}).output,
              testing::AllOf(HasSubstr("on PaymentNotice"), Not(testing::ContainsRegex("Refund|CancelOrder|late"))));
}

TEST_F(WrittenSaga, AWrittenTimerKeepsItsBox) {
  expect_answer(tool({"graph", "contracts/patterns/booking.proto", "--format", "mermaid"}), 0,
                {".Expire", "on ConfirmPayment", "opens the wait"});
}

TEST_F(WrittenSaga, APivotOfTheFirstParticipantHasTheSameMarks) {
  const auto answer = changed_card({{"service Shipping {", "/*"},
                                    {"message ParcelShipped", "*/ message ParcelShipped"},
                                    {"rpc Complete(", R"(rpc Ship(PaymentCharged) returns (ParcelShipped) {
                                       option (quadrille.v1.step) = { or_fails: "ShipmentRefused", kind: PIVOT }; } rpc Complete()"}});
  expect_answer(answer, 0, {R"(after 15 min\nunless Ship)", R"(on CancelOrder\nunless Ship)"});
}

TEST_F(WrittenSaga, ALoopThroughAWaitingStepStaysMarked) {
  changed_card(
      {{"rpc Charge(OrderPlaced)", "rpc Charge(Due)"},
       {"message Line",
        "message Due { oneof cause { OrderPlaced placed = 1; PaymentDeclined declined = 2; } } message Line"}});
  expect_answer(tool({"graph", at("card.proto"), "--format", "svg"}), 0, {">message loop<", ">on CancelOrder<"});
}

}  // namespace
}  // namespace quadrille
