#include "runtime/calls/call_journal.hpp"

#include "core/key.hpp"

#include <algorithm>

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

/// These steps of the call's saga wait for it without a time limit. Others may be what its job is waiting for.
bool must_await(const Part& part, const CallRecord& call, const std::set<std::string>& steps) {
  const auto* caller = part.declared().find_step(call.step);
  if (caller == nullptr) return decides_saga(part, call);
  // Its compensation may cancel it by its key, or wait for it in Step::calls().
  if (!decides_saga(part, call) || steps.contains(caller->compensated_by)) return false;
  return call.is_unknown() ||
         std::ranges::any_of(steps, [&](const std::string& step) { return may_oppose(part, step, *caller); });
}

/// The key of a step's first call is also the beginning of its other keys.
bool names_key(std::string_view request, const std::string& key) {
  for (auto at = request.find(key); at != std::string_view::npos; at = request.find(key, at + 1))
    if (!request.substr(at + key.size()).starts_with(CallRecord::further)) return true;
  return false;
}

/// A provider repeats its answer to a call that was reversed since, so only an operator's answer can be trusted then.
void check_reverses_none(const CallRecord& left_out, const CallJournal& journal) {
  for (const auto index : journal.reached) {
    const auto& call = journal.calls.records[index];
    if (!may_stand(call) || call.status == CallRecord::Status::confirmed || !names_key(left_out.request, call.key()))
      continue;
    throw Error(Disposition::park,
                "step " + call.step + " no longer makes its call " + left_out.key() + ", which may have reversed " +
                    call.key() + "; check that call at the provider, and give it an answer with `quadrille calls " +
                    "settle`: that of a decline if it is reversed",
                ReasonClass::business);
  }
}

}  // namespace

void CallJournal::check_none_is_left(const Part& part) const {
  for (std::size_t i = 0; i < calls.records.size(); ++i) {
    const auto& call = calls.records[i];
    if (reached.contains(i) || kind_of_caller(part, call) == v1::QUERY) continue;
    if (!awaits_its_step(call)) {
      if (may_stand(call)) check_reverses_none(call, *this);
      continue;
    }
    throw Error(Disposition::park,
                "step " + call.step + " no longer makes its call " + call.key() + ", which " +
                    (call.is_unknown() ? "may have been applied" : "was answered") +
                    " in an earlier attempt; check it at the provider, reverse it if necessary, and run `quadrille "
                    "calls settle`",
                ReasonClass::business);
  }
}

// Such a call counts as one that has used up its time. It stays open, so the next attempt gets its answer.
void CallJournal::let_others_pass(const Part& part, TimePoint now) {
  for (auto& call : calls.records)
    if (call.is_open() && call.has_answer() && kind_of_caller(part, call) != v1::QUERY)
      call.started_at = std::min<TimePoint>(call.started_at, now - open_call_patience);
}

void CallJournal::end_command() {
  for (std::size_t i = 0; i < calls.records.size(); ++i)
    if (auto& call = calls.records[i]; may_stand(call) && (!reached.contains(i) || is_rejected(call)))
      call.command_hash.clear();
}

CallsByName CallJournal::conclude(TimePoint now) {
  auto all = std::exchange(handed_over, {});
  for (auto& [name, call] : all) call.expires_at = now + call_retention;
  for (std::size_t i = 0; i < calls.records.size(); ++i)
    if (auto& call = calls.records[i]; call.is_open() && !awaits_its_step(call) && !reached.contains(i))
      abandon(call, now);
  close_attempt(calls.records, true, now);
  for (auto& call : calls.records) all[{call.saga_id, call.name}] = call;
  calls.records.clear();
  reached.clear();
  return all;
}

void abandon(CallRecord& call, TimePoint now) {
  if (call.status != CallRecord::Status::confirmed) call.status = CallRecord::Status::unknown;
  call.stage = CallRecord::Stage::abandoned;
  call.command.clear();
  call.expires_at = now + call_retention_without_end;
}

void close_attempt(std::span<CallRecord> records, bool for_good, TimePoint now) {
  for (auto& call : records) {
    if (call.status == CallRecord::Status::started) call.status = CallRecord::Status::unknown;
    call.expires_at = now + (call.handed_over ? call_retention : call_retention_without_end);
    if (!for_good) continue;
    if (is_rejected(call)) abandon(call, now);
    if (call.is_pending()) call.stage = CallRecord::Stage::concluded;
    call.command.clear();
  }
}

AwaitsCall::AwaitsCall(const CallRecord& call, TimePoint now)
    : Error(Disposition::retry,
            "waits for step " + call.step + ", whose call " + call.key() +
                (call.is_unknown() ? " has an unknown result" : " is answered but not recorded yet")),
      delay(std::clamp<std::chrono::milliseconds>(
          std::chrono::duration_cast<std::chrono::milliseconds>(now - call.started_at) / 4,
          std::chrono::milliseconds(200), std::chrono::seconds(30))) {}

const CallRecord* call_in_the_way(const Part& part, std::span<const CallRecord> calls, const std::string& job,
                                  const std::string& saga_id, const std::set<std::string>& aggregates,
                                  const std::set<std::string>& steps, TimePoint now) {
  const auto is_own_and_open = [&](const CallRecord& call) { return call.is_open() && call.job == job; };
  // Two jobs with open calls must not wait for each other.
  const bool has_open_call = std::ranges::any_of(calls, is_own_and_open);
  if (std::ranges::any_of(calls, [&](const auto& call) { return is_own_and_open(call) && decides_saga(part, call); }))
    return nullptr;
  const CallRecord* found = nullptr;
  for (const auto& call : calls) {
    if (!call.is_open() || call.job == job) continue;
    if (std::ranges::none_of(aggregates, [&](const auto& key) { return index_key(key) == call.aggregate; })) continue;
    const bool is_recent = kind_of_caller(part, call) != v1::QUERY && now < call.started_at + open_call_patience;
    if ((call.saga_id == saga_id && must_await(part, call, steps)) || (is_recent && !has_open_call)) found = &call;
  }
  return found;
}

std::vector<CallRecord> unknown_calls(Transaction& transaction, TimePoint now, std::size_t limit) {
  return transaction.calls().unknown(now - open_call_patience, limit);
}

}  // namespace quadrille::runtime
