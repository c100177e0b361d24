// The facts of an aggregate are the same, whether it has them in memory or has to read them again.
#include "runtime/steps/saga_facts.hpp"

#include "unit/runtime/engine_bench.hpp"

namespace quadrille::scripted {
namespace {

class FactsOfSagas : public EngineBench {
 protected:
  Event event(const std::string& type, const std::string& saga, const std::string& key = "a") {
    auto result = opened(saga, ++versions_[key], key);
    result.type = "kiosk." + type;
    result.causation_id = "before " + result.id;
    return result;
  }
  Event stored(const Event& one) {
    commit([&](Transaction& transaction) { transaction.events().append({one}); });
    return one;
  }
  void fold(const Event& one) { facts_.add(*part_, one, *part_->parse(one.type, one.payload)); }
  Texts facts_of(const std::string& saga) {
    const auto transaction = memory_.begin();
    runtime::OpenTransaction database(*transaction);
    Texts texts;
    for (const auto& fact : facts_.of_saga(*part_, database, "a", "saga-" + saga))
      texts.push_back(fact.type->short_name + " " + std::to_string(fact.version) + " " + fact.cause_id);
    return texts;
  }

  std::map<std::string, std::uint64_t> versions_;
  runtime::SagaFacts facts_;
};

TEST_F(FactsOfSagas, ThatASnapshotHasSkippedAreReadOnceAndComeFirst) {
  fold(stored(event("Charged", "x")));
  stored(event("Declined", "y"));
  stored(event("Shipped", "x", "b"));
  stored(event("SoldOut", "x"));
  facts_.skip_to(3);
  fold(stored(event("Refunded", "x")));
  for (int i = 0; i < 2; ++i)
    EXPECT_EQ(facts_of("x"), (Texts{"Charged 1 before a@1", "SoldOut 3 before a@3", "Refunded 4 before a@4"}));
  const auto transaction = memory_.begin();
  runtime::OpenTransaction database(*transaction);
  std::set<std::string> types;
  for (const auto* type : facts_.types(*part_, database, "a")) types.insert(type->short_name);
  EXPECT_THAT(types, ::testing::ElementsAre("Charged", "Declined", "Refunded", "SoldOut"));
}

TEST_F(FactsOfSagas, AreDroppedBeyond500SagasAndReadAgain) {
  fold(stored(event("Charged", "x")));
  for (int i = 1; i < 500; ++i) fold(event("Charged", std::to_string(i)));
  const auto full = facts_.aggregate_bytes();
  facts_.trim(500);
  EXPECT_EQ(facts_.aggregate_bytes(), full);
  fold(event("Charged", "500"));
  facts_.trim(501);
  EXPECT_LT(facts_.aggregate_bytes(), full / 500);
  fold(event("Refunded", "x"));
  EXPECT_EQ(facts_of("x"), (Texts{"Charged 1 before a@1", "Refunded 502 before a@502"}));
}

TEST_F(FactsOfSagas, NameAnEventThatNoStepEmitsAnyMore) {
  fold(stored(event("Charged", "x")));
  fold(stored(event("OpenSale", "y")));
  stored(event("OpenSale", "x", "b"));
  for (const bool has_snapshot : {false, true}) {
    if (has_snapshot) facts_.skip_to(2);
    EXPECT_EQ(facts_of("x").size(), 1U);
    EXPECT_EQ(facts_of("y"), Texts());
    EXPECT_EQ(facts_.retired_event("saga-x"), "");
    EXPECT_EQ(facts_.retired_event("saga-y"), "kiosk.OpenSale");
  }
}

}  // namespace
}  // namespace quadrille::scripted
