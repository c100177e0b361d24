// The part of StepRunner that concerns steps whose result comes later.
#include "contract/key_field.hpp"
#include "contract/orchestration.hpp"
#include "runtime/steps/personal_text.hpp"
#include "runtime/steps/step_runner.hpp"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>

namespace quadrille::runtime {
namespace {

/// The event itself, or the success that the step's late event holds.
const google::protobuf::Message& success_in(const contract::Step& step, const google::protobuf::Message& event) {
  if (event.GetTypeName() != step.late) return event;
  return event.GetReflection()->GetMessage(event, event.GetDescriptor()->FindFieldByName("result"));
}

/// No field that both have set differs. A success that came at once often has other fields than that of its notice.
bool are_consistent(const Part& part, const google::protobuf::Message& one, const google::protobuf::Message& other) {
  const std::string type(one.GetTypeName());
  if (type != other.GetTypeName()) return false;
  // Parsing two messages in a row merges them, and the second one wins.
  return google::protobuf::util::MessageDifferencer::Equals(
      *part.parse(type, one.SerializeAsString() + other.SerializeAsString()),
      *part.parse(type, other.SerializeAsString() + one.SerializeAsString()));
}

/// `outcome` is an event, or a message that holds events.
bool ends_wait(const Part& part, const google::protobuf::Message& outcome, const contract::Step& finisher) {
  const std::string type(outcome.GetTypeName());
  if (part.model().find_event(type) != nullptr) return part.rules().decides(type, finisher);
  std::vector<const google::protobuf::FieldDescriptor*> fields;
  outcome.GetReflection()->ListFields(outcome, &fields);
  return std::ranges::any_of(fields, [&](const auto* field) {
    const auto* event = field->message_type();
    return event != nullptr && part.rules().decides(std::string(event->full_name()), finisher);
  });
}

}  // namespace

std::string StepRunner::objection_to(const Message& outcome) const {
  if (has_nothing_new_) return {};
  const auto& event = detail::unwrapped(outcome);
  const auto* type = run_.part.model().find_event(std::string(event.GetTypeName()));
  if (type == nullptr) return "it brings no event";
  const auto* earlier = admission_.ruling().because;
  const auto brings = "it brings " + type->short_name;
  if (earlier == nullptr || earlier->type->failure || std::ranges::count(run_.step.emits(), earlier->type->name) == 0)
    return type->failure ? "" : brings + " after its wait has ended";
  if (type->failure) return brings + " after " + earlier->type->short_name;
  const auto recorded = run_.part.parse(earlier->type->name, earlier->payload);
  if (are_consistent(run_.part, success_in(run_.step, *recorded), success_in(run_.step, event))) return {};
  return brings + " with other values than the recorded " + earlier->type->short_name;
}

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

void StepRunner::withdraw_pending(const detail::StepCode& code, const Message* outcome) {
  for (const auto* pending : admission_.ruling().to_withdraw)
    for (const auto& finisher : run_.part.declared().steps) {
      if (!code.withdraw || finisher.finishes.empty() || finisher.continues.front() != pending->type->name) continue;
      const bool undoes = finisher.compensated_by == run_.step.name;
      if (outcome == nullptr ? !undoes : undoes || !ends_wait(run_.part, *outcome, finisher)) continue;
      const auto event = run_.part.parse(pending->type->name, pending->payload);
      try {
        // A success that still arrives is undone, so neither the saga nor an operator has to try again.
        calls_.without_obligation([&] { code.withdraw(run_.part.step(finisher.name).index, *event); });
      } catch (const std::exception& error) {
        if (run_.database.has_failed()) throw;
        log(detail::LogLevel::warn, "the saga goes on although " + pending->type->short_name +
                                        " may not be withdrawn: " + without_personal(error.what(), *event));
      }
    }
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
