// What becomes of a step or a command when its saga is cancelled.
#include "courier.steps.hpp"
#include "pending.hpp"
#include "pickup.steps.hpp"

#include <gmock/gmock.h>

namespace courier {
namespace {

using quadrille::testing::Choreography;
using quadrille::testing::message;
using quadrille::testing::SagaState;

struct Dispatch : steps::Dispatch {
  Screened screen(const Packed&, Step&) override { return {}; }
  Booked book(const Screened&, Step& step) override {
    for (const std::string request : {"quote", "book"})
      step.call(request,
                [&](const std::string&) {
                  if (request == limited) throw quadrille::RetryAfter(std::chrono::seconds(5), "too many requests");
                  applied += request + " ";
                },
                {.keeps_keys = std::chrono::hours(6)});
    return {};
  }
  Unbooked unbook(const Booked&, Step& step) override {
    step.call("unbook", [&](const std::string&) { applied += "unbook"; }, {.keeps_keys = std::chrono::hours(6)});
    return {};
  }
  CollectResult collect(const Scan&, Step&) override { return Collected{}; }

  std::string limited;
  std::string applied;
};

TEST(StoppedStep, RunsToItsOutcomeIfItHasCalledAndIsSkippedOtherwise) {
  for (const std::string limited : {"quote", "book"})
    for (const bool cancels : {true, false}) {
      auto owner = std::make_unique<Dispatch>();
      auto& dispatch = *owner;
      dispatch.limited = limited;
      Choreography system;
      system.add<steps::Desk>().add<steps::Store>().add(std::move(owner));
      const auto saga = system.when(message<OrderDelivery>("id: '1'"));
      if (cancels) system.when(message<CancelDelivery>("id: '1'"));
      system.advance(std::chrono::seconds(cancels ? 2 : 1000));
      dispatch.limited.clear();
      system.advance(std::chrono::seconds(cancels ? 15 : 60)).expect_state(saga, SagaState::cancelled);
      EXPECT_EQ(dispatch.applied, limited == "book" ? "quote book unbook" : "");
    }
}

TEST(StoppedStep, QueryThatPollsDelaysNoCancellation) {
  struct Polls : Dispatch {
    Screened screen(const Packed&, Step& step) override {
      step.call("screen", [this](const std::string&) { applied += "screen "; }, {.keeps_keys = std::chrono::hours(6)});
      if (!is_ready) throw quadrille::RetryAfter(std::chrono::seconds(5), "no verdict yet");
      return {};
    }
    bool is_ready = false;
  };
  for (const bool cancels : {true, false}) {
    auto owner = std::make_unique<Polls>();
    auto& dispatch = *owner;
    Choreography system;
    system.add<steps::Desk>().add<steps::Store>().add(std::move(owner));
    const auto saga = system.when(message<OrderDelivery>("id: '1'"));
    system.advance(std::chrono::seconds(12));
    if (cancels) system.when(message<CancelDelivery>("id: '1'"));
    dispatch.is_ready = !cancels;
    system.advance(std::chrono::seconds(30)).expect_state(saga, cancels ? SagaState::cancelled : SagaState::running);
    EXPECT_EQ(dispatch.applied, cancels ? "screen " : "screen quote book ");
  }
}

TEST(StoppedStep, LateCommandIsNotToldThatItIsDone) {
  Choreography system;
  system.add<pickup::steps::Counter>().add<pickup::steps::Stacks>().away("stacks");
  for (const auto* id : {"id: 'dropped'", "id: 'taken'"}) system.when(message<pickup::AskForBook>(id));
  system.when(message<pickup::DropRequest>("id: 'dropped'"));
  system.back("stacks").advance(std::chrono::minutes(1)).when(message<pickup::TakeBook>("id: 'taken'"));
  EXPECT_THAT(pending::answer<pickup::TakeBook>(system, "id: 'dropped'"), ::testing::HasSubstr("no longer waits"));
  EXPECT_THAT(pending::answer<pickup::TakeBook>(system, "id: 'taken'"), ::testing::HasSubstr("Already exists"));
}

}  // namespace
}  // namespace courier
