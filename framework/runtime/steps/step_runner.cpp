#include "runtime/steps/step_runner.hpp"

#include "contract/declared.hpp"

#include <algorithm>

namespace quadrille::runtime {

MessagePtr StepRunner::run(const detail::StepEntry& entry, const Message& trigger, Step& step,
                           const detail::StepCode& code) {
  using detail::Signature;
  const auto& declared = run_.step;
  const bool emits = !declared.emits().empty();
  const auto skip = [&] {
    static_cast<void>(step.already_recorded());
    return MessagePtr(entry.outcome->New());
  };
  // Null if the participant's class does not have this signature.
  const auto call = [&](Signature signature, const Message* undone = nullptr) -> MessagePtr {
    has_code_ = true;
    auto outcome = code.call(signature, undone);
    if (!has_code_) return nullptr;
    return emits ? std::move(outcome) : nothing_undone(declared, entry, trigger);
  };
  const auto required = [&](MessagePtr outcome) {
    if (!outcome) throw Error(Disposition::stop, "step " + declared.name + " has no code; override its function");
    return outcome;
  };

  const auto verdict = admission_.verdict();
  if (verdict == StepAdmission::Verdict::forbidden) return skip();
  if (declared.kind == v1::COMPENSATION && !code.early_run) calls_.await_steps_to_undo();
  if (declared.passes_on) return admission_.is_out_of_turn() ? skip() : pass_on(entry, trigger);
  if (declared.kind == v1::COMPENSATION && verdict == StepAdmission::Verdict::nothing_to_undo) {
    if (code.early_run) code.early_run();
    return nothing_undone(declared, entry, trigger);
  }

  if (auto outcome = call(Signature::trigger_and_state)) return outcome;
  if (emits && admission_.is_out_of_turn()) return skip();
  if (auto outcome = call(Signature::trigger); outcome || entry.undone == nullptr) return required(std::move(outcome));
  return undo_each(entry, trigger, [&](const Message& undone) {
    auto outcome = call(Signature::undone_and_trigger, &undone);
    return required(outcome ? std::move(outcome) : call(Signature::undone, &undone));
  });
}

MessagePtr StepRunner::pass_on(const detail::StepEntry& entry, const Message& trigger) {
  // The state of a shared aggregate would add up the amounts of an event that has undone nothing.
  if (run_.step.kind == v1::COMPENSATION && entry.has_own_state &&
      admission_.verdict() == StepAdmission::Verdict::nothing_to_undo && run_.part.event_type(run_.step.output).shared)
    return nothing_undone(run_.step, entry, trigger);
  MessagePtr event(entry.outcome->New());
  detail::copy_with_member(trigger, *event);
  if (!run_.step.copies.empty())
    for (const auto& bytes : admission_.events())
      detail::copy_with_member(*run_.part.parse(run_.step.copies, bytes), *event);
  if (!entry.reason.empty())
    event->GetReflection()->SetString(event.get(), event->GetDescriptor()->FindFieldByName("reason"),
                                      std::string(entry.reason));
  return event;
}

MessagePtr StepRunner::undo_each(const detail::StepEntry& entry, const Message& trigger,
                                 const std::function<MessagePtr(const Message&)>& code) {
  const auto events = admission_.events();
  const auto& type = *entry.undone->GetDescriptor();
  const auto emitted = run_.step.emits().size();
  if (entry.has_own_state && emitted > 0 && events.size() > 1)
    throw Error(Disposition::park,
                "the compensation undoes " + std::to_string(events.size()) + " events " + std::string(type.name()) +
                    ", but records one result for the state; let it take its trigger, the Step and the state instead",
                ReasonClass::contract);
  const auto choice_of = [](const Message& outcome) {
    std::vector<const google::protobuf::FieldDescriptor*> fields;
    outcome.GetReflection()->ListFields(outcome, &fields);
    return fields;
  };
  MessagePtr last;
  for (auto index = events.size(); index-- > 0;) {
    undone_index_ = index;
    if (older_) older_->begin_undoing(index);
    auto outcome = code(*run_.part.parse(std::string(type.full_name()), events[index]));
    if (emitted > 1 && last && choice_of(*last) != choice_of(*outcome))
      throw Error(Disposition::park,
                  "the compensation returned different events for the events that it undoes, but records one result; "
                  "throw an exception to try all of them again, or trigger it once for each item",
                  ReasonClass::contract);
    last = std::move(outcome);
  }
  return last ? std::move(last) : nothing_undone(run_.step, entry, trigger);
}

MessagePtr nothing_undone(const contract::Step& step, const detail::StepEntry& entry,
                          const google::protobuf::Message& trigger) {
  using google::protobuf::FieldDescriptor;
  const auto skips = [&](const FieldDescriptor& source, const FieldDescriptor& target) {
    return !detail::same_type(source, target) || std::ranges::count(entry.left_empty, std::string(target.name())) > 0;
  };
  MessagePtr outcome(entry.outcome->New());
  const auto& type = *outcome->GetDescriptor();
  const bool is_event = contract::is_event(type);
  if (is_event) detail::copy_with_member(trigger, *outcome, skips);
  const auto& reflection = *outcome->GetReflection();
  for (int i = 0; !is_event && i < type.field_count(); ++i) {
    const auto* field = type.field(i);
    const auto* choice = field->real_containing_oneof();
    // Nothing is the only member without fields. An event takes its place, so that the saga goes on.
    const auto* chosen = choice == nullptr ? nullptr : reflection.GetOneofFieldDescriptor(*outcome, choice);
    if (!field->is_repeated() && (chosen == nullptr || chosen->message_type()->field_count() == 0 ||
                                  std::ranges::count(step.open_events, chosen->message_type()->name()) > 0))
      detail::copy_with_member(trigger, *reflection.MutableMessage(outcome.get(), field), skips);
  }
  return outcome;
}

void StepRunner::before_call() {
  if (older_) older_->before_call();
}

void StepRunner::send(detail::OutsideCall& call) {
  if (call.older) return call.older(&older());
  calls_.prepare(call.answer_type);
  if (older_ && !call.is_read) older_->before_sending();
  call.answer = call.is_read ? call.function("") : calls_.call(call.request.value_or(""), call.function);
}

OlderRun& StepRunner::older_run() {
  if (!older_) older_ = make_older_run(*this);
  return *older_;
}

StepDatabase& StepRunner::database() {
  // Only the older signature runs although a rule forbids it.
  return older_ || admission_.is_forbidden() ? older_run().database() : run_.database;
}

void StepRunner::step_returned() {
  if (older_) older_->step_returned();
  calls_.step_returned();
}

void StepRunner::step_threw(bool by_effect, bool after_call) {
  if (older_) older_->step_threw(by_effect, after_call);
  calls_.step_threw(by_effect);
}

std::string StepRunner::review(std::span<Message* const> events) {
  admission_.check_partial_undo();
  for (const auto* event : events) calls_.step_emits(run_.part.event_type(std::string(event->GetTypeName())));
  return older_ || (admission_.is_forbidden() && !events.empty()) ? older_run().review(events) : "";
}

}  // namespace quadrille::runtime
