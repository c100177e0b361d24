#include "app/recovery/missed_range.hpp"

#include <gtest/gtest.h>

namespace quadrille::recovery {
namespace {

TEST(MissedRange, IsMadeGoodOnlyOnceTheCopiesBehindTheBacklogAreRead) {
  MissedRange missed(10, 21);
  missed.follow(50, 21);
  EXPECT_EQ(missed.made_good(), std::nullopt);
  missed.note_copies(900);
  missed.follow(899, 21);
  EXPECT_EQ(missed.made_good(), std::nullopt);
  missed.note_copies(950);
  missed.follow(920, 21);
  EXPECT_EQ(missed.made_good(), 920U);
}

TEST(MissedRange, DoesNotGrowWithMessagesThatExpireAfterTheyWereRead) {
  MissedRange missed(10, 21);
  missed.follow(50, 21);
  missed.follow(60, 51);
  EXPECT_EQ(missed.until(), 20U);
}

TEST(MissedRange, IsAskedForAgainFromItsStartIfItsCopiesExpireUnread) {
  MissedRange missed(10, 21);
  missed.note_copies(30);
  missed.follow(30, 31);
  EXPECT_EQ(missed.made_good(), std::nullopt);
  EXPECT_EQ(missed.after(), 10U);
  EXPECT_EQ(missed.until(), 30U);
}

}  // namespace
}  // namespace quadrille::recovery
