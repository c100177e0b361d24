#include "runtime/runner/step_runner.hpp"

#include "contract/declared.hpp"
#include "contract/identity.hpp"
#include "contract/key_field.hpp"
#include "contract/later_results.hpp"
#include "contract/orchestration.hpp"
#include "core/trace_context.hpp"
#include "core/utf8.hpp"
#include "quadrille/detail/provider_stand_in.hpp"
#include "runtime/calls/proof_of_result.hpp"
#include "runtime/runner/result_by_hand.hpp"

#include <algorithm>
#include <array>

namespace quadrille::runtime {
namespace {

/// An orchestrator ignores a refusal that precedes its command. A step that has lost to one therefore repeats it.
MessagePtr repeated_refusal(const contract::Step& step, const history::Ruling& ruling, const detail::StepEntry& entry) {
  if (!step.is_commanded || step.outcomes.size() != 1) return nullptr;
  if (ruling.forbids != history::Rule::first_wins) return nullptr;
  if (ruling.because->step == &step || !ruling.because->type->failure) return nullptr;
  const auto* field = contract::field_of_type(*entry.outcome->GetDescriptor(), ruling.because->type->name);
  if (field == nullptr) return nullptr;
  MessagePtr outcome(entry.outcome->New());
  static_cast<void>(
      outcome->GetReflection()->MutableMessage(outcome.get(), field)->ParseFromString(ruling.because->payload));
  return outcome;
}

/// Each statement counts, because a SELECT can call a function that writes.
bool is_change(const control::v1::Effect& effect) {
  return std::ranges::contains(std::array{"sql", "add", "hold", "release", "settle"}, effect.function());
}

}  // namespace

MessagePtr StepRunner::run(const detail::StepEntry& entry, const Message& trigger, Step& step,
                           const detail::StepCode& code) {
  MessagePtr outcome;
  if (run_.cause.withdraws) {
    withdrawals_.retry(code);  // a timer repeats only the withdrawal that has failed, and not the step
  } else {
    read_notice(code);
    outcome = notice_ ? run_for_notice(entry, trigger, step, code) : run_and_withdraw(entry, trigger, step, code);
  }
  if (outcome) return outcome;
  static_cast<void>(step.already_recorded());
  return MessagePtr(entry.outcome->New());
}

void StepRunner::read_notice(const detail::StepCode& code) {
  if (!code.read) return;
  notes_.has_code = true;
  auto meaning = code.read();
  if (notes_.has_code)
    notice_.emplace(run_, calls_, admission_, std::move(meaning));
  else if (!run_.step.finishes.empty())
    throw Error(Disposition::stop,
                "step " + run_.step.name + " has no reader; override " + contract::reader_function(run_.step));
}

const Meaning& StepRunner::meaning() const {
  if (notice_) return notice_->meaning();
  throw Error(Disposition::park, "step " + run_.step.name + " asks for its meaning(), but has no reader",
              ReasonClass::contract);
}

MessagePtr StepRunner::run_for_notice(const detail::StepEntry& entry, const Message& notice, Step& step,
                                      const detail::StepCode& code) {
  const auto& read = notice_.value();  // NOLINT(bugprone-unchecked-optional-access)
  if (read.verdict() == NoticeVerdict::park_for_operator) throw Error(Disposition::park, read.meaning().reason);
  if (read.verdict() == NoticeVerdict::read_again)
    throw Error(Disposition::retry, contract::reader_function(run_.step) +
                                        " reads the notice as still open, although an earlier attempt has made a call");
  read.require_payment_field(notice);
  if (read.verdict() != NoticeVerdict::run && read.verdict() != NoticeVerdict::run_late) {
    if (read.verdict() == NoticeVerdict::end_withdrawal) calls_.close_withdrawal();
    objection_ = read.objection();
    has_only_read_ = true;
    return nullptr;
  }
  // After a withdrawal, a failure runs only to finish the calls of its earlier attempt.
  const bool keeps_no_changes = read.is_late_failure() && read.is_closed();
  if (keeps_no_changes) run_.database.begin_tentative();
  auto outcome = run_and_withdraw(entry, notice, step, code);
  if (keeps_no_changes) run_.database.discard_changes();
  if (!outcome || notes_.has_nothing_new) return nullptr;
  read.check(*outcome);
  // The provider has reported the result, so an operator no longer has to look after a withdrawal that it has refused.
  if (read.brings_first_result()) calls_.close_withdrawal();
  const bool closes = read.is_late_failure() && !read.is_closed() && notes_.closing_changes > 0;
  if (closes && !run_.cause.is_scenario) write_proof_of_closing(run_.database, run_.cause.id);
  return read.verdict() == NoticeVerdict::run ? std::move(outcome) : read.as_late(*outcome);
}

MessagePtr StepRunner::run_and_withdraw(const detail::StepEntry& entry, const Message& trigger, Step& step,
                                        const detail::StepCode& code) {
  if (run_.cause.ended_wait) {
    objection_ = "its wait is over, and no " + contract::reader_function(run_.step) + " tells a repetition from news";
    return nullptr;
  }
  if (withdrawals_.needs_confirmation()) run_.database.begin_tentative();
  auto outcome = run_code(entry, trigger, step, code);
  if (notes_.has_nothing_new || withdrawals_.after_rival(code, *outcome)) return outcome;
  run_.database.discard_changes();
  is_discarded_ = true;
  objection_ = "what the saga waits for is on its way, and cannot be withdrawn";
  return nullptr;
}

MessagePtr StepRunner::run_code(const detail::StepEntry& entry, const Message& trigger, Step& step,
                                const detail::StepCode& code) {
  using detail::Signature;
  const auto& declared = run_.step;
  const auto skip = [&] {
    static_cast<void>(step.already_recorded());
    return MessagePtr(entry.outcome->New());
  };
  // Null if the participant's class does not have this signature.
  const auto call = [&](Signature signature, const Message* undone = nullptr) -> MessagePtr {
    notes_.has_code = true;
    auto outcome = code.call(signature, undone);
    if (!notes_.has_code) return nullptr;
    return outcome ? std::move(outcome) : nothing_undone(declared, entry, trigger);
  };
  const auto required = [&](MessagePtr outcome) {
    if (!outcome) throw Error(Disposition::stop, "step " + declared.name + " has no code; override its function");
    return outcome;
  };

  admission_.note_trigger(trigger);
  if (run_.cause.by_hand) return outcome_by_hand(run_, admission_, entry, trigger);
  const auto verdict = admission_.verdict();
  if (verdict == StepAdmission::Verdict::forbidden) {
    objection_ = admission_.ruling().because == nullptr ? "a rival had decided first" : admission_.ruling().reason();
    auto refusal = repeated_refusal(declared, admission_.ruling(), entry);
    return refusal ? std::move(refusal) : skip();
  }
  withdrawals_.before_compensation(code);
  if (!code.call) return admission_.is_out_of_turn() ? skip() : pass_on(entry, trigger);  // the step has no code
  if (declared.kind == v1::COMPENSATION && verdict == StepAdmission::Verdict::nothing_to_undo) {
    admission_.check_nothing_remains();
    return nothing_undone(declared, entry, trigger);
  }

  // A function that takes the state can see by itself that a start is repeated, or that a command precedes its wait.
  // One that takes only its trigger cannot, so the runtime skips it, unless it has no event to record out of turn.
  if (auto outcome = call(Signature::trigger_and_state)) return outcome;
  if (!declared.emits().empty() && admission_.is_out_of_turn()) return skip();
  if (auto outcome = call(Signature::trigger)) return outcome;
  // Without code of its own, the step that takes a late success has the waiting step's compensation undo it.
  if (const auto* finisher = contract::late_step_of(run_.part.declared(), declared)) {
    undo_late(*finisher, trigger, code);
    return pass_on(entry, trigger);
  }
  if (entry.undone == nullptr) return required(nullptr);
  return undo_each(entry, trigger, [&](const Message& undone) {
    auto outcome = call(Signature::undone_and_trigger, &undone);
    return required(outcome ? std::move(outcome) : call(Signature::undone, &undone));
  });
}

// The result of a step without code: its event, with the fields that it shares by name with its trigger and with the
// event that the contract tells it to copy.
MessagePtr StepRunner::pass_on(const detail::StepEntry& entry, const Message& trigger) {
  const auto& declared = run_.step;
  // Its trigger's amounts would report a refund of what was never charged.
  const bool has_only_its_trigger = declared.copies.empty() && entry.reason.empty() && !declared.cancels;
  if (has_only_its_trigger && admission_.verdict() == StepAdmission::Verdict::nothing_to_undo)
    return nothing_undone(declared, entry, trigger);
  MessagePtr event(entry.outcome->New());
  if (!declared.cancels) detail::copy_with_member(trigger, *event);  // a client gives only the reason
  if (!declared.copies.empty())
    for (const auto& bytes : admission_.events())
      detail::copy_with_member(*run_.part.parse(declared.copies, bytes), *event);
  if (!entry.reason.empty())
    event->GetReflection()->SetString(event.get(), event->GetDescriptor()->FindFieldByName("reason"),
                                      cancel_reason(trigger, entry.reason));
  return event;
}

std::string StepRunner::cancel_reason(const Message& trigger, std::string_view usual) const {
  // Clients may see the end event, so it never has the note that older releases have put into the scope.
  std::string reason = run_.scope.operator_reason().empty() ? "" : cancelled_by_operator;
  if (const auto* field = trigger.GetDescriptor()->FindFieldByName("reason");
      run_.step.cancels && field != nullptr && contract::is_single_string(*field))
    reason = to_text(string_field(trigger, "reason"));
  if (constexpr std::size_t max_bytes = 1000; reason.size() > max_bytes)
    throw Error(Disposition::park, "the reason has more than " + std::to_string(max_bytes) + " bytes; shorten it");
  return reason.empty() ? std::string(usual) : reason;
}

MessagePtr StepRunner::undo_each(const detail::StepEntry& entry, const Message& trigger,
                                 const std::function<MessagePtr(const Message&)>& code) {
  const auto& declared = run_.step;
  const auto events = admission_.events();
  const auto& type = *entry.undone->GetDescriptor();
  const auto emitted = declared.emits().size();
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
    auto outcome = code(*run_.part.parse(std::string(type.full_name()), events[index]));
    if (emitted > 1 && last && choice_of(*last) != choice_of(*outcome))
      throw Error(Disposition::park,
                  "the compensation returned different events for the events that it undoes, but records one result; "
                  "throw an exception to try all of them again, or trigger it once for each item",
                  ReasonClass::contract);
    last = std::move(outcome);
  }
  return last ? std::move(last) : nothing_undone(declared, entry, trigger);
}

