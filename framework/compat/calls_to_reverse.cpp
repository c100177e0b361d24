#include "compat/calls_to_reverse.hpp"

#include "compat/past_calls.hpp"
#include "core/utf8.hpp"

#include <algorithm>

namespace quadrille::runtime {

bool CallsToReverse::compensates(const std::string& step) const {
  return run_.part.declared().find_step(step)->compensated_by == run_.step.name;
}

std::vector<CallRecord> CallsToReverse::read(std::string_view step) {
  run_.database.before_outside_call();  // a batch would not see the results of its own steps
  std::vector<CallRecord> calls;
  run_.database.read([&](Transaction& transaction) {
    calls = past_calls(run_.part, transaction, *run_.part.declared().find_step(step), run_.cause);
  });
  const auto item = Scope::of(run_.cause.traceparent).item_text();
  std::erase_if(calls, [this](const CallRecord& call) {
    return (call.is_pending() && call.job == job()) || (is_wanted_ && compensates(call.step) && !is_wanted_(call));
  });
  for (const auto& call : calls) {
    // The items of another fan-out each choose among all calls.
    if (compensates(call.step) && !call.handed_over && (item.empty() || item == call.item))
      (run_.journal.handed_over[{call.saga_id, call.name}] = call).handed_over = true;
  }
  return calls;
}

bool CallsToReverse::has_call_to_reverse() {
  bool found = false;
  for (const auto& step : run_.part.declared().steps) {
    if (step.compensated_by != run_.step.name) continue;
    std::vector<CallRecord> calls;
    run_.database.read([&](Transaction& transaction) {
      if (!transaction.calls().of_saga(run_.cause.saga_id, step.name, "").empty())
        calls = past_calls(run_.part, transaction, step, run_.cause);
    });
    for (const auto& call : calls) {
      if (!call.stands() || call.job == job()) continue;
      run_.database.before_outside_call();  // a batch would not see the results of its own steps
      if (call.is_open() && call.is_unknown()) throw AwaitsCall(call, run_.now);
      if (call.is_open()) open_ = call;
      found = true;
    }
  }
  return found;
}

void CallsToReverse::await_outcome() {
  if (open_) stop(AwaitsCall(*open_, run_.now));
}

void CallsToReverse::abandon_run() {
  for (auto& call : records_)
    if (is_own(call) && call.stands()) abandon(call, run_.now);
  std::erase_if(run_.journal.handed_over, [this](const auto& entry) { return compensates(entry.second.step); });
}

void CallsToReverse::step_emits(const contract::EventType& event) {
  const bool has_caught = has_caught_error();
  std::vector<const CallRecord*> made;
  for (const auto& call : records_)
    if (is_own(call) && call.stands()) made.push_back(&call);
  const auto is_to_reverse = [this](const auto& entry) { return compensates(entry.second.step); };
  const auto wanted = std::ranges::count_if(run_.journal.handed_over, is_to_reverse);
  const bool goes_on = run_.step.leaves_open(event);
  // Nothing tells which call a reversal was for, so a part of them cannot be committed.
  const bool is_partial =
      goes_on ? has_caught || (wanted > 1 && made.size() > 1) : has_caught && std::cmp_less(made.size(), wanted);
  if (is_partial && wanted > 0 && !made.empty())
    stop(NeedsSettlement(*made.back(),
                         "may be a reversal, but the step returns " + event.short_name + " without finishing"));
  if (goes_on) {
    std::erase_if(run_.journal.handed_over, is_to_reverse);
  } else if (made.empty() && has_caught) {
    for (auto& [name, call] : run_.journal.handed_over) {
      if (!compensates(call.step) || !call.has_answer()) continue;
      call.handed_over = false;
      abandon(call, run_.now);
    }
  } else if (wanted > 0) {
    for (const auto& [index, error] : errors_)  // any of them may be a reversal
      if (!records_[index].has_answer()) abandon(records_[index], run_.now);
  }
}

std::vector<RecordedCall> CallsToReverse::calls_of(std::string_view step) {
  if (run_.part.declared().find_step(step) == nullptr)
    throw Error(Disposition::park,
                "step " + run_.step.name + " asks for the calls of '" + to_text(step) + "', which is not a step of " +
                    run_.part.name() + "; use the name of its rpc",
                ReasonClass::contract);
  std::vector<RecordedCall> calls;
  auto made = read(step);
  if (made.empty() && run_.step.kind != v1::COMPENSATION && step != run_.step.name)
    check_saga_of(*run_.part.declared().find_step(step));
  for (auto& call : made) {
    if (call.is_open() && call.is_unknown()) stop(AwaitsCall(call, run_.now));
    // Released programs also cancel a call that has failed, and one whose status code their step has rejected.
    const bool is_void = call.is_dismissed() || (call.is_void() && call.is_exact());
    const bool is_code = call.answer == "0" || call.answer_type == "int32";
    if (!call.has_answer() || (is_code && call.rejections >= CallRecord::max_rejections)) call.answer.reset();
    if (is_void || (call.handed_over && compensates(call.step)) ||
        std::ranges::count(calls, call.key(), &RecordedCall::key) > 0)
      continue;
    calls.push_back({call.key(), call.request, call.answer});
    listed_.push_back(std::move(call));
  }
  return calls;
}

void CallsToReverse::require_answers(bool only_records) {
  std::vector<CallRecord> missing;
  for (const auto& call : listed_)
    if (call.stands() && !call.answer && (!only_records || call.identity == CallRecord::derived_identity))
      apply(missing.emplace_back(call), CallEvent::not_answered);
  const bool is_lost = !missing.empty() && missing.back().identity == CallRecord::derived_identity;
  stop_for(std::move(missing), is_lost ? "stands for calls whose records are lost, and whose keys may differ"
                                       : "has no answer, which step " + run_.step.name + " needs");
}

void CallsToReverse::leave_to_operator(const std::string& why) {
  std::vector<CallRecord> calls;
  for (const auto& call : listed_)
    if (call.stands()) abandon(calls.emplace_back(call), run_.now);
  stop_for(std::move(calls), why);
}

void CallsToReverse::check_saga_of(const contract::Step& step) {
  const auto emitted = step.emits();
  const auto stream = run_.part.stream_of(run_.cause.key);
  bool is_elsewhere = false;
  run_.database.read([&](Transaction& transaction) {
    Event last;
    bool is_own = false;
    transaction.events().for_each(stream, [&](Event& event) {
      if (std::ranges::count(emitted, event.type) == 0) return;
      is_own |= event.saga_id == run_.cause.saga_id;
      last = std::move(event);
    });
    if (last.type.empty() || is_own) return;
    const auto& type = run_.part.event_type(last.type);
    for (const auto& call : transaction.calls().of_saga(last.saga_id, step.name, ""))
      is_elsewhere |= call.stands() && (call.is_exact() || (!type.shared && !type.failure));
  });
  if (is_elsewhere)
    stop(Error(Disposition::park,
               "step " + run_.step.name + " asks for the calls of " + step.name +
                   ", which ran in an earlier saga; put the provider's id into its event, and read that from the state",
               ReasonClass::contract));
}

}  // namespace quadrille::runtime
