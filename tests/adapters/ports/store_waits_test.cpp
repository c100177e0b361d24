// Pending messages that wait for a call or for their first run.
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

TEST_P(StoreContract, FindsTheMessagesThatWaitOnlyForTheirFirstRun) {
  std::vector<WaitingMessage> messages;
  const auto add = [&](const std::string& key, std::uint64_t version, Waiting state, std::uint32_t attempts) {
    const auto id = key + std::to_string(version);
    messages.push_back({.message_id = id,
                        .stream = {"order", key},
                        .version = version,
                        .state = state,
                        .attempts = attempts,
                        .due_at = now,
                        .message = {.headers = {{"ce-id", id}, {"ce-sagaid", "saga-" + key}}}});
  };
  add("limited", 1, Waiting::behind, 0);
  add("limited", 2, Waiting::behind, 0);
  add("failed", 1, Waiting::retry, 1);
  add("failed", 2, Waiting::behind, 0);
  add("limited", 3, Waiting::behind, 0);
  messages.back().message.headers["ce-sagaid"] = "saga-behind";
  add("postponed", 1, Waiting::retry, 1);
  messages.back().reason = "step Charge waits: " + std::string(catching_up_reason);
  add("early", 2, Waiting::gap, 0);
  for (const std::uint64_t version : {1, 2}) {
    add("items", version, Waiting::behind, 0);
    messages.back().left_type = "new.v1.Type";
    messages.back().item = "fan-out " + std::to_string(version) + " seat";
  }
  commit([&](Transaction& transaction) { transaction.pending().put_waiting("payment", messages); });
  const auto untried = [&](const std::vector<std::string>& sagas, const std::vector<std::string>& keys) {
    std::set<std::string> ids;
    for (const auto& message :
         look([&](Transaction& transaction) { return transaction.pending().untried("payment", sagas, keys, {}); }))
      ids.insert(message.message_id);
    return ids;
  };
  using Ids = std::set<std::string>;
  EXPECT_EQ(untried({"saga-limited", "saga-failed", "saga-early", "saga-items"}, {}),
            (Ids{"early2", "items1", "limited1"}));
  EXPECT_EQ(untried({"saga-postponed"}, {}), Ids{"postponed1"});
  EXPECT_EQ(untried({"saga-behind"}, {}), Ids{"limited3"});
  EXPECT_EQ(untried({}, {"limited", "failed", "early", "items"}), (Ids{"early2", "items1", "limited1", "limited3"}));
  EXPECT_TRUE(untried({"saga-"}, {"other"}).empty());
}

}  // namespace
}  // namespace quadrille