void StepRunner::undo_late(const contract::Step& finisher, const Message& late, const detail::StepCode& code) {
  const auto& result = late.GetReflection()->GetMessage(late, late.GetDescriptor()->FindFieldByName("result"));
  if (const auto* compensation = run_.part.declared().find_step(finisher.compensated_by);
      compensation != nullptr && code.undo) {
    // The compensation's real trigger is another participant's event, which this one has not stored.
    const auto trigger = run_.part.parse(compensation->input, "");
    const auto skips_other_types = [](const auto& from, const auto& to) { return !detail::same_type(from, to); };
    detail::copy_by_name(result, *trigger, skips_other_types);
    if (const auto* reason = trigger->GetDescriptor()->FindFieldByName("reason");
        reason != nullptr && contract::is_single_string(*reason))
      trigger->GetReflection()->SetString(trigger.get(), reason, "arrived too late");
    for (const auto signature : {detail::Signature::undone_and_trigger, detail::Signature::undone}) {
      notes_.has_code = true;
      const auto outcome = code.undo(run_.part.step(compensation->name).index, signature, *trigger, result);
      if (!notes_.has_code) continue;  // the class does not have this signature
      // An open event means that nothing is undone yet, and no further trigger would come for a late success.
      const std::string event(outcome ? detail::unwrapped(*outcome).GetDescriptor()->name() : "");
      if (std::ranges::contains(compensation->open_events, event))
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

bool is_refusal(const Part& part, const contract::Step& step, const std::multiset<std::string>& events) {
  const auto fails = [&](const std::string& name) { return part.event_type(name).failure; };
  const auto has_failed = [&](const std::string& name) { return fails(name) && events.contains(name); };
  bool has_refused = false;
  for (const auto& group : step.outcomes) {
    if (group.repeated || std::ranges::none_of(group.events, fails)) continue;
    if (std::ranges::none_of(group.events, has_failed)) return false;  // this success may need the holds
    has_refused = true;
  }
  return has_refused;
}

MessagePtr nothing_undone(const contract::Step& step, const detail::StepEntry& entry,
                          const google::protobuf::Message& trigger) {
  return detail::first_outcome(entry, trigger, contract::is_event(*entry.outcome->GetDescriptor()), step.open_events);
}

void StepRunner::before_call() { ++notes_.begun_calls; }

void StepRunner::note_effect(const control::v1::Effect& effect) {
  has_lost_answer_ |= effect.answer() == detail::lost_word;
  has_own_effect_ |= !is_withdrawing();
  const bool may_close_payment = is_withdrawing() || (notice_ && notice_->is_late_failure());
  if (may_close_payment && is_change(effect)) ++notes_.closing_changes;
  notes_.has_database_error = effect.exception() != control::v1::Effect::NONE && effect.function() != "outside";
}

void StepRunner::log(detail::LogLevel level, std::string_view text) const {
  static constexpr std::array levels{telemetry::Level::debug, telemetry::Level::info, telemetry::Level::warn,
                                     telemetry::Level::error};
  const auto& cause = run_.cause;
  const auto* log = run_.part.step_log();
  if (log == nullptr) return;
  telemetry::Fields fields{
      .saga = cause.saga_id, .step = run_.step.name, .event = cause.id, .trace = trace_id(cause.traceparent)};
  run_.database.log([log, level, line = std::string(text), fields = std::move(fields)] {
    log->record(levels.at(static_cast<std::size_t>(level)), line, fields);
  });
}

void StepRunner::send(detail::OutsideCall& call) {
  if (!call.is_read && run_.cause.is_paid)
    throw Error(Disposition::park, "the withdrawal was not sent again, because the success has arrived");
  calls_.prepare(call.requires_json ? "json" : call.answer_type);
  if (is_in_call_) {  // the next run skips the function around this call
    run_.database.before_outside_call(AfterReads::stay_open);
    return reach_outside(call, nullptr);
  }
  auto& results = run_.journal.calls.results;
  const auto place = run_.journal.calls_so_far++;
  const bool is_new = place >= results.size();
  auto request = (call.is_read ? "read " : "call ") + std::string(call.provider) + "\n" + std::string(call.request);
  if (!is_new && results[place].has_ended && results[place].request == request)
    return reach_outside(call, &results[place]);
  // The run has left the path of the earlier ones.
  for (auto later = place; later < results.size(); ++later) results[later].has_ended = false;

  run_.database.before_outside_call(is_new ? AfterReads::release_connection : AfterReads::stay_open);
  if (is_new) results.resize(place + 1);
  auto& result = results[place] = {.request = std::move(request)};
  const auto earlier_changes = changes_.size();
  is_in_call_ = true;
  try {
    reach_outside(call, nullptr);
  } catch (const std::exception&) {
    result.error = std::current_exception();
  } catch (...) {
    is_in_call_ = false;
    throw;
  }
  is_in_call_ = false;
  const bool is_own_error = calls_.is_stopped() || run_.database.has_failed();
  const bool has_own_effects = call.is_read && changes_.size() != earlier_changes;  // which a repetition would lack
  result.has_ended = !has_own_effects && (!result.error || !is_own_error);
  result.answer = call.answer;
  result.response = call.response;
  if (result.error) std::rethrow_exception(result.error);
}

void StepRunner::reach_outside(detail::OutsideCall& call, const EarlierResult* earlier) {
  const auto function = [&](std::string key) {
    if (earlier != nullptr) return earlier->repeat(call);
    std::string answer;
    calls_.reach_provider(std::string(call.provider), [&] { answer = call.function(std::move(key)); });
    return answer;
  };
  call.terms.has_earlier_result = earlier != nullptr;
  // A read changes nothing at its provider, so it needs neither an idempotency key nor a record.
  call.answer = call.is_read ? function("") : calls_.call(call.request, function, call.terms);
}

void StepRunner::step_threw(bool by_effect, bool after_call) {
  if (by_effect && after_call) calls_.call_threw();
  calls_.step_threw(by_effect);
}

std::optional<RunChanges::Ending> StepRunner::ending_without_compensation(
    std::span<const contract::EventType* const> events) const {
  const auto& step = run_.step;
  if (events.empty() || run_.part.orchestrates()) return std::nullopt;
  const auto is_pending = [&](const auto* event) { return event->name == step.pending; };
  if (std::ranges::any_of(events, is_pending)) return RunChanges::Ending::wait;

  std::multiset<std::string> results;
  for (const auto* event : events)
    if (step.is_result(event->name)) results.insert(event->name);
  // A timeout or a compensation whose only event is a failure has no choice, and so does not refuse.
  const auto is_success = [&](const std::string& event) { return !run_.part.event_type(event).failure; };
  const bool has_choice = std::ranges::any_of(step.emits(), is_success);
  if (has_choice && is_refusal(run_.part, step, results)) return RunChanges::Ending::refusal;

  const auto decides_the_saga = [](const auto* event) { return event->failure || event->is_end(); };
  if (step.kind != v1::QUERY || std::ranges::any_of(events, decides_the_saga)) return std::nullopt;
  return run_.part.step(step.name).outside_sagas ? std::nullopt : std::optional(RunChanges::Ending::query);
}

void StepRunner::review(std::span<Message* const> events) {
  admission_.check_partial_undo();
  std::vector<const contract::EventType*> types;
  types.reserve(events.size());
  for (const auto* event : events) types.push_back(&run_.part.event_type(std::string(event->GetTypeName())));
  if (const auto ending = changes_.size() == 0 ? std::nullopt : ending_without_compensation(types))
    changes_.require_none_left(run_.step, *ending, run_.database);
  for (const auto& key : calls_.step_emits(types))
    log(detail::LogLevel::warn, "the step refuses after its call " + key +
                                    "; `quadrille calls list` shows it until it is dismissed. If nothing is left to "
                                    "reverse, call step.needs_no_reversal() before the refusal");
}

}  // namespace quadrille::runtime
