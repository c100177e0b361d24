#include "contract/step_origins.hpp"

#include "contract/cancel_route.hpp"
#include "contract/later_results.hpp"
#include "core/short_name.hpp"

#include <algorithm>
#include <map>

namespace quadrille::contract {
namespace {

StepName step_name_of(const Step& step) { return {step.service, step.name}; }

/// Finds the origins in a model, whose steps it does not change.
class OriginFinder {
 public:
  explicit OriginFinder(const Model& model) : model_(model) {
    for (const auto& participant : model.participants)
      for (const auto& step : participant.steps)
        for (const auto& event : step.emits()) emitters_[event].push_back(&step);
  }

  [[nodiscard]] std::map<const Step*, StepOrigin> find() {
    for (const auto& participant : model_.participants)
      for (const auto& step : participant.steps) note_refusal(participant, step);
    // A closing step refers to the origin of its cancel command, so it comes second.
    for (const auto& participant : model_.participants)
      for (const auto& step : participant.steps) {
        note_closing(participant, step);
        note_wait(participant, step);
      }
    return std::move(origins_);
  }

 private:
  using Role = StepOrigin::Role;

  /// A timeout or a cancellation is a request, and a rival of the pivot that emits one of the pivot's failures for it.
  /// The request is that rival itself if both run on one aggregate.
  void note_refusal(const Participant& participant, const Step& rival) {
    if (!rival.passes_on || rival.emits().size() != 1 || arms_a_timer(participant, rival)) return;
    const auto* request = rival.start == Start::event ? only_emitter_of(rival.triggers.front()) : &rival;
    if (request == nullptr || !request->passes_on) return;
    const auto& emitters = emitters_.at(rival.emits().front());
    const auto pivot = std::ranges::find_if(
        emitters, [&](const Step* other) { return other->kind == v1::PIVOT && rival.is_rival_of(*other); });
    if (pivot == emitters.end()) return;
    if (!request->cancels && !is_saga_timeout(*request)) return;

    StepOrigin origin{Role::timeout, step_name_of(*request), step_name_of(**pivot), "the timeout"};
    if (request->cancels) {
      origin.role = Role::cancel;
      origin.name = "the command " + short_name(request->input);
    }
    origins_.try_emplace(request, origin);
    origins_.try_emplace(&rival, origin);
  }

  /// The rival of a cancel command that records that the pivot has passed.
  void note_closing(const Participant& participant, const Step& step) {
    const bool only_records = step.passes_on && step.kind == v1::OBSERVER && !step.emits().empty();
    if (!only_records || step.cancels || step.settles.size() != 1) return;
    const auto* command = participant.find_step(step.settles.front());
    const auto cancel = origins_.find(command);
    if (cancel == origins_.end() || !command->cancels) return;
    origins_[&step] = {Role::close_cancel, step_name_of(step), cancel->second.written,
                       "the closing of " + cancel->second.name};
  }

  /// The steps of `or_waits` name their origin in the option `finishes`.
  void note_wait(const Participant& participant, const Step& step) {
    const auto waiting_step = [&](const Step& finisher) { return StepName{finisher.service, finisher.finishes}; };
    if (!step.finishes.empty()) {
      origins_[&step] = {Role::notice, step_name_of(step), waiting_step(step), "the webhook " + short_name(step.input)};
      return;
    }
    const auto* finisher = late_step_of(participant, step);
    if (finisher != nullptr && !finisher->emits().empty()) {
      origins_[&step] = {Role::late_result, step_name_of(step), waiting_step(*finisher),
                         "the undoing of a late " + short_name(finisher->emits().front())};
    }
  }

  /// The step has the name that the option `timeout` gives, and the step that starts a saga arms it.
  [[nodiscard]] bool is_saga_timeout(const Step& step) const {
    if (!step.timeout || !step.name.starts_with(expire_step)) return false;
    const auto* arming = model_.find_participant(step.participant)->find_step(step.timeout->armed_by);
    const auto is_start = [&](const std::string& event) {
      return model_.events.at(event).has_role(v1::SagaRole::START);
    };
    return arming != nullptr && std::ranges::any_of(arming->emits(), is_start);
  }

  [[nodiscard]] static bool arms_a_timer(const Participant& participant, const Step& step) {
    return std::ranges::any_of(
        participant.steps, [&](const Step& timer) { return timer.timeout && timer.timeout->armed_by == step.name; });
  }

  [[nodiscard]] const Step* only_emitter_of(const std::string& event) const {
    const auto found = emitters_.find(event);
    return found != emitters_.end() && found->second.size() == 1 ? found->second.front() : nullptr;
  }

  const Model& model_;
  std::map<std::string, std::vector<const Step*>> emitters_;  ///< by event
  std::map<const Step*, StepOrigin> origins_;
};

}  // namespace

void note_origins(Model& model) {
  auto origins = OriginFinder(model).find();
  for (auto& participant : model.participants)
    for (auto& step : participant.steps) {
      const auto found = origins.find(&step);
      step.origin = found == origins.end() ? std::nullopt : std::optional(std::move(found->second));
    }
}

}  // namespace quadrille::contract
