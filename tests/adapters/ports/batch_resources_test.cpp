#include "runtime/engine/batch_resources.hpp"

#include "store_contract.hpp"

#include <random>

namespace quadrille {
namespace {

/// One use of a counted resource. The prefix selects one of two copies of the resources and their holders.
struct ResourceUse {
  explicit ResourceUse(std::mt19937& random)
      : kind(random() % 5),
        resource(random() % 3),
        holder(random() % 3),
        amount(static_cast<std::int64_t>(1 + random() % 6)) {}

  std::int64_t on(Quantities& quantities, const std::string& prefix) const {
    const auto name = prefix + std::to_string(resource);
    const auto saga = prefix + std::to_string(holder);
    if (kind < 2) return quantities.add(name, kind == 0 ? amount : -amount) ? 1 : 0;
    if (kind > 2) return kind == 3 ? quantities.release(name, saga) : quantities.settle(name, saga);
    const auto [placed, existing] = quantities.place(name, saga, amount, {});
    return placed ? -1 : existing;
  }

  std::uint64_t kind;
  std::uint64_t resource;
  std::uint64_t holder;
  std::int64_t amount;
};

std::string describe_resources(Quantities& quantities, const std::string& prefix) {
  std::string text;
  for (const auto* number : {"0", "1", "2"}) {
    const auto name = prefix + number;
    const auto found = quantities.find(name);
    text += found ? std::to_string(found->total) + "/" + std::to_string(found->held) + " " : "none ";
    std::map<std::string, std::int64_t> holds;
    for (const auto& hold : quantities.read({}, std::span(&name, 1), false).holds) holds[hold.resource] = hold.amount;
    for (const auto& [resource, amount] : holds)
      text += resource.substr(prefix.size()) + "=" + std::to_string(amount) + " ";
  }
  return text;
}

// The oracle is the store's own guarded statements, applied one by one at the time of the batch's commit.
TEST_P(StoreContract, BatchOfResourceChangesCommitsOnlyWithTheAnswersOfSingleOnes) {
  std::mt19937 random(41);
  std::array<runtime::KnownBalances, 2> instances;
  int stale = 0;
  for (int round = 0; round < 100; ++round) {
    SCOPED_TRACE(round);
    auto& known = instances.at(random() % 2);
    std::vector<ResourceUse> uses;
    for (auto count = 1 + random() % 8; count > 0; --count) uses.emplace_back(random);
    const auto flush_before = random() % 30;
    std::vector<std::int64_t> answers;
    const auto run = [&] {
      answers.clear();
      const auto transaction = store().begin();
      runtime::BatchResources batch(transaction->quantities(), known, {"batch-0"});
      try {
        for (const auto& use : uses) {
          if (answers.size() == flush_before) batch.flush();
          answers.push_back(use.on(batch, "batch-"));
        }
        batch.flush();
        transaction->commit();
        batch.committed();
        return true;
      } catch (const StaleBalance&) {
        batch.was_stale();
        ++stale;
        return false;
      }
    };
    ASSERT_TRUE(run() || run() || run());
    commit([&](Transaction& transaction) {
      auto& quantities = transaction.quantities();
      for (std::size_t i = 0; i < uses.size(); ++i) EXPECT_EQ(answers[i], uses[i].on(quantities, "single-")) << i;
      EXPECT_EQ(describe_resources(quantities, "batch-"), describe_resources(quantities, "single-"));
    });
    ASSERT_FALSE(HasFailure());
  }
  EXPECT_GT(stale, 0);
}

TEST_P(StoreContract, RefusesASettlementWhoseHoldHasChanged) {
  commit([](Transaction& transaction) {
    EXPECT_TRUE(transaction.quantities().add("stock", 10));
    EXPECT_TRUE(transaction.quantities().hold("stock", "saga", 3, {}));
  });
  for (const std::int64_t before : {0, 2}) {
    const auto write = [&](Transaction& transaction) {
      transaction.quantities().write(
          {{{"stock", {.writes = true, .held = 1 - before}}}, {{{"stock", "saga"}, {before, 1}}}});
    };
    EXPECT_THROW(commit(write), StaleBalance);
  }
  EXPECT_EQ(store().begin()->quantities().find("stock").value_or(Quantities::Quantity{}).held, 3);
}

}  // namespace
}  // namespace quadrille
