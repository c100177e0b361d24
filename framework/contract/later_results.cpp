#include "contract/later_results.hpp"

#include "contract/identity.hpp"

#include <algorithm>

namespace quadrille::contract {
namespace {

/// The step is a command that continues one event of `first`, and `first` is part of no other wait.
bool continues_only(const Step& step, const Step& first) {
  if (step.start != Start::command || step.continues.size() != 1) return false;
  if (!first.pending.empty() || !first.finishes.empty()) return false;
  return std::ranges::contains(first.emits(), step.continues.front());
}

/// Its `late` event holds its only success, and its step `undone_by` takes that event and returns one.
bool can_undo_late_success(const Model& model, const Participant& participant, const Step& step) {
  const auto* late = model.find_event(step.late);
  const auto* result = late == nullptr ? nullptr : late->find_field("result");
  if (result == nullptr || model.find_event(result->type) == nullptr) return false;
  const auto is_covered = [&](const std::string& name) {
    return name == step.late || name == result->type || model.events.at(name).failure;
  };
  if (step.outcomes.size() != 1 || !std::ranges::all_of(step.emits(), is_covered)) return false;
  const auto* undo = participant.find_step(step.undone_by);
  return undo != nullptr && undo->input == step.late && model.find_event(undo->output) != nullptr;
}

std::optional<Fault> finishing_fault(const Model& model, const Participant& participant, const Step& step,
                                     const Step& first) {
  const auto fault = [&](const std::string& what, const std::string& repair) {
    return Fault{step.location, "step " + step.name + " finishes " + first.name + ", but " + what, repair};
  };
  if (!continues_only(step, first))
    return fault("is not the one command that continues one of its events", "use or_waits on " + first.name);
  if (step.kind != first.kind || step.compensated_by != first.compensated_by)
    return fault("has another kind or compensation", "give both steps the same");
  if (const auto* undo = participant.find_step(step.compensated_by);
      undo != nullptr && !have_same_key(model, first, *undo))
    return fault(undo->name + " names its aggregate by another field, so a late success would go unnoticed",
                 "give " + first.name + " and " + undo->name + " the same option `key`");
  const bool needs_undoing = !step.late.empty() || step.kind == v1::COMPENSATABLE || step.kind == v1::PIVOT;
  if (needs_undoing && !can_undo_late_success(model, participant, step))
    return fault("has no way to undo a late success",
                 "name in finishes.late an alternative that holds its one success in the field `result`, and in "
                 "finishes.undone_by an rpc that takes that event and returns one event");
  return std::nullopt;
}

void add_new(std::vector<std::string>& names, const std::string& name) {
  if (!std::ranges::contains(names, name)) names.push_back(name);
}

void link(const Model& model, Participant& participant, Step& step, Step& first) {
  first.pending = step.continues.front();
  add_new(first.open_events, model.events.at(first.pending).short_name);
  for (const auto& name : step.emits())
    if (const auto& event = model.events.at(name); name == step.late || first.leaves_open(event))
      add_new(step.open_events, event.short_name);
  for (auto& other : participant.steps) {
    if (&other == &step || !other.is_rival_of(first)) continue;
    add_new(step.settles, other.name);
    // The only call of a rival without code is the withdrawal, which goes to the same provider.
    if (other.passes_on && !other.resend_within) other.resend_within = first.resend_within;
  }
  // Undoing a late success makes the compensation's calls, and their provider forgets keys just as soon.
  const auto* compensation = participant.find_step(step.compensated_by);
  if (const auto undo = std::ranges::find(participant.steps, step.undone_by, &Step::name);
      undo != participant.steps.end() && !undo->resend_within)
    undo->resend_within = compensation != nullptr ? compensation->resend_within : first.resend_within;
}

}  // namespace

void resolve_later_results(Participant& participant, Reading& reading) {
  for (auto& step : participant.steps) {
    const auto first = std::ranges::find(participant.steps, step.finishes, &Step::name);
    if (first == participant.steps.end()) continue;
    for (const auto& name : step.emits())
      if (reading.model.events.at(name).short_name == step.late) step.late = name;
    if (auto fault = finishing_fault(reading.model, participant, step, *first))
      reading.faults.push_back(std::move(*fault));
    else
      link(reading.model, participant, step, *first);
  }
}

const Step* finisher_of(const Participant& participant, const Step& step) {
  const auto found = std::ranges::find(participant.steps, step.name, &Step::finishes);
  return found == participant.steps.end() ? nullptr : &*found;
}

const Step* late_step_of(const Participant& participant, const Step& step) {
  const auto found = std::ranges::find(participant.steps, step.name, &Step::undone_by);
  return found == participant.steps.end() ? nullptr : &*found;
}

bool is_irreversible(const Step& finisher) {
  if (finisher.late_success == v1::OrWaits::LATE_SUCCESS_UNSPECIFIED) return finisher.kind == v1::PIVOT;
  return finisher.late_success == v1::OrWaits::IRREVERSIBLE;
}

}  // namespace quadrille::contract
