#include "contract/timers.hpp"

#include <algorithm>
#include <set>

namespace quadrille::contract {
namespace {

std::set<std::string> sagas_named(const Model& model, const Step& step) {
  std::set<std::string> names(step.sagas.begin(), step.sagas.end());
  if (!names.empty()) return names;
  for (const auto& events : {step.triggers, step.emits()})
    for (const auto& event : events)
      for (const auto& role : model.events.at(event).roles) names.insert(role.saga());
  return names;
}

/// Sagas that follow each other share an id, so the end of one must not cancel the timers of another.
bool ends_its_saga(const Model& model, const Participant& participant, const Step& timer, const Step& arming,
                   const EventType& end) {
  auto names = sagas_named(model, timer);
  if (names.empty()) names = sagas_named(model, arming);
  if (names.empty())
    for (const auto& step : participant.steps) names.merge(sagas_named(model, step));
  for (const auto& role : end.roles)
    if (role.role() != v1::SagaRole::START) names.erase(role.saga());
  return names.empty();
}

/// Unlike a reminder or a clean-up, a timeout changes the course of its saga.
bool is_timeout(const Model& model, const Step& timer) {
  bool steers = timer.kind == v1::COMPENSATION;
  for (const auto& name : timer.emits()) {
    const auto& event = model.events.at(name);
    if (event.has_role(v1::SagaRole::START)) return false;
    steers = steers || event.failure || !event.is_public || !event.roles.empty();
  }
  return steers && timer.kind != v1::OBSERVER && timer.kind != v1::RETRIABLE;
}

bool is_a_choice(const Model& model, const Step& step, const EventType& end) {
  return std::ranges::any_of(step.outcomes, [&](const OutcomeGroup& group) {
    return std::ranges::count(group.events, end.name) > 0 &&
           std::ranges::any_of(group.events, [&](const auto& name) { return !model.events.at(name).is_end(); });
  });
}

}  // namespace

bool ends_wait(const Model& model, const Step& timer, const Step& step, const EventType& event) {
  const auto* participant = model.find_participant(timer.participant);
  if (!timer.timeout || participant == nullptr || participant->orchestration || timer.service != step.service)
    return false;
  const auto* arming = participant->find_step(timer.timeout->armed_by);
  if (arming == nullptr) return false;
  const bool arms = arming->name == step.name;
  const bool exits = event.name == step.loop_exit();
  if (arms && exits) return is_timeout(model, timer);
  if (!arms && step.is_rival_of(timer) && (!step.bound || exits) && std::ranges::count(step.continues, event.name) == 0)
    return true;
  if (!event.is_end() || !is_timeout(model, timer) || (arms && !is_a_choice(model, step, event))) return false;
  // After a cancellation, the timer may be the only step that frees a hold.
  const bool cleans_up = timer.kind == v1::COMPENSATION || !timer.releases.empty();
  return (arms || !cleans_up || event.has_role(v1::SagaRole::END_DONE)) &&
         ends_its_saga(model, *participant, timer, *arming, event);
}

}  // namespace quadrille::contract
