#include "history/rules.hpp"
#include "rematch.steps.hpp"
#include "runtime/runner/step_runner.hpp"

#include <gtest/gtest.h>

#include <random>

namespace quadrille::history {
namespace {

/// Runs of Do, its compensation Undo, and the rivals Accept and Expire, on one aggregate.
struct Rulings : ::testing::Test {
  Rulings() {
    auto& steps = model.participants.emplace_back().steps;
    for (const auto* name : {"Do", "Undo", "Accept", "Expire"}) {
      model.events[name] = {.name = name};
      steps.push_back({.name = name, .outcomes = {{.events = {name}}}, .null_safe = true});
    }
    steps[0].compensated_by = "Undo";
    steps[2].settles = {"Expire"};
    rules = std::make_unique<Rules>(model, model.participants[0]);
  }
  const contract::Step& step(const std::string& name) { return *model.participants[0].find_step(name); }
  Ruling judge(const std::string& name, const Scope& scope) { return rules->judge(step(name), scope, facts); }
  /// Returns the scope of whatever the event causes.
  Scope record(const std::string& name, Scope scope) {
    rules->mark(step(name), scope, facts);
    if (auto fact = rules->fact_of(name, scope.into(""))) facts.push_back(*fact);
    return facts.back().scope;
  }
  static Scope item(const std::string& fan_out, std::uint32_t number, std::uint32_t count = 2) {
    Scope scope;
    scope.enter_item(fan_out, {number, count});
    return scope;
  }

  contract::Model model;
  std::unique_ptr<Rules> rules;
  std::vector<Fact> facts;
};

// The oracle keeps the whole ancestry of each event, where the rules have only marks.
TEST_F(Rulings, AnEventForbidsExactlyTheRunsThatItHasNotLedTo) {
  const std::map<std::string, std::string> opponent{
      {"Accept", "Expire"}, {"Expire", "Accept"}, {"Do", "Undo"}, {"Undo", "Undo"}};
  for (unsigned seed = 1; seed <= 200; ++seed) {
    std::mt19937 random(seed);
    facts.clear();
    std::vector<std::pair<Scope, std::set<std::size_t>>> causes(1);
    std::map<std::string, std::size_t> newest;
    std::size_t open = 0;
    for (int turn = 0; turn < 20; ++turn) {
      const auto [name, other] = *std::next(opponent.begin(), static_cast<int>(random() % 4));
      auto [scope, ancestors] = causes[random() % causes.size()];
      const bool is_late =
          newest.contains(other) && !ancestors.contains(newest[other]) && (name != "Undo" || open == 0);
      const auto ruling = judge(name, scope);
      ASSERT_EQ(ruling.forbids != Rule::none, is_late) << "seed " << seed << ", turn " << turn;
      if (is_late) continue;
      ASSERT_EQ(ruling.to_undo.size(), name == "Undo" ? std::exchange(open, 0) : 0);
      open += name == "Do" ? 1 : 0;
      ancestors.insert(newest[name] = facts.size());
      causes.emplace_back(record(name, scope), ancestors);
    }
  }
}

TEST_F(Rulings, EachItemHasItsOwnDecisionAndCompensation) {
  record("Expire", item("a", 1));
  EXPECT_EQ(judge("Accept", item("a", 1)).forbids, Rule::first_wins);
  EXPECT_EQ(judge("Accept", item("a", 2)).forbids, Rule::none);
  record("Do", item("a", 1));
  EXPECT_TRUE(judge("Undo", item("a", 2)).nothing_to_undo);
  record("Undo", item("a", 2));
  EXPECT_EQ(judge("Do", item("a", 2)).forbids, Rule::not_after_compensation);
  EXPECT_EQ(judge("Undo", item("a", 1)).to_undo, std::vector<const Fact*>{&facts[1]});
}

TEST_F(Rulings, ASecondFanOutUndoesEachItemOfTheFirstOnce) {
  record("Do", item("a", 1));
  record("Do", item("a", 2));
  EXPECT_TRUE(judge("Undo", item("b", 1, 1)).is_unassigned);
  EXPECT_TRUE(judge("Undo", item("b", 1, 3)).is_partial);
  EXPECT_FALSE(judge("Undo", item("b", 1)).is_partial);
  EXPECT_EQ(judge("Undo", item("b", 1)).to_undo, std::vector<const Fact*>{&facts[0]});
  record("Undo", item("b", 1));
  EXPECT_EQ(judge("Undo", item("b", 1)).forbids, Rule::undoes_once);
  EXPECT_EQ(judge("Undo", item("b", 2)).to_undo, std::vector<const Fact*>{&facts[1]});
}

TEST_F(Rulings, AnItemOfASecondFanOutCanOvertakeItsStep) {
  record("Undo", item("b", 1));
  EXPECT_EQ(judge("Do", item("a", 1)).forbids, Rule::not_after_compensation);
}

TEST_F(Rulings, OlderCodeMayRunAgainBesideTheCompensationOfAnEarlierRun) {
  const auto is_rolled_back = [&](const Scope& scope) {
    return rules->contradicts(step("Do"), judge("Do", scope), model.events.at("Do"));
  };
  record("Undo", {});
  EXPECT_TRUE(is_rolled_back({}));
  Scope second_round;
  second_round.set_rounds("loop", 1);
  EXPECT_FALSE(is_rolled_back(second_round));
  facts.clear();
  record("Undo", record("Do", {}));
  EXPECT_FALSE(is_rolled_back({}));
}

TEST(CompensationResult, WithNothingToUndoIsNoEventThatLeavesItOpen) {
  contract::Step step;
  step.open_events = {"Repaid"};
  const auto outcome = runtime::nothing_undone(step, {&rematch::RepayOutcome::default_instance()}, rematch::Lost());
  EXPECT_TRUE(dynamic_cast<rematch::RepayOutcome&>(*outcome).has_postponed());
}

TEST_F(Rulings, ACallerCannotSetMarks) {
  const auto context = record("Expire", {}).into("");
  EXPECT_EQ(judge("Accept", Scope::of(context)).forbids, Rule::none);
  EXPECT_EQ(judge("Accept", Scope::of(Scope().into(context))).forbids, Rule::first_wins);
}

}  // namespace
}  // namespace quadrille::history
