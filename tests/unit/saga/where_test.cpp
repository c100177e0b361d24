#include "operations/admin/trace.hpp"

#include <gmock/gmock.h>

namespace quadrille::admin {
namespace {

TEST(Where, SaysOfATimerThatItsSagaHasEndedOnlyIfItHas) {
  const auto says_ended = [](const std::vector<std::string>& states) {
    Trace trace;
    trace.said.emplace_back().mutable_located()->add_deadline()->set_step("GiveUp");
    for (const auto& state : states) trace.saga.emplace_back().set_state(state);
    const auto text = as_text(trace, {});
    EXPECT_THAT(text, ::testing::HasSubstr("timer step GiveUp is armed"));
    return text.find("saga has ended") != std::string::npos;
  };
  EXPECT_FALSE(says_ended({})) << "no tracker has answered";
  EXPECT_FALSE(says_ended({"STUCK"}));
  EXPECT_FALSE(says_ended({"COMPLETED", "RUNNING"}));
  EXPECT_TRUE(says_ended({"COMPLETED", "CANCELLED"}));
}

}  // namespace

}  // namespace quadrille::admin
