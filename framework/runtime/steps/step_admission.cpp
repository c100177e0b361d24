#include "runtime/steps/step_admission.hpp"

#include "quadrille/history.hpp"

#include <algorithm>

namespace quadrille::runtime {

StepAdmission::StepAdmission(const Part& part, const contract::Step& step, const Cause& cause, SagaFacts& known,
                             StepDatabase& database, StepCalls& calls)
    : part_(part),
      step_(step),
      cause_(cause),
      known_(known),
      database_(database),
      calls_(calls),
      scope_(Scope::of(cause.traceparent)) {
  if (!part.rules().need_facts(step) && step.copies.empty() && !step.wait_is_inferred) return;
  if (cause.is_scenario)
    facts_ = gathered_ = known.of_latest_story();
  else
    facts_ = known.of_saga(part, database, cause.key, cause.saga_id);
  // In a scenario, a command begins another story, and the events of a shared aggregate may be of any saga.
  const bool begins_story =
      step.start == contract::Start::command && step.continues.empty() && step.kind != v1::COMPENSATION;
  if (cause.is_scenario && (begins_story || (step.passes_on && part.event_type(step.output).shared))) {
    has_asked_ = true;
    return;
  }
  ruling_ = part.rules().judge(step, scope_, facts_);
  if (ruling_.forbids != history::Rule::none && !cause.is_scenario) effects_.begin();
}

/// One compensation may undo what its step has done on several aggregates, such as those of a fan-out's items.
void StepAdmission::add_facts_of_other_aggregates() {
  const auto& distant = part_.rules().distant_steps(step_);
  const auto is_distant = [&](const history::Fact& fact) { return std::ranges::count(distant, fact.step) > 0; };
  if (distant.empty() || std::ranges::any_of(facts_, is_distant)) return;
  auto facts = stored_facts(part_, database_, cause_.saga_id, [](const Event&) { return true; });
  std::erase_if(facts, [&](const auto& fact) { return !is_distant(fact) || !fact.scope.is_within(scope_); });
  // No lock keeps a late step from taking effect on its own aggregate, so its compensation must not overtake it.
  std::set<std::string> runs;
  std::uint32_t expected = step_.null_safe && !step_.passes_on ? 1 : 0;
  for (const auto& fact : facts) {
    runs.insert(fact.scope.item_text());
    if (const auto item = fact.scope.item(); item && expected > 0 && !scope_.item())
      expected = std::max(expected, item->count);
  }
  if (runs.size() < expected && ruling_.forbids == history::Rule::none && !cause_.is_scenario)
    throw NotYet(
        "compensation " + step_.name + " waits for " + distant.front()->name +
        ", which names its aggregate by another field; if that step may never run, give both the same option `key`");
  if (facts.empty()) return;
  // Each of them precedes this aggregate's facts, unless one of those has led to it.
  const auto own_mark = Scope::mark_id(step_.full_name());
  SagaFacts::Facts merged(facts_.begin(), facts_.end());
  for (auto& fact : facts) {
    const auto next = std::ranges::find_if(merged, [&](const history::Fact& own) {
      return own.step == &step_ && (own.mark == 0 || own.mark > fact.scope.mark(own_mark));
    });
    merged.insert(next, std::move(fact));
  }
  facts_ = gathered_ = std::move(merged);
  ruling_ = part_.rules().judge(step_, scope_, facts_);
}

StepAdmission::Verdict StepAdmission::verdict() {
  if (!std::exchange(has_asked_, true)) add_facts_of_other_aggregates();
  // Released contracts repeat a step without code beside the compensation of its earlier run.
  if (step_.passes_on && ruling_.is_repeated && ruling_.end == nullptr && !ruling_.because->type->is_end())
    return Verdict::run;
  if (ruling_.forbids != history::Rule::none) return Verdict::forbidden;
  for (const auto* decision : part_.rules().decisions_of_any_saga(step_))
    if (known_.types(part_, database_, cause_.key).contains(decision)) return Verdict::forbidden;
  if (const auto* earlier = ruling_.may_have_postponed)
    throw Error(Disposition::park,
                "compensation " + step_.name + " is asked again after " + earlier->type->short_name +
                    "; if that event means that nothing was undone yet, name it in the step's option leaves_open",
                ReasonClass::contract);
  return ruling_.nothing_to_undo ? Verdict::nothing_to_undo : Verdict::run;
}

bool StepAdmission::is_out_of_turn() {
  has_only_trigger_ = !step_.passes_on;
  if (step_.wait_is_inferred && !step_.passes_on && !cause_.is_scenario)
    return std::ranges::none_of(
        facts_, [&](const auto& fact) { return std::ranges::count(step_.continues, fact.type->name) > 0; });
  for (const auto& name : step_.emits()) {
    const auto& event = part_.event_type(name);
    for (const auto& role : event.roles) {
      if (role.role() != v1::SagaRole::START || event.shared) continue;
      // Within a saga, only a repeated start from outside is a duplicate.
      const auto is_external = [&](const std::string& trigger) { return !part_.event_type(trigger).subject.empty(); };
      if (!step_.passes_on &&
          (!step_.continues.empty() || step_.timeout || !std::ranges::all_of(step_.triggers, is_external)))
        continue;
      for (const auto* earlier : known_.types(part_, database_, cause_.key))
        for (const auto& other : earlier->roles)
          if (other.role() == role.role() && other.saga() == role.saga() && (step_.key.empty() || earlier == &event))
            return true;
    }
  }
  return false;
}

std::vector<std::string> StepAdmission::events() {
  has_only_trigger_ = false;
  std::vector<std::string> payloads;
  if (!step_.copies.empty()) {
    for (const auto& fact : facts_)
      if (fact.type->name == step_.copies && scope_.is_within(fact.scope)) payloads = {fact.payload};
    return payloads;
  }
  if (ruling_.is_unassigned)
    throw Error(Disposition::park,
                "compensation " + step_.name +
                    " takes the event that it undoes, but its trigger does not tell which one that is; let it take its "
                    "trigger instead",
                ReasonClass::contract);
  for (const auto* fact : ruling_.to_undo) payloads.push_back(fact->payload);
  return payloads;
}

void StepAdmission::select(std::size_t index) {
  calls_.begin_part([this, index](const CallRecord& call) {
    const auto& facts = ruling_.to_undo;
    const auto own = std::ranges::find_if(facts, [&](const auto* fact) { return fact->cause_id == call.cause_id; });
    return own == facts.end() ? index == 0 : *own == facts[index];
  });
}

bool StepAdmission::undoes_calls() {
  only_calls_ = calls_.has_call_to_reverse();
  if (only_calls_) effects_.begin();
  return only_calls_;
}

void StepAdmission::check_call() {
  if (!only_calls_ || !detail::has_read_missing_event) return;
  calls_.leave_to_operator(
      "has no event, which step " + step_.name +
      " reads before its own call; let that step take only its trigger, and its values from the call");
}

std::string StepAdmission::review(std::span<google::protobuf::Message* const> emitted) {
  if (ruling_.is_partial && has_only_trigger_)
    throw Error(Disposition::park,
                "compensation " + step_.name +
                    " takes only its trigger, but only some of its steps or items were done; let it take the undone "
                    "event or the state",
                ReasonClass::contract);
  for (const auto* message : emitted) calls_.step_emits(part_.event_type(std::string(message->GetTypeName())));
  if (only_calls_) effects_.discard();
  if (ruling_.forbids == history::Rule::none || cause_.is_scenario) return {};
  for (const auto* message : emitted) {
    const auto& event = part_.event_type(std::string(message->GetTypeName()));
    if (!part_.rules().contradicts(step_, ruling_, event)) continue;
    effects_.discard();
    calls_.abandon_run();
    return "step " + step_.name + " returned " + event.short_name + " although " + ruling_.reason() +
           ", so it was rolled back; with the signature (trigger, step) it would not have run";
  }
  return {};
}

Scope StepAdmission::marked(Scope scope) const {
  if (!cause_.is_scenario) part_.rules().mark(step_, scope, facts_);
  return scope;
}

}  // namespace quadrille::runtime
