#include "operations/admin/survey.hpp"

#include <gmock/gmock.h>

namespace quadrille::admin {
namespace {

TEST(StatusTable, NamesABacklogThatTheBrokerNoLongerHolds) {
  Health health{.participant = "payment", .has_database = true};
  const auto add = [&](control::v1::WaitingState state, std::uint64_t messages) {
    auto& count = *health.database.add_waiting();
    count.set_state(state);
    count.set_messages(messages);
  };
  add(control::v1::RETRY, 3);
  EXPECT_THAT(as_table({health}, {}, {}), ::testing::Not(::testing::HasSubstr("step limit")));
  add(control::v1::BEHIND, 48);
  add(control::v1::BEHIND, 2);
  EXPECT_THAT(as_table({health}, {}, {}), ::testing::HasSubstr("payment has 50 message(s) waiting for a step limit"));
}

}  // namespace
}  // namespace quadrille::admin
