// The part of StepRunner that concerns steps whose result comes later.
#include "contract/key_field.hpp"
#include "contract/orchestration.hpp"
#include "runtime/steps/step_runner.hpp"

#include <algorithm>

namespace quadrille::runtime {

MessagePtr StepRunner::as_late(MessagePtr outcome) const {
  const auto& event = detail::unwrapped(*outcome);
  if (&event == outcome.get() || run_.part.event_type(std::string(event.GetTypeName())).failure) return nullptr;
  if (event.GetTypeName() == run_.step.late) return outcome;
  MessagePtr converted(outcome->New());
  auto& late = *converted->GetReflection()->MutableMessage(
      converted.get(), contract::field_of_type(*converted->GetDescriptor(), run_.step.late));
  auto& result = *late.GetReflection()->MutableMessage(&late, late.GetDescriptor()->FindFieldByName("result"));
  result.CopyFrom(event);
  if (run_.part.key_of(result).empty()) run_.part.set_key(result, run_.cause.key);
  run_.part.set_key(late, run_.part.key_of(result));
  return converted;
}

void StepRunner::withdraw_pending(const detail::StepCode& code) {
  for (const auto* pending : admission_.ruling().to_withdraw)
    for (const auto& finisher : run_.part.declared().steps)
      if (code.withdraw && !finisher.finishes.empty() && finisher.continues.front() == pending->type->name)
        code.withdraw(run_.part.step(finisher.name).index, *run_.part.parse(pending->type->name, pending->payload));
}

void StepRunner::undo_late(const contract::Step& finisher, const Message& late, const detail::StepCode& code) {
  const auto& result = late.GetReflection()->GetMessage(late, late.GetDescriptor()->FindFieldByName("result"));
  if (const auto* compensation = run_.part.declared().find_step(finisher.compensated_by);
      compensation != nullptr && code.undo) {
    // The compensation's real trigger is another participant's event, which this one has not stored.
    const auto trigger = run_.part.parse(compensation->input, "");
    detail::copy_by_name(result, *trigger,
                         [](const auto& from, const auto& to) { return !detail::same_type(from, to); });
    if (const auto* reason = trigger->GetDescriptor()->FindFieldByName("reason");
        reason != nullptr && contract::can_be_key(*reason))
      trigger->GetReflection()->SetString(trigger.get(), reason, "arrived too late");
    for (const auto signature : {detail::Signature::undone_and_trigger, detail::Signature::undone}) {
      has_code_ = true;
      const auto outcome = code.undo(run_.part.step(compensation->name).index, signature, *trigger, result);
      if (!has_code_) continue;
      const std::string event(outcome ? detail::unwrapped(*outcome).GetDescriptor()->name() : "");
      if (std::ranges::count(compensation->open_events, event) > 0)
        throw NotYet("compensation " + compensation->name + " has returned " + event + " for a late success");
      return;
    }
  }
  throw Error(Disposition::park,
              std::string(result.GetDescriptor()->name()) + " arrived after its saga had gone on without it, and no " +
                  "compensation takes that event; write code for step " + run_.step.name +
                  " and retry, or reverse it by hand and discard this message",
              ReasonClass::business);
}

}  // namespace quadrille::runtime
