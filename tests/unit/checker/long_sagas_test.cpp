// Sagas that run for months, or that end by asking for a person. Each test also shows what is still found.
#include "checker/check.hpp"
#include "model_builder.hpp"

#include <gtest/gtest.h>

namespace quadrille::checker::long_sagas {
namespace {

using std::chrono::days;

/// An invoice is paid within a day or expires. The goods are then delivered within a month or are lost.
class LongSaga : public ::testing::Test {
 protected:
  LongSaga() {
    built_.step("Bill", {"Started"}, {"Billed"})
        .step("Pay", {"Billed"}, {"Paid"})
        .step("Expire", {}, {"Expired"})
        .step("Send", {"Paid"}, {"Sent"})
        .step("Deliver", {"Sent"}, {"Delivered"})
        .step("Lose", {}, {"Lost"});
    timer("Expire", "Bill", days(1));
    timer("Lose", "Send", days(30));
    step("Pay").settles = {"Expire"};
    step("Deliver").settles = {"Lose"};
    role("Started", v1::SagaRole::START);
    role("Delivered", v1::SagaRole::END_DONE);
    role("Expired", v1::SagaRole::END_UNDONE);
    role("Lost", v1::SagaRole::END_STUCK);
    built_.model.sagas.push_back({"s", days(90), {}});
  }
  contract::Step& step(const std::string& name) {
    return *std::ranges::find(built_.model.participants.front().steps, name, &contract::Step::name);
  }
  void timer(const std::string& name, const std::string& armed_by, days after) {
    step(name).start = contract::Start::timer;
    step(name).timeout = {armed_by, after};
  }
  void role(const std::string& event, v1::SagaRole::Role kind) {
    auto& roles = built_.model.events.at(event).roles;
    roles.resize(1);
    roles.front().set_saga("s");
    roles.front().set_role(kind);
  }
  /// Send is compensatable, but its compensation follows only from the expiry.
  void compensate_send() {
    built_.step("Recall", {"Expired"}, {"Recalled"});
    step("Recall").kind = v1::COMPENSATION;
    step("Send").kind = v1::COMPENSATABLE;
    step("Send").compensated_by = "Recall";
  }
  bool finds(const std::string& code) {
    return std::ranges::count(check({built_.model, {}}), code, &Finding::code) > 0;
  }
  void expect_only_if_cancelled(const std::string& code) {
    EXPECT_FALSE(finds(code));
    role("Lost", v1::SagaRole::END_UNDONE);
    EXPECT_TRUE(finds(code));
  }

  ModelBuilder built_{"shop"};
};

TEST_F(LongSaga, MayWaitLongerAfterAShortWaitIsOver) {
  EXPECT_FALSE(finds("QDR162"));
  step("Pay").settles.clear();
  EXPECT_TRUE(finds("QDR162"));
}

TEST_F(LongSaga, MayHaveATimerThatNeverFiresOrThatFollowsItsEnd) {
  timer("Lose", "Send", days(100));
  EXPECT_TRUE(finds("QDR162"));
  timer("Lose", "Send", days(36'500));
  EXPECT_FALSE(finds("QDR162"));
  timer("Lose", "Deliver", days(100));
  step("Lose").kind = v1::OBSERVER;
  EXPECT_FALSE(finds("QDR162"));
}

TEST_F(LongSaga, NeedsNoDeadlineIfItIsPerpetual) {
  built_.model.sagas.clear();
  EXPECT_TRUE(finds("QDR116"));
  step("Lose").perpetual = true;
  EXPECT_FALSE(finds("QDR116"));
}

TEST_F(LongSaga, MayOutlastTheStreamOfAnEventThatItImports) {
  built_.model.events.at("Started").subject = "ext.started";
  built_.model.streams = {{.name = "EVT", .subjects = {"evt.>"}},
                          {.name = "EXT", .subjects = {"ext.>"}, .max_age = days(7)}};
  EXPECT_FALSE(finds("QDR191"));
  built_.model.participants.front().external = true;
  EXPECT_TRUE(finds("QDR191"));
}

TEST_F(LongSaga, LeavesCompensationsToThePersonWhenItIsStuck) {
  compensate_send();
  built_.model.events.at("Lost").failure = true;
  expect_only_if_cancelled("QDR122");
}

TEST_F(LongSaga, MayGetStuckInARetriableStep) {
  step("Lose").kind = v1::RETRIABLE;
  built_.model.events.at("Lost").failure = true;
  expect_only_if_cancelled("QDR125");
}

TEST_F(LongSaga, KeepsItsHoldsWhenItIsStuck) {
  step("Send").holds = {"goods"};
  step("Send").outcomes.front().may_be_nothing = true;
  step("Deliver").releases = {"goods"};
  expect_only_if_cancelled("QDR151");
}

TEST_F(LongSaga, LeavesALateSuccessToThePersonWhenItIsStuck) {
  compensate_send();
  timer("Lose", "Bill", days(30));
  step("Deliver").settles.clear();
  expect_only_if_cancelled("QDR163");
}

TEST_F(LongSaga, NeedsNoPivotIfItsFailuresOnlyGetItStuck) {
  step("Send").kind = v1::RETRIABLE;
  built_.model.events.at("Lost").failure = true;
  expect_only_if_cancelled("QDR130");
}

TEST_F(LongSaga, MayWaitForAPersonsCommandWhenItIsStuck) {
  built_.step("Find", {}, {"Found"});
  role("Found", v1::SagaRole::END_DONE);
  step("Find").start = contract::Start::command;
  step("Find").continues = {"Lost"};
  expect_only_if_cancelled("QDR112");
}

TEST_F(LongSaga, HasNoEffectAfterItsEndUnlessATimerOutlastsIt) {
  built_.step("Remind", {}, {"Reminded"});
  built_.model.events.at("Reminded").is_public = true;
  built_.model.streams = {{.name = "EVT", .subjects = {"evt.>"}}};
  step("Bill").triggers.clear();
  step("Bill").start = contract::Start::command;
  built_.model.events.erase("Started");
  role("Billed", v1::SagaRole::START);
  timer("Remind", "Send", days(7));
  step("Remind").kind = v1::RETRIABLE;
  EXPECT_TRUE(finds("QDR112"));
  step("Deliver").settles.emplace_back("Remind");
  EXPECT_FALSE(finds("QDR112"));
}

}  // namespace
}  // namespace quadrille::checker::long_sagas
