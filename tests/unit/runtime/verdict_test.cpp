#include "runtime/inbox/verdict.hpp"

#include "runtime/ordering/stream_order.hpp"

#include <gtest/gtest.h>

namespace quadrille::runtime {
namespace {

TEST(Verdict, FollowsFromTheFacts) {
  struct Case {
    const char* name;
    MessageFacts facts;
    Verdict verdict;
  };
  constexpr auto applied = Position::applied;
  constexpr auto ahead = Position::ahead;
  const std::vector<Case> cases{
      {"the usual message", {}, Verdict::next},
      {"a redelivery", {.is_in_inbox = true, .position = applied}, Verdict::duplicate},
      {"a redelivery of a pending message", {.is_in_inbox = true, .has_older_pending = true}, Verdict::duplicate},
      {"a redelivery of a parked message", {.is_in_inbox = true, .is_readable = false}, Verdict::duplicate},
      {"no event, and so no version", {.is_readable = false, .position = applied}, Verdict::unreadable},
      {"an old version under a new id", {.position = applied}, Verdict::stale},
      {"an old version beside pending ones", {.position = applied, .has_older_pending = true}, Verdict::stale},
      {"an old version for a newer program", {.position = applied, .needs_newer_version = true}, Verdict::stale},
      {"after a pending item", {.has_older_pending = true}, Verdict::behind},
      {"after a message that is retried", {.position = ahead, .has_older_pending = true}, Verdict::behind},
      {"not the first after a gap",
       {.position = ahead, .has_older_pending = true, .is_gap_accepted = true},
       Verdict::behind},
      {"of the same saga as a message aside", {.has_related_pending = true}, Verdict::behind},
      {"for a newer program, and behind", {.has_related_pending = true, .needs_newer_version = true}, Verdict::behind},
      {"after a missing version", {.position = ahead}, Verdict::early},
      {"after a missing version and a message aside", {.position = ahead, .has_related_pending = true}, Verdict::early},
      {"for a newer program, and early", {.position = ahead, .needs_newer_version = true}, Verdict::early},
      {"the first after an accepted gap", {.position = ahead, .is_gap_accepted = true}, Verdict::next},
      {"the same beside a message aside",
       {.position = ahead, .has_related_pending = true, .is_gap_accepted = true},
       Verdict::next},
      {"for a newer program", {.needs_newer_version = true}, Verdict::for_newer_version},
      {"the same after an accepted gap",
       {.position = ahead, .is_gap_accepted = true, .needs_newer_version = true},
       Verdict::for_newer_version},
  };
  for (const auto& [name, facts, verdict] : cases) EXPECT_EQ(judge(facts), verdict) << name;
}

TEST(VersionFence, PlacesAVersionAfterWhatIsAppliedOrAssumed) {
  const StreamName order{"order", "1"};
  VersionFence fence({{order, 2}});
  EXPECT_EQ(fence.position_of(order, 2), Position::applied);
  EXPECT_EQ(fence.position_of(order, 3), Position::next);
  EXPECT_EQ(fence.position_of(order, 4), Position::ahead);
  EXPECT_EQ(fence.position_of({"order", "2"}, 1), Position::next);
  fence.assume_applied(order, 3);
  EXPECT_EQ(fence.position_of(order, 4), Position::next);
  EXPECT_EQ(fence.applied(order), 2U);
  fence.drop_assumptions();
  EXPECT_EQ(fence.position_of(order, 4), Position::ahead);
}

TEST(Items, OvertakeOnlyOtherItemsOfTheirFanOutWithAnotherKey) {
  const auto overtakes = [](const FanOutItem& item, const char* key) {
    StreamOrder order;
    order.note_passed_item({"order", "1"}, 1, {PendingKind::item, "saga", "a", {"seats", 1}});
    return order.may_pass_item({"order", "1"}, 2, {PendingKind::item, "saga", key, item});
  };
  EXPECT_TRUE(overtakes({"seats", 2}, "b"));
  EXPECT_FALSE(overtakes({"seats", 2}, "a"));
  EXPECT_FALSE(overtakes({"seats", 1}, "b"));
  EXPECT_FALSE(overtakes({"meals", 2}, "b"));
}

TEST(Items, DoNotOvertakeAMessageThatHasKeptItsPlace) {
  StreamOrder order;
  order.hold_back({"order", "1"}, 1);
  EXPECT_FALSE(order.may_pass_item({"order", "1"}, 2, {PendingKind::item, "saga", "a", {"seats", 1}}));
}

TEST(StreamOrder, AMessageAsideHoldsUpOnlyItsSagaAndItsAggregate) {
  const StreamName customer{"customer", "1"};
  StreamOrder order;
  order.note_passed_aside(customer, {PendingKind::aside, "saga", "a"});
  EXPECT_FALSE(order.has_older_pending(customer, 2));
  EXPECT_FALSE(order.has_related_pending(customer, {"other saga", {"b"}}));
  EXPECT_TRUE(order.has_related_pending(customer, {"saga", {"b"}}));
  EXPECT_TRUE(order.has_related_pending(customer, {"other saga", {"b", "a"}}));
}

TEST(StreamOrder, AMessageThatWaitsOnlyForItemsIsNoFollower) {
  const StreamName customer{"customer", "1"};
  StreamOrder order;
  order.note_passed_aside(customer, {PendingKind::aside, "saga", "a"});
  order.note_passed_item(customer, 2, {PendingKind::item, "other saga", "b", {"seats", 1}});
  EXPECT_TRUE(order.has_related_pending(customer, {"third saga", {"c"}}));
  EXPECT_FALSE(order.follows_message_aside(customer, {"third saga", {"c"}}));
  EXPECT_TRUE(order.follows_message_aside(customer, {"saga", {"c"}}));
  order.note_passed_item(customer, 3, {PendingKind::event});
  EXPECT_TRUE(order.follows_message_aside(customer, {"third saga", {"c"}})) << "an event for a newer version";
}

}  // namespace
}  // namespace quadrille::runtime
