#include "support/deployment/asker.hpp"
#include "support/payment_bench.hpp"

namespace quadrille {
namespace {

using StateQuery = PaymentBench;

TEST_F(StateQuery, AStateThatHasEndedAProcessIsNotComputedAgainAtOnce) {
  const std::vector<std::string> rows{"state\x1f" + std::string("a")};
  const auto leave_attempt = [&](std::chrono::minutes remaining) {
    const KeyLocks::Attempt attempt{.key = rows[0], .owner = "dead", .expires_at = clock_.now() + remaining};
    const auto transaction = store_.begin();
    transaction->key_locks().begin(std::span(&attempt, 1));
    transaction->commit();
  };
  const auto is_refused = [&](const std::string& key) {
    control::v1::Ask ask;
    ask.mutable_history()->mutable_states()->set_key(key);
    const auto answer = asking::Asker(broker_).ask("payment", ask, std::chrono::seconds(20));
    return answer.failure().text().find("has not returned") != std::string::npos;
  };
  leave_attempt(std::chrono::minutes(5));
  start();
  EXPECT_TRUE(is_refused("a"));
  EXPECT_FALSE(is_refused("b"));
  leave_attempt(std::chrono::minutes(-1));
  EXPECT_FALSE(is_refused("a"));
  EXPECT_TRUE(store_.begin()->key_locks().lock(rows).attempts.empty());
}

}  // namespace
}  // namespace quadrille
