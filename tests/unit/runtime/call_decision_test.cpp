#include "runtime/calls/call_decision.hpp"

#include <gtest/gtest.h>

#include <deque>
#include <random>

namespace quadrille::runtime {
namespace {

class CallDecisions : public ::testing::Test {
 protected:
  using Action = CallDecision::Action;
  using Reason = CallDecision::Reason;
  using State = CallStatus::State;
  using Source = CallStatus::Source;

  CallRecord& add(const std::string& request, State state, Source source = Source::function, bool is_reached = false) {
    auto& call = records.emplace_back();
    call.request = request;
    call.position = static_cast<std::uint32_t>(records.size());
    call.status = {state, source};
    call.first_sent_at = sent;
    if (call.has_answer()) call.answer = "ok";
    journal.push_back({&call, is_reached});
    return call;
  }
  [[nodiscard]] CallDecision decide(const std::string& request, std::chrono::hours later = {}) const {
    return decide_call(journal, {.request = request, .now = sent + later, .resend_within = std::chrono::hours(5)});
  }

  const TimePoint sent = TimePoint{} + std::chrono::days(1);
  std::deque<CallRecord> records;
  std::vector<KnownCall> journal;
};

TEST_F(CallDecisions, AnAnswerIsReplayedOnceInARun) {
  add("charge", State::answered);
  EXPECT_EQ(decide("charge").action, Action::replay_answer);
  journal[0].is_reached = true;
  EXPECT_EQ(decide("charge").action, Action::begin);
}

TEST_F(CallDecisions, AnUnknownCallIsSentUntilItsWindowEnds) {
  auto& call = add("charge", State::unknown);
  EXPECT_EQ(decide("charge", std::chrono::hours(4)).action, Action::send);
  EXPECT_EQ(decide("charge", std::chrono::hours(5)).reason, Reason::window_ended);
  call.first_sent_at = {};
  EXPECT_EQ(decide("charge", std::chrono::hours(5)).action, Action::send);
}

TEST_F(CallDecisions, ACaughtErrorIsReplayedWhileALaterCallStands) {
  add("first card", State::voided).thrown = CallRecord::Thrown::park;
  EXPECT_EQ(decide("first card").action, Action::send);
  add("second card", State::unknown);
  EXPECT_EQ(decide("first card").action, Action::replay_error);
}

TEST_F(CallDecisions, OnlyADismissedCallIsMadeAgainBeforeOneThatStands) {
  auto& first = add("hold", State::voided);
  add("charge", State::answered);
  EXPECT_EQ(decide("hold").reason, Reason::passed_over);
  first.first_sent_at = {};
  EXPECT_EQ(decide("hold").action, Action::send) << "an operator has asked for that";
  first.status.source = Source::operator_;
  EXPECT_EQ(decide("hold").action, Action::begin);
  EXPECT_EQ(decide("other").reason, Reason::passed_over);
}

TEST_F(CallDecisions, AnUnknownCallIsNotRepeatedAfterAnotherOne) {
  add("charge", State::unknown, Source::function, true);
  add("refund", State::answered, Source::function, true);
  EXPECT_EQ(decide("charge").reason, Reason::may_be_reversed);
}

TEST_F(CallDecisions, TheAnswerOfACompensatedCallIsNotReplayed) {
  add("charge", State::answered).handed_over = true;
  EXPECT_EQ(decide("charge").reason, Reason::compensated);
}

TEST_F(CallDecisions, NothingNewIsSentPastAStandingCall) {
  std::mt19937 random(1);
  int parked = 0;
  for (int round = 0; round < 2000; ++round) {
    records.clear();
    journal.clear();
    bool has_standing = false;
    for (auto count = random() % 4; count > 0; --count) {
      const auto state = static_cast<State>(random() % 3);
      const bool is_settled = state != State::unknown && random() % 3 == 0;
      const bool is_reached = random() % 2 == 0;
      add("old " + std::to_string(count), state, is_settled ? Source::operator_ : Source::function, is_reached);
      has_standing |= state != State::voided && !is_settled && !is_reached;
    }
    ASSERT_EQ(decide("new").action, has_standing ? Action::park : Action::begin) << "round " << round;
    parked += has_standing ? 1 : 0;
  }
  EXPECT_GT(parked, 100);
}

}  // namespace
}  // namespace quadrille::runtime
