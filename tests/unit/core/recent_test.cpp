#include "core/recent.hpp"

#include <gtest/gtest.h>

#include <memory>

namespace quadrille {
namespace {

TEST(Recent, RemembersAtLeastTheLastAndAtMostTwiceAsMany) {
  Recent<int, int> recent(10);
  for (int i = 0; i < 1'000; ++i) {
    recent.put(i, i * 2);
    for (int last = std::max(0, i - 9); last <= i; ++last) {
      ASSERT_NE(recent.find(last), nullptr) << last << " after " << i;
      ASSERT_EQ(*recent.find(last), last * 2);
    }
    ASSERT_EQ(recent.find(i - 20), nullptr) << i;
  }
}

TEST(Recent, HasOneValueAKeyTheNewest) {
  Recent<int, int> recent(2);
  recent.put(1, 1);
  recent.put(2, 2);  // both are the older half now
  recent.put(1, 3);
  EXPECT_EQ(*recent.find(1), 3);
  EXPECT_EQ(recent.take(1), 3);
  EXPECT_EQ(recent.take(1), std::nullopt) << "taken, it is forgotten everywhere";
}

TEST(Recent, HoldsWhatCannotBeCopied) {
  Recent<int, std::unique_ptr<int>> recent(1);
  recent.put(1, std::make_unique<int>(7));
  EXPECT_EQ(**recent.take(1), 7);
}

TEST(Recent, ForgetsLargeValuesSooner) {
  Recent<int, int> recent(1000, 100);
  recent.put(0, 0, 10);
  for (int i = 0; i < 50; ++i) recent.put(1, i, 60);
  EXPECT_NE(recent.find(0), nullptr) << "a value that is replaced counts once";
  for (int key = 2; key < 6; ++key) recent.put(key, key, 60);
  EXPECT_EQ(recent.find(0), nullptr);
  EXPECT_NE(recent.find(5), nullptr);
}

}  // namespace
}  // namespace quadrille
