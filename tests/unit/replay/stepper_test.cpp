#include "recordings/replay/stepper.hpp"

#include "quadrille/v1/supervision_events.pb.h"
#include "recordings/replay/mermaid.hpp"
#include "shop/order/v1/order_events.pb.h"

#include <gtest/gtest.h>

#include <sstream>

namespace quadrille::replay {
namespace {

std::vector<Event> small_saga() {
  ::shop::order::v1::OrderPlaced placed;
  placed.set_order_id("1");
  placed.set_item("clock");
  ::shop::order::v1::OrderRejected rejected;
  rejected.set_order_id("1");
  rejected.set_reason("out of <stock>");
  std::vector<Event> events(2);
  events[0].id = "a";
  events[0].type = placed.GetTypeName();
  events[0].source = "order";
  events[0].stream = {"order", "1"};
  events[0].version = 1;
  events[0].payload = placed.SerializeAsString();
  events[1] = events[0];
  events[1].id = "b";
  events[1].causation_id = "a";
  events[1].type = rejected.GetTypeName();
  events[1].version = 2;
  events[1].payload = rejected.SerializeAsString();
  return events;
}

std::string say(const std::string& commands, bool understood = true) {
  contract::Model model;
  Stepper stepper(small_saga(), *google::protobuf::DescriptorPool::generated_pool(), model, false);
  std::istringstream input(commands);
  std::ostringstream output;
  EXPECT_EQ(stepper.run(input, output, false), understood);
  return output.str();
}

TEST(Stepper, GoesForwardAndBackAndTellsWhatChanged) {
  const auto said = say("next\nnext\nback\n");
  EXPECT_EQ(said.find("1/2"), 0U);
  EXPECT_NE(said.find("2/2"), std::string::npos);
  EXPECT_NE(said.find("~ stage: \"OrderPlaced\" -> \"OrderRejected\""), std::string::npos) << said;
  EXPECT_NE(said.find("that was the last event"), std::string::npos);
  EXPECT_NE(said.rfind("1/2"), 0U);
}

TEST(Stepper, StopsAtAnEventTypeAndAtAFieldsValue) {
  for (const auto* breakpoint : {"OrderRejected", "reason=out of <stock>"})
    EXPECT_NE(say(std::string("break ") + breakpoint + "\ncontinue\n").find("2/2"), std::string::npos);
  EXPECT_NE(say("break reason=other\ncontinue\n").find("no breakpoint"), std::string::npos);
  EXPECT_NE(say("break OrderRejected\nbreak reason=other\n").find("stops at 1 of 2 events\nstops at 0 of 2"),
            std::string::npos);
}

TEST(Stepper, RefusesABreakpointThatNothingCanMeet) {
  EXPECT_NE(say("break OrderRejekted\ncontinue\n", false).find("is called 'OrderRejekted'"), std::string::npos);
  EXPECT_NE(say("break raison=x\ncontinue\n", false).find("has a field 'raison'"), std::string::npos);
}

TEST(Stepper, TellsStateBeforeAndAfterAndWhy) {
  const auto said = say("next\nstate\nwhy\nevent\n");
  EXPECT_NE(said.find("before {\"stage\":\"OrderPlaced\""), std::string::npos) << said;
  EXPECT_NE(said.find("because of OrderPlaced order-1@1"), std::string::npos) << said;
  EXPECT_NE(said.find("\"causation\": \"a\""), std::string::npos) << said;
}

TEST(Stepper, StopsAtAStuckStepAndShowsItsErrorWithoutAContractForIt) {
  v1::StepStuck stuck;
  stuck.set_step("Seat");
  stuck.set_attempts(1);
  stuck.set_last_error("map::at");
  auto events = small_saga();
  events[1].recorded_at += std::chrono::seconds(1);
  auto failure = events[0];
  failure.id = "c";
  failure.causation_id = "a";
  failure.type = stuck.GetTypeName();
  failure.source = "usher";
  failure.stream = {"supervision", "usher-a"};
  failure.payload = stuck.SerializeAsString();
  events.push_back(failure);
  const google::protobuf::DescriptorPool no_contracts;
  const contract::Model model;
  std::istringstream input("break Seat\nclear\ncontinue\nevent\nwhy\n");
  std::ostringstream output;
  EXPECT_TRUE(Stepper(events, no_contracts, model, false).run(input, output, false));
  const auto shown = output.str().substr(output.str().find("2/3"));
  EXPECT_NE(shown.find("step Seat of usher is stuck after 1 attempt: map::at"), std::string::npos) << shown;
  EXPECT_NE(shown.find(R"("last_error": "map::at")"), std::string::npos) << shown;
  EXPECT_EQ(shown.find("declares"), std::string::npos) << shown;
}

TEST(Stepper, AnswersAWordItDoesNotKnowWithItsCommands) {
  EXPECT_NE(say("jump\n", false).find("'jump' is not a command"), std::string::npos);
}

TEST(Stepper, ShowsNothingThatSteersATerminal) {
  auto events = small_saga();
  events[1].source = "ord\x1b[2Jer\xc2\x9b";
  contract::Model model;
  std::istringstream input("next\nwhy\n");
  std::ostringstream output;
  EXPECT_TRUE(
      Stepper(events, *google::protobuf::DescriptorPool::generated_pool(), model, false).run(input, output, false));
  EXPECT_NE(output.str().find("ord?[2Jer?"), std::string::npos) << output.str();
  EXPECT_EQ(output.str().find('\x1b'), std::string::npos);
}

TEST(Pictures, HoldNothingOfAnEventsThatIsMarkup) {
  auto events = small_saga();
  events[1].id = "x\" onmouseover=\"alert(1)";
  events[1].source = "<img src=x onerror=alert(1)>";
  const auto page = as_html("saga", timeline(events), {});
  EXPECT_EQ(page.find("x\" onmouse"), std::string::npos) << page;
  EXPECT_EQ(page.find("<img"), std::string::npos) << page;
}

TEST(Pictures, TakeNothingFromNamesThatWouldDraw) {
  auto events = small_saga();
  events[1].source = "x\n  Note over p0: paid";
  const auto drawn = as_mermaid(timeline(events));
  EXPECT_EQ(drawn.find("Note over"), std::string::npos) << drawn;
}

TEST(Pictures, DrawAnArrowACauseAndEscapeWhatIsNotMarkup) {
  const auto entries = timeline(small_saga());
  EXPECT_NE(as_mermaid(entries).find("p0->>p0: OrderRejected@2"), std::string::npos) << as_mermaid(entries);
  EXPECT_NE(as_html("a<b", entries, {}).find("<h1>a&lt;b</h1>"), std::string::npos);
}

}  // namespace
}  // namespace quadrille::replay
