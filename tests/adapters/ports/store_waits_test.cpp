// Pending messages that have left their stream's line to wait for a call.
#include "ports/wait_name.hpp"
#include "store_contract.hpp"

namespace quadrille {
namespace {

TEST_P(StoreContract, OffersAMessageAfterAWaitUnlessItSharesItsSagaOrAggregate) {
  const std::vector<std::string> types{"some.v1.Type"};
  std::vector<WaitingMessage> messages;
  const auto add = [&](const std::string& id, const std::string& item) {
    messages.push_back({.message_id = id,
                        .stream = stream_a,
                        .version = messages.size() + 1,
                        .state = Waiting::behind,
                        .due_at = now,
                        .left_type = item.empty() ? "" : types.front(),
                        .item = item});
  };
  add("a", wait_name::of(wait_name::waits, "saga 1", "key 1"));
  add("b", wait_name::of(wait_name::waits, "saga 2", "key 2"));
  add("c", wait_name::of(wait_name::follows, "saga 2", "key 3"));
  add("d", wait_name::of(wait_name::follows, "saga 3", "key 1"));
  add("e", wait_name::of(wait_name::follows, "saga 4", wait_name::any_key));
  add("f", wait_name::of(wait_name::follows, "saga 5", "key 5"));
  add("g", "");
  commit([&](Transaction& transaction) { transaction.pending().put_waiting("till", messages); });
  EXPECT_EQ(look([&](Transaction& transaction) { return transaction.pending().find_waiting("till", "c")->item; }),
            messages[2].item);
  EXPECT_TRUE(look([&](Transaction& transaction) {
                return transaction.pending().passed_items("till", stream_a);
              }).contains(messages[2].item));
  const auto due_without = [&](const std::vector<std::string>& ids) {
    commit([&](Transaction& transaction) { transaction.pending().remove_waiting("till", ids); });
    return look([&](Transaction& transaction) {
      std::string due;
      for (const auto& message : transaction.pending().take_due("till", now, 10, types)) due += message.message_id;
      std::ranges::sort(due);
      return due;
    });
  };
  EXPECT_EQ(due_without({}), "abg");
  EXPECT_EQ(due_without({"b"}), "acg");
  EXPECT_EQ(due_without({"a", "c"}), "dg");
  EXPECT_EQ(due_without({"d"}), "eg");
  EXPECT_EQ(due_without({"e"}), "fg");
}

}  // namespace
}  // namespace quadrille
