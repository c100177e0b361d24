#include "scaffold/coverage/branches.hpp"

#include "contract/timers.hpp"
#include "core/short_name.hpp"

namespace quadrille::coverage {
namespace {

bool is_failure(const contract::Model& model, const std::string& event) {
  const auto type = model.events.find(event);
  return type != model.events.end() && type->second.failure;
}

Kind kind_of(const contract::Model& model, const contract::Step& step, const std::string& event) {
  if (step.kind == v1::COMPENSATION) return Kind::compensation;
  if (step.start == contract::Start::timer) return Kind::timeout;
  return is_failure(model, event) ? Kind::failure : Kind::success;
}

/// The runtime cancels the timer when its wait is over, so a test may be unable to make it return Nothing.
bool is_cancelled_in_time(const contract::Model& model, const contract::Participant& participant,
                          const contract::Step& timer) {
  for (const auto& step : participant.steps)
    for (const auto& event : step.emits())
      if (contract::ends_wait(model, timer, step, model.events.at(event))) return true;
  return false;
}

/// The runtime skips a step whose rival has decided, so its code may never have a reason to return Nothing.
bool has_rival(const contract::Participant& participant, const contract::Step& step) {
  const auto settles_it = [&](const contract::Step& other) { return std::ranges::count(other.settles, step.name) > 0; };
  return !step.settles.empty() || std::ranges::any_of(participant.steps, settles_it);
}

bool may_say_nothing(const contract::Step& step) {
  for (const auto& group : step.outcomes)
    if (group.may_be_nothing) return true;
  return false;
}

}  // namespace

std::string_view name_of(Kind kind) {
  switch (kind) {
    case Kind::success:
      return "success";
    case Kind::failure:
      return "failure";
    case Kind::timeout:
      return "timeout";
    case Kind::compensation:
      return "compensation";
  }
  return "?";
}

std::vector<Branch> branches_of(const contract::Model& model) {
  std::vector<Branch> branches;
  for (const auto& participant : model.participants) {
    if (participant.external) continue;
    for (const auto& step : participant.steps) {
      const auto add = [&](const std::string& trigger, const std::string& said) {
        branches.push_back(
            {participant.name, step.name, trigger, said, kind_of(model, step, said.empty() ? trigger : said)});
      };
      if (step.start == contract::Start::any_of)
        for (const auto& trigger : step.triggers) add(trigger, "");
      for (const auto& event : step.emits()) add("", event);
      const bool is_skipped_instead = is_cancelled_in_time(model, participant, step) || has_rival(participant, step);
      if (may_say_nothing(step) && !is_skipped_instead) add("", std::string(nothing));
    }
  }
  return branches;
}

bool taken_by(const Branch& branch, std::string_view trigger, std::string_view said) {
  return branch.said.empty() ? branch.trigger == trigger : branch.said == said;
}

std::string text_of(const Branch& branch) {
  return branch.participant + "." + branch.step +
         (branch.said.empty() ? " on " + short_name(branch.trigger) : " emits " + short_name(branch.said));
}

}  // namespace quadrille::coverage
