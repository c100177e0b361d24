#include "system/engine/ticket_system.hpp"

#include <future>

namespace quadrille {
namespace {

class QueuedCommands : public TicketSystem {
 protected:
  void start_two_desks() {
    start();
    system_->start("desk", 1);
    system_->await_ready("desk", 1);
  }
};

TEST_F(QueuedCommands, OnOneKeyAllSucceedAcrossInstances) {
  start_two_desks();
  std::vector<std::jthread> clients;
  for (int i = 0; i < 30; ++i)
    clients.emplace_back([this, i] {
      for (int n = 0; n < 2; ++n) EXPECT_EQ(post("Order", "busy Order:pause", new_uuid(), i % 2).status, 201);
    });
  clients.clear();
  EXPECT_EQ(count("events", "desk"), 60);
  EXPECT_TRUE(charged(60));
}

TEST_F(QueuedCommands, KeyInUseGets409ForTheSameBodyAnd422ForAnother) {
  start_two_desks();
  const std::string ticket = "Order:call Order:wait";
  auto first = std::async(std::launch::async, [&] { return post("Order", ticket, "k"); });
  EXPECT_TRUE(called(1));
  for (const int instance : {0, 1}) {
    EXPECT_EQ(post("Order", ticket, "k", instance).status, 409);
    EXPECT_EQ(post("Order", "other", "k", instance).status, 422);
  }
  release();
  EXPECT_EQ(first.get().status, 201);
  EXPECT_EQ(post("Order", ticket, "k", 1).status, 201);
  EXPECT_EQ(calls().size(), 1U);
}

TEST_F(QueuedCommands, OverloadGets503WithRetryAfter) {
  start();
  std::vector<std::jthread> clients;
  for (int i = 0; i < 96; ++i)
    clients.emplace_back([this, i] { send("Order", std::to_string(i) + " Order:call Order:wait"); });
  EXPECT_TRUE(called(96));
  const auto refused = post("Order", "one more");
  EXPECT_EQ(refused.status, 503);
  EXPECT_EQ(refused.retry_after, "1");
  release();
  clients.clear();
  EXPECT_EQ(count("events", "desk"), 96);
}

}  // namespace
}  // namespace quadrille
