// The part of Rules that concerns steps whose result comes later. The mark of the step that has returned the pending
// event tells its runs apart, and whatever follows from that event carries the same mark.
#include "history/rules.hpp"

#include <algorithm>

namespace quadrille::history {

Ruling Rules::judge_finish(const contract::Step& step, const Scope& scope, std::span<const Fact> facts) const {
  const auto& first = *participant_.find_step(step.finishes);
  const auto& id = plans_.at(&first).mark;
  auto ruling = judge_race(step, scope, facts);
  const Fact* immediate = nullptr;
  for (const auto& fact : facts) {
    if (scope.excludes(fact.scope)) continue;
    const bool is_result = is_by(fact, step) || (is_by(fact, first) && fact.type->name != first.pending);
    const bool is_own_result = is_result && fact.scope.mark(id) == scope.mark(id);
    if (is_own_result && is_by(fact, first)) immediate = &fact;
    if (is_own_result && !fact.type->failure)
      return {.forbids = Rule::first_wins, .because = &fact, .immediate = immediate};
    ruling.has_failed |=
        fact.type->failure && plans_.at(&step).emits.contains(fact.type) && fact.scope.mark(id) == scope.mark(id);
    const bool has_started_again = fact.step == &first && fact.mark > scope.mark(id);
    const bool is_final = !step.leaves_open(*fact.type) || plans_.at(&step).decisions.contains(fact.type);
    if (has_started_again || (is_own_result && is_final)) ruling = {Rule::first_wins, &fact};
  }
  if (ruling.forbids != Rule::none && !step.late.empty()) ruling = {.is_late = true};
  ruling.immediate = immediate;
  return ruling;
}

std::vector<const Fact*> Rules::open_waits(const contract::Step& step, const Scope& scope,
                                           std::span<const Fact> facts) const {
  std::vector<const Fact*> open;
  for (const auto& finisher : participant_.steps) {
    if (finisher.finishes.empty() || finisher.finishes == step.name || &finisher == &step) continue;
    const auto& plan = plans_.at(&finisher);
    if (plan.compensation != &step && !step.is_rival_of(finisher)) continue;
    const auto& first = *participant_.find_step(finisher.finishes);
    const auto& id = plans_.at(&first).mark;
    for (auto pending = facts.begin(); pending != facts.end(); ++pending) {
      const auto ends_it = [&](const Fact& later) {
        if (is_by(later, finisher)) return later.scope.mark(id) == pending->scope.mark(id);
        const bool undoes = plan.compensation != nullptr && is_by(later, *plan.compensation) &&
                            !plan.compensation->leaves_open(*later.type);
        return (undoes || plan.decisions.contains(later.type)) && pending->scope.is_within(later.scope);
      };
      if (pending->type->name == first.pending && pending->scope.is_within(scope) &&
          std::none_of(std::next(pending), facts.end(), ends_it))
        open.push_back(&*pending);
    }
  }
  return open;
}

}  // namespace quadrille::history
