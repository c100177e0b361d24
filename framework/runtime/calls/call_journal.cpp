#include "runtime/calls/call_journal.hpp"

#include "core/key.hpp"
#include "core/percent_encoding.hpp"
#include "core/withdrawal.hpp"

#include <algorithm>
#include <tuple>

namespace quadrille::runtime {
namespace {

/// An open call holds up its key as long as a running step can by default.
constexpr std::chrono::minutes open_call_patience{5};

/// A step of a newer version of the participant is taken to be one that matters.
v1::StepKind kind_of_caller(const Part& part, const CallRecord& call) {
  const auto* step = part.declared().find_step(call.step);
  return step == nullptr ? v1::COMPENSATABLE : step->kind;
}

/// Of an open call. Nothing can reverse the call of a pivot, so that also decides when it is answered.
bool decides_saga(const Part& part, const CallRecord& call) {
  const auto kind = kind_of_caller(part, call);
  return kind == v1::PIVOT || (kind == v1::COMPENSATABLE && call.is_unknown());
}

/// False if the step cannot turn the saga against its pivot, and leaves nothing that only a compensation would undo.
bool may_oppose(const Part& part, const std::string& name, const contract::Step& pivot) {
  const auto* step = part.declared().find_step(name);
  if (step == nullptr || step->start == contract::Start::timer || step->is_rival_of(pivot) ||
      (step->kind != v1::QUERY && step->kind != v1::OBSERVER && step->kind != v1::RETRIABLE))
    return true;
  return std::ranges::any_of(step->emits(), [&](const std::string& event) {
    const auto& type = part.event_type(event);
    return type.failure || type.is_end();
  });
}

/// Whether an event of `step` could keep `caller` from running again, although the two are no rivals.
bool may_stop(const Part& part, const contract::Step& step, const contract::Step& caller) {
  if (std::ranges::count(step.stops, caller.name) > 0) return true;
  if (step.compensated_by == caller.name) return true;  // another item would change what it has begun to undo
  if (!caller.finishes.empty()) return &step == &caller;
  for (const auto& finisher : part.declared().steps) {
    const auto withdraws = [&](const contract::Step& one) {
      return one.name == finisher.compensated_by || (one.is_rival_of(finisher) && one.name != finisher.finishes);
    };
    // The caller would then have nothing left to withdraw.
    if (!finisher.finishes.empty() && withdraws(step) && withdraws(caller)) return true;
  }
  const auto is_end = [&](const std::string& event) { return part.event_type(event).is_end(); };
  const bool needs_open_saga = std::ranges::any_of(caller.emits(), is_end) || !caller.continues.empty();
  return needs_open_saga && std::ranges::any_of(step.emits(), is_end);
}

/// These steps of the call's saga wait for it without a time limit. Others may be what its job is waiting for.
bool must_await(const Part& part, const CallRecord& call, const std::set<std::string>& steps) {
  const auto* caller = part.declared().find_step(call.step);
  if (caller == nullptr) return decides_saga(part, call);
  // In the older base classes, its compensation may cancel it by its key, or wait for its answer.
  if (steps.contains(caller->compensated_by)) return part.steps_obey_rules();
  const auto stops_caller = [&](const std::string& name) {
    const auto* step = part.declared().find_step(name);
    return step != nullptr && may_stop(part, *step, *caller);
  };
  // A poll may never end, and a query leaves nothing to undo.
  if (part.steps_obey_rules() && call.is_exact() && !call.is_poll() && std::ranges::any_of(steps, stops_caller))
    return true;
  if (caller->kind == v1::OBSERVER || (call.is_poll() && !call.is_exact())) return false;
  if (caller->kind == v1::QUERY && !call.is_exact() && !caller->timeout) return false;  // a released poll
  return std::ranges::any_of(steps, [&](const std::string& name) {
    const auto* step = part.declared().find_step(name);
    if (decides_saga(part, call) && (call.is_unknown() || may_oppose(part, name, *caller))) return true;
    if (step == nullptr) return false;
    // A later result would change what the compensation has begun to undo.
    if (const auto* first = part.declared().find_step(step->finishes);
        first != nullptr && first->compensated_by == caller->name)
      return true;
    return step->is_rival_of(*caller) || (step == caller && step->kind == v1::COMPENSATION);
  });
}

}  // namespace

CallStatus status_after(CallStatus status, CallEvent event) {
  using enum CallStatus::State;
  using enum CallStatus::Source;
  if (event == CallEvent::dismissed) return {voided, operator_};
  if (event == CallEvent::confirmed) return {answered, operator_};
  if (event == CallEvent::answered) return {answered, function};
  if (event == CallEvent::only_read) return {voided, function};
  if (event == CallEvent::sent) return {unknown, no_one};
  return event == CallEvent::not_answered || status.state == unknown ? CallStatus{unknown, function} : status;
}

void apply(CallRecord& call, CallEvent event, std::optional<std::string> answer) {
  call.status = status_after(call.status, event);
  if ((call.is_void() && !call.is_dismissed()) || event == CallEvent::confirmed) call.rejections = 0;
  if (event != CallEvent::answered && event != CallEvent::confirmed) return;
  call.answer = std::move(answer);
  call.thrown = CallRecord::Thrown::nothing;
}

NeedsSettlement::NeedsSettlement(const CallRecord& call, const std::string& why)
    : Error(Disposition::park,
            "the call " + call.key() + " of step " + call.step + " " + why +
                "; check it at the provider, reverse it if necessary, and run `quadrille calls settle`"),
      key(call.key()) {}

void CallJournal::leave_out_answers(TimePoint now) {
  if (!calls.discarded) return;
  for (std::size_t i = 0; i < calls.records.size(); ++i) {
    auto& call = calls.records[i];
    if (reached.contains(i) || !call.stands() || !call.has_provider_answer()) continue;
    const auto may_be_reversed = [&](std::size_t index) {
      const auto& earlier = calls.records[index];
      return earlier.stands() && earlier.position < call.position &&
             (calls.discarded->may_have_reversed || call.names(earlier));
    };
    if (std::ranges::any_of(reached, may_be_reversed)) continue;
    abandon(call, now);
    left_out.insert(i);
    unsaved.insert(i);
  }
}

void CallJournal::check_none_is_left(const Part& part) const {
  for (std::size_t i = 0; i < calls.records.size(); ++i) {
    const auto& left = calls.records[i];
    if (reached.contains(i) || left_out.contains(i) || !left.stands() ||
        ((!left.is_exact() || left.is_poll()) && kind_of_caller(part, left) == v1::QUERY))
      continue;
    if (!left.is_confirmed() && ((left.is_open() && !undecided.contains(i)) || left.is_exact()))
      throw NeedsSettlement(left, "may have been applied, but the step no longer makes it");
    // The answer of a call outlives its reversal, so only an operator's answer can be trusted then.
    for (const auto index : reached) {
      const auto& call = calls.records[index];
      if (!call.stands() || call.is_confirmed()) continue;
      if (left.is_exact() && call.position < left.position)
        throw NeedsSettlement(call, "may have been reversed by " + left.key() + ", which the step no longer makes");
      if (!left.is_exact() && (left.names(call) || left.thrown == CallRecord::Thrown::park))
        throw NeedsSettlement(call, "needs the answer of a decline if " + left.key() + " has reversed it");
    }
  }
}

void CallJournal::advise(Failure& failure) const {
  const auto suggest_settlement = [&](const std::string& before, const std::string& after) {
    failure.reason += before + "`quadrille calls settle`" + after;
    failure.needs_settlement = true;
  };
  for (const auto& call : calls.records)
    if (is_refused(call, calls.records))
      failure.reason += "; " + std::string(refused_call) + call.key() + ", and an operator's retry gives it a new key";
    else if (call.is_open() && call.is_unknown() && call.answer == refusal_mark)
      suggest_settlement("; the call " + call.key() +
                             " may have been applied before this refusal, so a retry keeps its key; look it up at the "
                             "provider, and run ",
                         " with --answer or --dismiss");
  auto answered = reused;
  for (const auto& call : calls.records)
    if (call.is_exact() && call.is_open() && call.has_answer() && answered.find(call.key()) == std::string::npos)
      answered += " " + call.key();
  if (!answered.empty())
    suggest_settlement("; a retry uses the stored answers, which ", " can correct, of:" + answered);
}

bool is_refused(const CallRecord& call, std::span<const CallRecord> of_job) {
  if (!call.is_exact() || !call.is_pending() || !call.is_void() || call.is_dismissed()) return false;
  if (call.first_sent_at == TimePoint{}) return false;  // an operator has asked for a resend under its key
  if (call.thrown == CallRecord::Thrown::nothing) return call.answer == refusal_mark;
  return call.thrown == CallRecord::Thrown::park && std::ranges::none_of(of_job, [&](const CallRecord& later) {
           return later.step == call.step && later.stands() && later.position > call.position;
         });
}

std::vector<CallRecord> dismiss_refused(std::span<CallRecord> of_job, TimePoint now) {
  std::vector<CallRecord> dismissed;
  for (auto& call : of_job) {
    if (!is_refused(call, of_job)) continue;
    apply(call, CallEvent::dismissed);
    call.thrown = CallRecord::Thrown::nothing;
    call.expires_at = now + call_retention_without_end;
    dismissed.push_back(call);
  }
  return dismissed;
}

void CallJournal::let_others_pass(TimePoint now) {
  for (auto& call : calls.records)
    if (call.is_open() && call.has_answer())
      call.started_at = std::min<TimePoint>(call.started_at, now - open_call_patience);
}

void CallJournal::end_command() {
  for (std::size_t i = 0; i < calls.records.size(); ++i)
    if (auto& call = calls.records[i]; call.stands() && (!reached.contains(i) || call.is_poll()))
      call.command_hash.clear();
}

CallsByName CallJournal::conclude(TimePoint now) {
  auto all = std::exchange(handed_over, {});
  for (auto& [name, call] : all) call.expires_at = now + call_retention;
  for (const auto index : lost) apply(calls.records[index], CallEvent::not_answered);
  for (std::size_t i = 0; i < calls.records.size(); ++i)
    if (auto& call = calls.records[i];
        undecided.contains(i) || lost.contains(i) || (call.is_open() && call.is_confirmed() && !reached.contains(i)))
      abandon(call, now);
  close_attempt(calls.records, true, now);
  for (const auto& [timer, indexes, is_retried] : std::exchange(withdrawals, {}))
    for (std::uint32_t position = 0; const auto index : indexes) {
      auto& call = calls.records[index];
      std::tie(call.step, call.job, call.cause_id) = std::tie(timer.step, timer.id, timer.causation_id);
      call.position = ++position;
      if (position == indexes.size()) call.thrown = CallRecord::Thrown::nothing;  // no later call depends on it now
      call.command_hash.clear();
      if (is_retried) call.stage = CallRecord::Stage::pending;
    }
  for (auto& call : std::exchange(calls.records, {})) all[{call.saga_id, call.name}] = call;
  reached = unsaved = undecided = lost = left_out = {};
  return all;
}

void abandon(CallRecord& call, TimePoint now) {
  if (call.is_unknown()) apply(call, CallEvent::not_answered);
  call.stage = CallRecord::Stage::abandoned;
  call.command.clear();
  call.expires_at = now + call_retention_without_end;
}

void close_attempt(std::span<CallRecord> records, bool for_good, TimePoint now) {
  for (auto& call : records) {
    if (call.is_unknown()) apply(call, CallEvent::not_answered);
    call.expires_at = now + (call.handed_over ? call_retention : call_retention_without_end);
    if (!for_good) continue;
    if (call.stands() && call.is_poll()) abandon(call, now);
    if (call.is_pending()) call.stage = CallRecord::Stage::concluded;
    call.command.clear();
  }
}

AwaitsCall::AwaitsCall(const CallRecord& call, TimePoint now)
    : Error(Disposition::retry,
            "waits for step " + call.step + ", whose call " + call.key() +
                (call.is_unknown() ? " has an unknown result" : " is answered but not recorded yet")),
      delay(std::clamp<std::chrono::milliseconds>(
          std::chrono::duration_cast<std::chrono::milliseconds>(now - std::max(call.started_at, call.first_sent_at)) /
              4,
          std::chrono::milliseconds(200), std::chrono::seconds(30))) {}

bool may_hold_up(const Part& part, const CallRecord& call) {
  if (is_withdrawal(call.step)) return false;
  return call.is_open() || (call.is_pending() && call.stands() && part.steps_obey_rules());
}

const CallRecord* call_in_the_way(const Part& part, std::span<const CallRecord> calls, const std::string& job,
                                  const std::string& saga_id, const std::set<std::string>& aggregates,
                                  const std::set<std::string>& steps, TimePoint now) {
  const auto is_own_and_open = [&](const CallRecord& call) {
    return call.is_open() && call.job == job && may_hold_up(part, call);
  };
  // Two jobs with open calls must not wait for each other.
  const bool has_open_call = std::ranges::any_of(calls, is_own_and_open);
  if (std::ranges::any_of(calls, [&](const auto& call) { return is_own_and_open(call) && decides_saga(part, call); }))
    return nullptr;
  const CallRecord* found = nullptr;
  for (const auto& call : calls) {
    if (!may_hold_up(part, call) || call.job == job) continue;
    if (std::ranges::none_of(aggregates, [&](const auto& key) { return index_key(key) == call.aggregate; })) continue;
    const auto holds_it_up = [&](const auto& own) {
      return is_own_and_open(own) && must_await(part, own, {call.step});
    };
    const bool is_recent =
        (call.is_exact() || kind_of_caller(part, call) != v1::QUERY) && now < call.started_at + open_call_patience;
    const bool is_rival = call.saga_id == saga_id && must_await(part, call, steps) &&
                          (decides_saga(part, call) || std::ranges::none_of(calls, holds_it_up));
    if (is_rival || (is_recent && call.is_open() && !has_open_call)) found = &call;
  }
  return found;
}

std::vector<CallRecord> unrecorded_calls(Transaction& transaction, const std::string& participant, std::size_t limit) {
  std::vector<CallRecord> calls;
  for (const auto& message : transaction.pending().list(participant, {.stuck = true, .needs_settlement = true}, limit))
    for (auto& call : transaction.calls().of_saga(message.saga_id, "", ""))
      if (call.job == message.message_id && call.is_open() && call.has_answer()) calls.push_back(std::move(call));
  return calls;
}

std::vector<CallRecord> unknown_calls(Transaction& transaction, TimePoint now, std::size_t limit) {
  return transaction.calls().unknown(now - open_call_patience, limit);
}

}  // namespace quadrille::runtime
