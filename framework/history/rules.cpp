#include "history/rules.hpp"

#include "contract/identity.hpp"
#include "contract/open_events.hpp"
#include "contract/timers.hpp"
#include "contract/waits.hpp"

#include <algorithm>

namespace quadrille::history {
namespace {

using contract::EventType;

bool plays_in(const EventType& event, const std::set<std::string>& sagas, v1::SagaRole::Role role) {
  return std::ranges::any_of(event.roles,
                             [&](const auto& one) { return one.role() == role && sagas.contains(one.saga()); });
}

bool ends_one_of(const EventType& event, const std::set<std::string>& sagas) {
  return plays_in(event, sagas, v1::SagaRole::END_DONE) || plays_in(event, sagas, v1::SagaRole::END_UNDONE);
}

/// An observer decides nothing. Nor does an event that keeps a wait open, or that only begins the next round of a loop.
bool is_decision(const contract::Model& model, const contract::Step& step, const EventType& event) {
  if (step.kind == v1::OBSERVER || step.leaves_open(event) || contract::keeps_waiting(model, step, event)) return false;
  const auto exit = step.loop_exit();
  return exit.empty() || event.name == exit || step.emits().size() > 2;
}

/// The step has no other event of this kind to choose, so this one cannot mean "too late".
bool has_no_alternative(const contract::Model& model, const contract::Step& step, const EventType& event) {
  return std::ranges::none_of(step.emits(), [&](const std::string& name) {
    const auto& other = model.events.at(name);
    return &other != &event && (event.failure || !other.failure) &&
           std::ranges::any_of(step.outcomes, [&](const contract::OutcomeGroup& group) {
             return group.exclusive && std::ranges::count(group.events, name) > 0;
           });
  });
}

}  // namespace

std::string Ruling::reason() const {
  if (because == nullptr) return {};
  const auto& event = because->type->short_name;
  if (forbids == Rule::first_wins) return event + " had decided first (settles)";
  if (forbids == Rule::not_after_compensation) return "its compensation had recorded " + event;
  if (forbids == Rule::stopped) return event + " had stopped it (stops)";
  return event + (forbids == Rule::undoes_once ? " had undone its step already" : " had ended the saga");
}

Rules::Rules(const contract::Model& model, const contract::Participant& participant, const contract::Model* whole_file)
    : model_(model), participant_(participant) {
  for (const auto& step : participant.steps) plans_[&step];
  if (participant.orchestration) return;  // its state machine decides
  const auto& surroundings = whole_file == nullptr ? model : *whole_file;
  Types relevant;
  for (const auto& step : participant.steps) {
    auto& plan = plans_.at(&step);
    for (const auto& name : step.emits()) plan.emits.insert(&model.events.at(name));
    for (const auto& name : step.continues) relevant.insert(&model.events.at(name));
    for (const auto* event : plan.emits)
      for (const auto& role : event->roles) {
        relevant.insert(event);
        if (role.role() == v1::SagaRole::END_DONE || role.role() == v1::SagaRole::END_UNDONE)
          plan.ends.insert(role.saga());
      }
    plan_rivals(step, plan);
    for (const auto& pivot : participant.steps)
      for (const auto& name : contract::round_ending_events(surroundings, pivot, step))
        plan.decisions.insert(&model.events.at(name));
    for (const auto& name : step.stops) plans_.at(participant.find_step(name)).stopped_by.push_back(&step);
    if (!step.stops.empty()) relevant.insert(plan.emits.begin(), plan.emits.end());
    if (!step.pending.empty()) with_payload_.insert(&model.events.at(step.pending));
    if (!step.finishes.empty()) with_payload_.insert(plan.emits.begin(), plan.emits.end());
    plan.loop = contract::undo_loop(surroundings, step);
    relevant.insert(plan.decisions.begin(), plan.decisions.end());
    for (const auto& [decision, events] : plan.reopened_by) relevant.insert(events.begin(), events.end());
    if (step.is_commanded) with_payload_.insert(plan.decisions.begin(), plan.decisions.end());
    if (!step.copies.empty()) with_payload_.insert(&model.events.at(step.copies));
    plan.compensation = participant.find_step(step.compensated_by);
    if (plan.compensation == nullptr) continue;
    auto& undoing = plans_.at(plan.compensation);
    undoing.undoes.push_back(&step);
    with_payload_.insert(plan.emits.begin(), plan.emits.end());
    for (const auto& name : plan.compensation->emits()) relevant.insert(&model.events.at(name));
    if (step.finishes.empty() && !contract::have_same_key(model, step, *plan.compensation))
      undoing.distant.push_back(&step);
  }
  relevant.insert(with_payload_.begin(), with_payload_.end());
  for (const auto& [step, plan] : plans_)
    for (const auto* event : plan.emits)
      if (relevant.contains(event)) emitters_[event->name].push_back(step);
  for (const auto& [name, steps] : emitters_) {
    const auto* event = &model.events.at(name);
    const bool can_forbid =
        (event->is_end() && event->has_role(v1::SagaRole::START)) ||
        std::ranges::any_of(plans_, [&](const auto& entry) { return entry.second.decisions.contains(event); });
    for (const auto* step : steps)
      if (auto& plan = plans_.at(step); can_forbid || steps.size() > 1 || !plan.undoes.empty() || !step->stops.empty())
        plan.mark = Scope::mark_id(step->full_name());
  }
}

void Rules::plan_rivals(const contract::Step& step, Plan& plan) const {
  Types awaited;
  Types resuming;
  for (const auto& name : step.continues) awaited.insert(&model_.events.at(name));
  const auto wait = awaited.empty() ? contract::WaitRules() : contract::wait_rules(model_, participant_, step);
  for (const auto& name : wait.resumed_by) resuming.insert(&model_.events.at(name));
  bool decides_once = false;
  for (const auto& rival : participant_.steps) {
    if (!rival.is_rival_of(step) || (step.timeout && step.timeout->armed_by == rival.name)) continue;
    if (contract::outlasts_wait(step, rival)) continue;
    decides_once |= !step.timeout && (step.kind == v1::PIVOT || rival.kind == v1::PIVOT || step.wait_is_inferred);
    const auto* arming = rival.timeout ? participant_.find_step(rival.timeout->armed_by) : nullptr;
    for (const auto& name : rival.emits()) {
      const auto* event = &model_.events.at(name);
      if (!is_decision(model_, rival, *event) || awaited.contains(event)) continue;
      plan.decisions.insert(event);
      if (!event->shared && (contract::is_outside_sagas(model_, step) || contract::is_outside_sagas(model_, rival)))
        plan.of_any_saga.insert(event);
      if (arming == nullptr || awaited.empty()) continue;
      auto& reopening = plan.reopened_by[event] = resuming;
      for (const auto& opening : arming->emits())
        if (awaited.contains(&model_.events.at(opening))) reopening.insert(awaited.begin(), awaited.end());
    }
  }
  for (const auto* event : plan.emits)
    if (decides_once && is_decision(model_, step, *event) && !awaited.contains(event) &&
        plan.decisions.insert(event).second && event->failure)
      plan.reopened_by[event] = awaited;
  // An orchestrator resends its command while the step waits, which must not begin a second wait.
  if (step.is_commanded && !step.pending.empty()) plan.decisions.insert(&model_.events.at(step.pending));
  for (auto& [decision, events] : plan.reopened_by)
    if (wait.decided_by.contains(decision->name))
      std::erase_if(events, [&](const auto* event) { return wait.renewed_by.contains(event->name); });
}

std::optional<Fact> Rules::fact_of(const std::string& type, std::string_view trace_context) const {
  const auto steps = emitters_.find(type);
  if (steps == emitters_.end()) return std::nullopt;
  Fact fact{.type = &model_.events.at(type), .scope = Scope::of(trace_context)};
  if (steps->second.size() == 1) fact.step = steps->second.front();
  for (const auto* step : steps->second)
    if (const auto& id = plans_.at(step).mark; !id.empty() && id == fact.scope.newest_mark()) {
      fact.step = step;
      fact.mark = fact.scope.mark(id);
    }
  // A compensation that fans out has itself run outside of its items.
  if (fact.step != nullptr && fact.step->kind == v1::COMPENSATION && !fact.step->fan_out().empty())
    fact.scope.leave_item();
  return fact;
}

bool Rules::need_facts(const contract::Step& step) const {
  const auto& plan = plans_.at(&step);
  return !plan.mark.empty() || !plan.decisions.empty() || plan.compensation != nullptr || !plan.undoes.empty() ||
         !plan.ends.empty() || !plan.stopped_by.empty();
}

bool Rules::is_by(const Fact& fact, const contract::Step& step) const {
  return fact.step != nullptr ? fact.step == &step : plans_.at(&step).emits.contains(fact.type);
}

/// A saga that goes on from a decision and comes back to its question is in a new round.
bool Rules::has_led_to(const Fact& fact, const Scope& scope) const {
  return fact.mark > 0 ? scope.mark(plans_.at(fact.step).mark) >= fact.mark : scope.has_later_round_than(fact.scope);
}

void Rules::mark(const contract::Step& step, Scope& scope, std::span<const Fact> facts) const {
  const auto& id = plans_.at(&step).mark;
  if (id.empty()) return;
  auto count = scope.mark(id);
  for (const auto& fact : facts)
    if (fact.step == &step) count = std::max(count, fact.mark);
  scope.set_mark(id, count + 1);
}

Ruling Rules::judge(const contract::Step& step, const Scope& scope, std::span<const Fact> facts) const {
  auto ruling = step.finishes.empty() ? judge_race(step, scope, facts) : judge_finish(step, scope, facts);
  if (ruling.forbids == Rule::none && !ruling.is_late) ruling.to_withdraw = open_waits(step, scope, facts);
  return ruling;
}

Ruling Rules::judge_race(const contract::Step& step, const Scope& scope, std::span<const Fact> facts) const {
  const auto& plan = plans_.at(&step);
  const Fact* end = nullptr;
  const Fact* undone = nullptr;
  const Fact* stop = nullptr;
  bool has_run = false;
  std::vector<const Fact*> decided;
  for (const auto& fact : facts) {
    has_run |= is_by(fact, step) && !scope.excludes(fact.scope);
    if (ends_one_of(*fact.type, plan.ends) && std::ranges::count(step.continues, fact.type->name) == 0) {
      if (!fact.type->has_role(v1::SagaRole::START) || (fact.mark > 0 && !has_led_to(fact, scope))) end = &fact;
    } else if (plays_in(*fact.type, plan.ends, v1::SagaRole::START)) {
      end = nullptr;  // another run under the same saga id
    }
    std::erase_if(decided, [&](const Fact* earlier) {
      const auto events = plan.reopened_by.find(earlier->type);
      return events != plan.reopened_by.end() && events->second.contains(fact.type);
    });
    if (plan.decisions.contains(fact.type) && (scope.is_within(fact.scope) || fact.scope.is_within(scope)) &&
        !has_led_to(fact, scope))
      decided.push_back(&fact);
    if (plan.compensation != nullptr && is_by(fact, *plan.compensation) && !is_by(fact, step) &&
        !scope.excludes(fact.scope) && !has_led_to(fact, scope))
      undone = &fact;
    if (std::ranges::any_of(plan.stopped_by, [&](const auto* other) { return is_by(fact, *other); }) &&
        !has_led_to(fact, scope))
      stop = &fact;
  }
  if (!decided.empty()) return {Rule::first_wins, decided.back(), end};
  if (undone != nullptr)
    return {.forbids = Rule::not_after_compensation,
            .because = undone,
            .end = end,
            .is_repeated = scope.has_later_round_than({}) || has_run};
  if (end != nullptr) return {Rule::ends_once, end, end};
  if (stop != nullptr) return {Rule::stopped, stop};
  return plan.undoes.empty() ? Ruling{} : judge_compensation(step, scope, facts);
}

Ruling Rules::judge_compensation(const contract::Step& step, const Scope& scope, std::span<const Fact> facts) const {
  const auto& undoes = plans_.at(&step).undoes;
  std::vector<const Fact*> open;  // done, and not undone
  const Fact* earlier = nullptr;
  const Fact* previous = nullptr;
  const Fact* doubt = nullptr;
  std::ptrdiff_t unanswered_runs = 0;
  std::size_t other_items = 0;  // runs of this compensation that found no event of their own item
  bool refused = false;
  for (const auto& fact : facts) {
    const bool is_new_run = previous == nullptr || previous->step != fact.step || previous->type == fact.type ||
                            previous->cause_id != fact.cause_id;
    previous = &fact;
    if (std::ranges::any_of(undoes, [&](const auto* done) { return is_by(fact, *done); })) {
      const auto is_result = [&](const auto* done) { return done->is_result(fact.type->name); };
      if (scope.excludes(fact.scope) || !std::ranges::all_of(undoes, is_result)) continue;
      refused |= fact.type->failure;
      doubt = nullptr;
      if (fact.type->failure) continue;
      open.push_back(&fact);
      unanswered_runs += is_new_run && fact.scope.item_text().empty() ? 1 : 0;
    } else if (is_by(fact, step) && is_new_run && !step.leaves_open(*fact.type)) {
      --unanswered_runs;
      const auto closed = std::erase_if(open, [&](const Fact* done) { return done->scope.is_within(fact.scope); });
      const auto& choice = step.outcomes.front();
      const bool may_postpone =
          step.open_events.empty() && choice.events.size() > 1 && fact.type->name != choice.events.front();
      if (closed > 0 && may_postpone && scope.is_within(fact.scope) && has_led_to(fact, scope)) doubt = &fact;
      other_items = open.empty() ? 0 : other_items + (closed == 0 ? 1 : 0);
      if (scope.is_within(fact.scope) && !has_led_to(fact, scope)) earlier = &fact;
    }
  }
  Ruling ruling;
  for (const auto* done : open)
    if (done->scope.is_within(scope)) ruling.to_undo.push_back(done);
  if (!ruling.to_undo.empty()) {
    ruling.is_partial =
        step.null_safe && std::ranges::any_of(undoes, [&](const contract::Step* done) {
          return done->finishes.empty() && std::ranges::none_of(open, [&](const Fact* fact) {
                   return is_by(*fact, *done) || (fact->step != nullptr && fact->step->finishes == done->name);
                 });
        });
    return ruling;
  }
  if (doubt != nullptr) return {.may_have_postponed = doubt};
  if (earlier != nullptr) {
    // Without null_safe, `check` has shown that no two branches ask for it, so each trigger belongs to another run.
    if (!step.null_safe && unanswered_runs > 0) return ruling;
    if (step.is_commanded) return {.nothing_to_undo = true};  // an orchestrator needs a reply
    return {Rule::undoes_once, earlier};
  }
  if (!open.empty()) {  // the items of a second fan-out take those of the first in turn
    ruling.is_unassigned = open.front()->scope.item_text().empty() ||
                           scope.item().value_or(Scope::Item{}).count + other_items < open.size();
    ruling.is_partial = !ruling.is_unassigned && scope.item().value_or(Scope::Item{}).count > open.size();
    if (other_items < open.size()) ruling.to_undo.push_back(open[other_items]);
    return ruling;
  }
  const auto leaves_no_trace = [&](const contract::Step* done) {
    return contract::is_outside_sagas(model_, *done) ||
           (!refused && std::ranges::all_of(plans_.at(done).emits, &EventType::failure));
  };
  ruling.is_unassigned = std::ranges::any_of(undoes, leaves_no_trace);
  ruling.nothing_to_undo = !ruling.is_unassigned;
  return ruling;
}

bool Rules::ends_loop(const contract::Step& step, const Ruling& ruling, const std::string& trigger) const {
  const auto& loop = plans_.at(&step).loop;
  return ruling.forbids == Rule::undoes_once && loop.continued_by.contains(ruling.because->type->name) &&
         loop.ended_by.contains(trigger);
}

bool Rules::contradicts(const contract::Step& step, const Ruling& ruling, const EventType& event) const {
  if (ruling.because == nullptr) return false;
  const auto& first = *ruling.because;
  std::set<std::string> sagas;
  for (const auto& role : event.roles)
    if (role.role() != v1::SagaRole::START) sagas.insert(role.saga());
  if (event.is_end() && ruling.end != nullptr && ends_one_of(*ruling.end->type, sagas)) return true;
  if (first.mark == 0) return false;  // it may have led to this run
  const auto succeeds = [&](const contract::Step& by, const EventType& with) {
    return with.has_role(v1::SagaRole::END_DONE) ||
           (!with.failure && !with.is_end() && has_no_alternative(model_, by, with));
  };
  const auto cancels = [&](const contract::Step& by, const EventType& with, const contract::Step& pivot) {
    if (with.has_role(v1::SagaRole::END_UNDONE)) return true;
    if (with.failure && plans_.at(&pivot).emits.contains(&with)) return true;
    return ((with.failure && !with.is_public) || by.kind == v1::COMPENSATION) && has_no_alternative(model_, by, with);
  };
  const auto follows_up = [&](const contract::Step& own) {
    return own.kind != v1::OBSERVER && std::ranges::count(own.triggers, event.name) > 0;
  };
  if (ruling.forbids == Rule::not_after_compensation)
    return !ruling.is_repeated && first.step->null_safe && std::ranges::none_of(participant_.steps, follows_up) &&
           succeeds(step, event);
  if (ruling.forbids != Rule::first_wins || first.step == &step) return false;
  if (step.kind == v1::PIVOT) return succeeds(step, event) && cancels(*first.step, *first.type, step);
  return first.step->kind == v1::PIVOT && succeeds(*first.step, *first.type) && cancels(step, event, *first.step);
}

}  // namespace quadrille::history
