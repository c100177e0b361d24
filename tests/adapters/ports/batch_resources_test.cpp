#include "runtime/engine/commit/batch_resources.hpp"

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

  [[nodiscard]] runtime::ResourceUse of(const std::string& prefix) const {
    using enum runtime::ResourceUse::Kind;
    return {std::array{add, add, place, release, settle}.at(kind), prefix + std::to_string(resource),
            prefix + std::to_string(holder), kind == 1 ? -amount : amount};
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
    std::vector<std::int64_t> answers;
    const auto run = [&] {
      answers.clear();
      const auto transaction = store().begin();
      auto& stored = transaction->quantities();
      runtime::BatchResources batch([&](auto names, auto holders) { return stored.read(names, holders, false); }, known,
                                    {"batch-0"});
      try {
        batch.lock_distrusted(stored);
        for (const auto& use : uses) answers.push_back(batch.apply(use.of("batch-")));
        stored.write(batch.settlement());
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
      for (std::size_t i = 0; i < uses.size(); ++i)
        EXPECT_EQ(answers[i], uses[i].of("single-").apply_to(quantities)) << i;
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
