#include "history/rule_plan.hpp"

#include "contract/arming.hpp"
#include "contract/identity.hpp"
#include "contract/open_events.hpp"
#include "contract/timers.hpp"
#include "contract/waits.hpp"

#include <algorithm>

namespace quadrille::history {
namespace {

using contract::EventType;
using contract::Step;

/// An observer decides nothing. Nor does an event that keeps a wait open, or that only begins the next round of a loop.
bool is_decision(const contract::Model& model, const Step& step, const EventType& event) {
  if (step.kind == v1::OBSERVER) return false;
  if (step.leaves_open(event) || contract::keeps_waiting(model, step, event)) return false;
  const auto exit = step.loop_exit();
  if (exit.empty() || event.name == exit) return true;
  // A step of a loop with two events has only the exit and the next round.
  return step.emits().size() > 2;
}

/// Whether a decision of `rival` forbids `step`.
bool competes_with(const Step& step, const Step& rival) {
  if (!rival.is_rival_of(step)) return false;
  // A timer cannot lose against the run that has armed it.
  if (step.timeout && step.timeout->armed_by == rival.name) return false;
  return !contract::outlasts_wait(step, rival);
}

/// Whether this race lets `step` decide only once, so that its own earlier result forbids it too.
bool decides_once_against(const Step& step, const Step& rival) {
  if (step.timeout) return false;
  const bool involves_pivot = step.kind == v1::PIVOT || rival.kind == v1::PIVOT;
  return involves_pivot || step.wait_is_inferred;
}

void add(EventTypes& to, const EventTypes& more) { to.insert(more.begin(), more.end()); }

}  // namespace

bool plays_in(const EventType& event, const std::set<std::string>& sagas, v1::SagaRole::Role role) {
  return std::ranges::any_of(event.roles,
                             [&](const auto& one) { return one.role() == role && sagas.contains(one.saga()); });
}

bool ends_one_of(const EventType& event, const std::set<std::string>& sagas) {
  return plays_in(event, sagas, v1::SagaRole::END_DONE) || plays_in(event, sagas, v1::SagaRole::END_UNDONE);
}

template <class Names>
EventTypes RulePlan::events(const Names& names) const {
  EventTypes types;
  for (const auto& name : names) types.insert(event(name));
  return types;
}

RulePlan::RulePlan(const contract::Model& model, const contract::Participant& participant,
                   const contract::Model& surroundings)
    : model_(model), participant_(participant) {
  for (const auto& step : participant.steps) plans_.try_emplace(&step);
  if (participant.orchestration) return;  // its state machine decides

  for (const auto& step : participant.steps) {
    plan_events(step);
    plan_decisions(step, surroundings);
    plan_compensation(step);
    plans_.at(&step).loop = contract::undo_loop(surroundings, step);
    for (const auto& name : step.stops) plans_.at(participant.find_step(name)).stopped_by.push_back(&step);
  }

  EventTypes relevant;
  for (const auto& step : participant.steps) {
    add(with_payload_, payloads_read_by(step));
    add(relevant, events_read_by(step));
  }
  add(relevant, with_payload_);
  for (const auto& step : participant.steps)
    for (const auto* emitted : of(step).emits)
      if (relevant.contains(emitted)) emitters_[emitted->name].push_back(&step);
  plan_marks();
}

void RulePlan::plan_events(const Step& step) {
  auto& plan = plans_.at(&step);
  plan.emits = events(step.emits());
  for (const auto* emitted : plan.emits)
    for (const auto& role : emitted->roles)
      if (role.role() == v1::SagaRole::END_DONE || role.role() == v1::SagaRole::END_UNDONE)
        plan.ends.insert(role.saga());
}

void RulePlan::plan_decisions(const Step& step, const contract::Model& surroundings) {
  auto& plan = plans_.at(&step);
  const auto wait = step.continues.empty() ? contract::WaitRules() : contract::wait_rules(model_, participant_, step);
  bool decides_once = false;
  for (const auto& rival : participant_.steps) {
    if (!competes_with(step, rival)) continue;
    plan_rival(step, rival, events(wait.resumed_by));
    if (decides_once_against(step, rival)) decides_once = true;
  }
  if (decides_once) plan_own_decisions(step);

  // An orchestrator resends its command while the step waits, which must not begin a second wait.
  if (step.is_commanded && !step.pending.empty()) plan.decisions.insert(event(step.pending));
  // An event that only prolongs a wait, such as a reminder, must not reopen one that has been decided.
  for (auto& [decision, reopening] : plan.reopened_by)
    if (wait.decided_by.contains(decision->name))
      std::erase_if(reopening, [&](const EventType* one) { return wait.renewed_by.contains(one->name); });
  for (const auto& pivot : participant_.steps)
    add(plan.decisions, events(contract::round_ending_events(surroundings, pivot, step)));
}

void RulePlan::plan_rival(const Step& step, const Step& rival, const EventTypes& resuming) {
  auto& plan = plans_.at(&step);
  const auto awaited = events(step.continues);
  const bool crosses_sagas = contract::is_outside_sagas(model_, step) || contract::is_outside_sagas(model_, rival);
  for (const auto* decision : events(rival.emits())) {
    if (!is_decision(model_, rival, *decision) || awaited.contains(decision)) continue;
    plan.decisions.insert(decision);
    if (crosses_sagas && !decision->shared) plan.of_any_saga.insert(decision);
    if (!rival.timeout || awaited.empty()) continue;

    // A timeout closes the wait only until the wait is resumed, or until the step that arms the timer opens another.
    auto& reopening = plan.reopened_by[decision];
    reopening = resuming;
    const auto is_awaited = [&](const std::string& name) { return awaited.contains(event(name)); };
    if (std::ranges::any_of(contract::arming_events(participant_, rival), is_awaited)) add(reopening, awaited);
  }
}

void RulePlan::plan_own_decisions(const Step& step) {
  auto& plan = plans_.at(&step);
  const auto awaited = events(step.continues);
  for (const auto* emitted : plan.emits) {
    if (!is_decision(model_, step, *emitted) || awaited.contains(emitted)) continue;
    const bool is_new = plan.decisions.insert(emitted).second;
    // After a declined payment, the saga may wait for another one.
    if (is_new && emitted->failure) plan.reopened_by[emitted] = awaited;
  }
}

void RulePlan::plan_compensation(const Step& step) {
  const auto* compensation = participant_.find_step(step.compensated_by);
  if (compensation == nullptr) return;
  plans_.at(&step).compensation = compensation;
  auto& undoing = plans_.at(compensation);
  undoing.undoes.push_back(&step);
  if (step.finishes.empty() && !contract::have_same_key(model_, step, *compensation)) undoing.distant.push_back(&step);
}

/// The events that are handed to a step, or that are sent again as a reply, and so have to be read with their fields.
EventTypes RulePlan::payloads_read_by(const Step& step) const {
  const auto& plan = of(step);
  EventTypes types;
  if (!step.pending.empty()) types.insert(event(step.pending));
  if (!step.copies.empty()) types.insert(event(step.copies));
  if (!step.finishes.empty() || plan.compensation != nullptr) add(types, plan.emits);
  if (step.is_commanded) add(types, plan.decisions);
  for (const auto* emitted : plan.emits)
    if (step.may_have_reader() && !contract::payment_field(model_, step, *emitted).empty()) types.insert(emitted);
  return types;
}

/// The events that a ruling has to know of because of this step.
EventTypes RulePlan::events_read_by(const Step& step) const {
  const auto& plan = of(step);
  auto types = events(step.continues);
  for (const auto* emitted : plan.emits)
    if (!emitted->roles.empty() || !step.stops.empty()) types.insert(emitted);
  add(types, plan.decisions);
  for (const auto& [decision, reopening] : plan.reopened_by) add(types, reopening);
  if (plan.compensation != nullptr) add(types, events(plan.compensation->emits()));
  return types;
}

bool RulePlan::can_forbid_a_run(const EventType& event) const {
  const bool ends_and_starts = event.is_end() && event.has_role(v1::SagaRole::START);
  if (ends_and_starts) return true;
  return std::ranges::any_of(plans_, [&](const auto& entry) { return entry.second.decisions.contains(&event); });
}

/// A run needs a mark if its event can forbid another run, because it must not forbid those that it has led to. It also
/// needs one if the event's type does not tell which step has emitted it.
void RulePlan::plan_marks() {
  for (const auto& [name, steps] : emitters_) {
    const bool event_needs_mark = can_forbid_a_run(*event(name)) || steps.size() > 1;
    for (const auto* step : steps) {
      auto& plan = plans_.at(step);
      const bool forbids_other_steps = !plan.undoes.empty() || !step->stops.empty();
      if (event_needs_mark || forbids_other_steps) plan.mark = Scope::mark_id(step->full_name());
    }
  }
}

std::span<const Step* const> RulePlan::emitters_of(const std::string& event) const {
  const auto steps = emitters_.find(event);
  if (steps == emitters_.end()) return {};
  return steps->second;
}

bool RulePlan::is_by(const Fact& fact, const Step& step) const {
  return fact.step != nullptr ? fact.step == &step : of(step).emits.contains(fact.type);
}

bool RulePlan::is_by_any(const Fact& fact, std::span<const Step* const> steps) const {
  return std::ranges::any_of(steps, [&](const Step* step) { return is_by(fact, *step); });
}

bool RulePlan::has_led_to(const Fact& fact, const Scope& scope) const {
  // An earlier release has left no marks, so only the rounds of its loops can tell.
  if (fact.mark == 0) return scope.has_later_round_than(fact.scope);
  return scope.mark(of(*fact.step).mark) >= fact.mark;
}

}  // namespace quadrille::history
