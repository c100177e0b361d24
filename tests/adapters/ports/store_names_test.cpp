// Names that others choose: keys, ids, requests. A store keeps each as it is.
#include "store_contract.hpp"

namespace quadrille {
namespace {

const std::string hostile = "'; DROP TABLE quadrille.events; --\"\\{},NULL $1 %_*.> <b>&\u202e€";

TEST_P(StoreContract, KeepsHostileNamesOfStreamsSagasAndMessages) {
  auto recorded = event({"thing", hostile}, 1);
  recorded.saga_id = recorded.causation_id = hostile;
  append({recorded});
  const auto found = history(recorded.stream);
  ASSERT_EQ(found.size(), 1U);
  EXPECT_EQ(found[0].saga_id, hostile);
  const std::vector<Inbox::Key> keys{{hostile, now}};
  WaitingMessage waiting;
  waiting.message_id = waiting.reason = waiting.step = hostile;
  waiting.stream = recorded.stream;
  waiting.version = 2;
  waiting.message = {"evt.1.test.thing.Happened", {{"ce-id", hostile}}, ""};
  commit([&](Transaction& transaction) {
    EXPECT_EQ(transaction.inbox().claim("payment", keys), std::vector{true});
    transaction.versions().set_applied("payment", {{recorded.stream, 1}});
    transaction.pending().put_waiting("payment", std::span(&waiting, 1));
  });
  commit([&](Transaction& transaction) {
    EXPECT_EQ(transaction.inbox().claim("payment", keys), std::vector{false});
    EXPECT_EQ(transaction.versions().applied("payment", std::span(&recorded.stream, 1)).at(recorded.stream), 1U);
    const auto waits = transaction.pending().find_waiting("payment", hostile);
    ASSERT_TRUE(waits);
    EXPECT_EQ(waits->reason, hostile);
    EXPECT_EQ(waits->message.headers.at("ce-id"), hostile);
    EXPECT_EQ(transaction.pending().look("payment", {.reason = hostile}, 10).size(), 1U);
    EXPECT_TRUE(transaction.pending().look("payment", {.reason = "'%NULL"}, 10).empty()) << "a text, no pattern";
  });
}

TEST_P(StoreContract, KeepsHostileNamesOfWhatIsHeldArmedAndAsked) {
  const Deadline deadline{new_uuid(), hostile, hostile, hostile, hostile, 1, "", now};
  commit([&](Transaction& transaction) {
    transaction.deadlines().arm(std::span(&deadline, 1));
    EXPECT_TRUE(transaction.quantities().add(hostile, 5));
    EXPECT_TRUE(transaction.quantities().hold(hostile, hostile, 5, now));
    transaction.idempotency().put({{{"Place", hostile}, {hostile, 201, hostile}}}, std::chrono::hours(1));
    EXPECT_EQ(transaction.leases().acquire(std::span(&hostile, 1), hostile, std::chrono::seconds(10)).size(), 1U);
  });
  commit([&](Transaction& transaction) {
    const auto due = transaction.deadlines().take_due(now, 10);
    ASSERT_EQ(due.size(), 1U);
    EXPECT_EQ(due[0].key, hostile);
    EXPECT_EQ(transaction.deadlines().armed(hostile, 10).size(), 1U);
    EXPECT_EQ(transaction.quantities().release(hostile, hostile), 5);
    const IdempotencyKeys::Name name{"Place", hostile};
    EXPECT_EQ(transaction.idempotency().find(std::span(&name, 1)).at(name).response, hostile);
    EXPECT_TRUE(transaction.leases().acquire(std::span(&hostile, 1), "another", std::chrono::seconds(10)).empty());
  });
}

}  // namespace
}  // namespace quadrille
