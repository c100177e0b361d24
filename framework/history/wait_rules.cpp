#include "history/wait_rules.hpp"

#include "history/race_rules.hpp"

#include <algorithm>

namespace quadrille::history {
namespace {

using contract::Step;

/// The step that begins a wait, and the one that brings its result.
class WaitSteps {
 public:
  WaitSteps(const RulePlan& plans, const Step& finisher)
      : plans_(plans), finisher_(finisher), opener_(*plans.participant().find_step(finisher.finishes)) {}

  /// Which run of the opener has begun the wait that the scope belongs to, from 1.
  [[nodiscard]] std::uint32_t wait_of(const Scope& scope) const { return scope.mark(plans_.of(opener_).mark); }
  [[nodiscard]] bool is_pending(const Fact& fact) const { return fact.type->name == opener_.pending; }
  [[nodiscard]] bool is_by_opener(const Fact& fact) const { return plans_.is_by(fact, opener_); }
  [[nodiscard]] bool is_result(const Fact& fact) const {
    return plans_.is_by(fact, finisher_) || (is_by_opener(fact) && !is_pending(fact));
  }
  [[nodiscard]] bool begins_later_wait(const Fact& fact, const Scope& scope) const {
    return fact.step == &opener_ && fact.mark > wait_of(scope);
  }
  /// A failure that leaves the wait open is not final: the customer can still pay with another card.
  [[nodiscard]] bool is_final(const Fact& result) const {
    return !finisher_.leaves_open(*result.type) || plans_.of(finisher_).decisions.contains(result.type);
  }
  [[nodiscard]] bool ends_wait(const Fact& later, const Fact& pending) const {
    if (plans_.is_by(later, finisher_))
      return wait_of(later.scope) == wait_of(pending.scope) && (!later.type->failure || is_final(later));
    if (!pending.scope.is_within(later.scope)) return false;
    return is_undoing(later) || plans_.of(finisher_).decisions.contains(later.type);
  }

 private:
  [[nodiscard]] bool is_undoing(const Fact& fact) const {
    const auto* compensation = plans_.of(finisher_).compensation;
    if (compensation == nullptr) return false;
    return plans_.is_by(fact, *compensation) && !compensation->leaves_open(*fact.type);
  }

  const RulePlan& plans_;
  const Step& finisher_;
  const Step& opener_;
};

/// Whether the run takes the place of the result that `finisher` would bring.
bool preempts(const JudgedRun& run, const Step& finisher) {
  if (finisher.finishes.empty()) return false;
  const bool belongs_to_the_wait = finisher.finishes == run.step.name || &finisher == &run.step;
  if (belongs_to_the_wait) return false;
  return run.plans.of(finisher).compensation == &run.step || run.step.is_rival_of(finisher);
}

}  // namespace

Ruling judge_finish(const JudgedRun& run) {
  const WaitSteps wait(run.plans, run.step);
  auto ruling = judge_race(run);
  std::vector<const Fact*> successes;
  bool has_failed = false;
  bool is_first_try = true;
  for (const auto& fact : run.facts) {
    if (run.is_of_another_item(fact)) continue;
    const bool is_of_this_wait = wait.wait_of(fact.scope) == wait.wait_of(run.scope);
    const bool is_its_result = is_of_this_wait && wait.is_result(fact);
    if (is_its_result && !fact.type->failure) {
      successes.push_back(&fact);
      if (fact.type->name == run.step.late) continue;  // another payment may be late too
      return {.forbids = Rule::first_wins, .because = &fact, .wait = WaitState::succeeded, .successes = successes};
    }
    has_failed |= is_its_result;
    if (is_of_this_wait && fact.type->failure && run.plan().emits.contains(fact.type)) is_first_try = false;
    const bool has_failed_for_good = is_its_result && wait.is_final(fact);
    if (has_failed_for_good || wait.begins_later_wait(fact, run.scope))
      ruling = {.forbids = Rule::first_wins, .because = &fact};
  }
  const bool has_ended = ruling.forbids != Rule::none;
  // The saga has gone on without the result, but money that arrives now still has to be returned.
  if (has_ended && !run.step.late.empty()) ruling = {.is_late = true};
  if (!is_first_try) ruling.wait = WaitState::open_after_failure;
  if (has_ended) ruling.wait = WaitState::ended;
  ruling.has_failed = has_failed;
  ruling.successes = std::move(successes);
  return ruling;
}

std::vector<const Fact*> waits_to_withdraw(const JudgedRun& run) {
  std::vector<const Fact*> open;
  for (const auto& finisher : run.plans.participant().steps) {
    if (!preempts(run, finisher)) continue;
    const WaitSteps wait(run.plans, finisher);
    for (std::size_t i = 0; i < run.facts.size(); ++i) {
      const auto& fact = run.facts[i];
      if (!wait.is_pending(fact) || !fact.scope.is_within(run.scope)) continue;
      const auto ends_it = [&](const Fact& later) { return wait.ends_wait(later, fact); };
      if (std::ranges::none_of(run.facts.subspan(i + 1), ends_it)) open.push_back(&fact);
    }
  }
  return open;
}

}  // namespace quadrille::history
