// The part of StepCalls that gives a step the calls of another one.
#include "core/utf8.hpp"
#include "runtime/calls/past_calls.hpp"
#include "runtime/calls/step_calls.hpp"

#include <algorithm>

namespace quadrille::runtime {

bool StepCalls::compensates(const std::string& step) const {
  return run_.part.declared().find_step(step)->compensated_by == run_.step.name;
}

std::vector<CallRecord> StepCalls::read(std::string_view step) {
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

void StepCalls::begin_part(std::function<bool(const CallRecord&)> wanted) {
  step_returned();
  first_.reset();
  bare_.reset();
  is_wanted_ = std::move(wanted);
}

bool StepCalls::has_call_to_reverse() {
  bool found = false;
  for (const auto& step : run_.part.declared().steps) {
    if (step.compensated_by != run_.step.name) continue;
    std::vector<CallRecord> calls;
    run_.database.read([&](Transaction& transaction) {
      if (!transaction.calls().of_saga(run_.cause.saga_id, step.name, "").empty())
        calls = past_calls(run_.part, transaction, step, run_.cause);
    });
    for (const auto& call : calls) {
      if (!may_stand(call) || call.job == job()) continue;
      run_.database.before_outside_call();  // a batch would not see the results of its own steps
      if (call.is_open() && call.is_unknown()) throw AwaitsCall(call, run_.now);
      found = true;
    }
  }
  return found;
}

void StepCalls::abandon_run() {
  for (auto& call : records_)
    if (is_own(call) && may_stand(call)) abandon(call, run_.now);
  std::erase_if(run_.journal.handed_over, [this](const auto& entry) { return compensates(entry.second.step); });
}

std::vector<RecordedCall> StepCalls::calls_of(std::string_view step) {
  if (run_.part.declared().find_step(step) == nullptr)
    throw Error(Disposition::park,
                "step " + run_.step.name + " asks for the calls of '" + to_text(step) + "', which is not a step of " +
                    run_.part.name() + "; use the name of its rpc",
                ReasonClass::contract);
  std::vector<RecordedCall> calls;
  for (auto& call : read(step)) {
    if (call.is_open() && call.is_unknown()) {
      run_.journal.handed_over.clear();  // in case the step catches this
      throw AwaitsCall(call, run_.now);
    }
    if (call.status != Status::dismissed && !(call.handed_over && compensates(call.step)) &&
        std::ranges::count(calls, call.key(), &RecordedCall::key) == 0)
      calls.push_back({listed_keys_.emplace_back(call.key()), std::move(call.request),
                       call.is_unknown() || call.status == Status::failed ? std::nullopt : std::move(call.answer)});
  }
  return calls;
}

std::string StepCalls::key_of(std::string_view step) {
  auto key = run_.cause.saga_id + ":" + std::string(step) + ":do";
  if (run_.part.declared().find_step(step) == nullptr) return key;  // of another participant
  bool replaced = false;  // the first call of the latest run has left nothing, so its successor stands for it
  for (const auto& call : read(step)) {
    if (call.position != 1 && !replaced) continue;
    key = call.key();
    replaced = call.status == Status::dismissed || (call.status == Status::failed && !is_rejected(call));
  }
  // The compensation does not learn the keys of the step's further calls. People are shown them instead.
  for (auto& [name, call] : run_.journal.handed_over) {
    if (call.step != step || call.position <= std::max(call.shared, 1U) || call.status == Status::dismissed ||
        call.key() == key)
      continue;
    call.handed_over = false;
    call.command_hash.clear();
    abandon(call, run_.now);
  }
  return key;
}

}  // namespace quadrille::runtime
