#include "compat/past_calls.hpp"

#include "core/key.hpp"
#include "ports/history_store.hpp"
#include "quadrille/control/v1/history.pb.h"
#include "runtime/calls/step_calls.hpp"
#include "runtime/steps/rounds.hpp"
#include "runtime/steps/saga_facts.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

using control::v1::StepRecord;

std::vector<StepRecord> step_records_of(HistoryStore* history, const std::string& saga_id) {
  std::vector<StepRecord> records;
  if (history != nullptr)
    HistoryStore::read_pages([&](std::uint64_t after) { return history->records(std::span(&saga_id, 1), after); },
                             [&](const std::string& bytes) {
                               if (!records.emplace_back().ParseFromString(bytes)) records.pop_back();
                             });
  return records;
}

std::uint32_t calls_in(const StepRecord& record) {
  return static_cast<std::uint32_t>(std::ranges::count_if(record.effect(), [](const auto& effect) {
    return effect.function() == "outside" || effect.function() == "idempotency_key";
  }));
}

void add_unrecorded(const Part& part, Transaction& transaction, const contract::Step& step, const Cause& cause,
                    std::vector<CallRecord>& calls) {
  const auto emitted = step.emits();
  auto events = events_of_saga(transaction, cause.saga_id);
  std::erase_if(events, [&](const Event& event) {
    // In memory, only the events that a test has given lack their records.
    return event.stream != part.stream_of(cause.key) || (transaction.history() == nullptr && !event.contract.empty()) ||
           std::ranges::count(emitted, event.type) == 0 || part.event_type(event.type).failure ||
           std::ranges::count(calls, event.causation_id, &CallRecord::cause_id) > 0;
  });
  if (events.empty()) return;
  const auto records = step_records_of(transaction.history(), cause.saga_id);
  std::vector<CallRecord> derived;
  for (const auto& event : events) {
    const auto run = std::ranges::find_if(
        records, [&](const StepRecord& record) { return std::ranges::count(record.event_id(), event.id) > 0; });
    if (run != records.end() &&
        (run->step() != step.name || run->has_call_records() || (calls_in(*run) == 0 && !run->truncated())))
      continue;
    const auto scope = scope_before(step, Scope::of(event.traceparent));
    std::vector<std::string> suffixes;
    if (run != records.end() && step.start == contract::Start::command && !event.causation_id.empty())
      for (const auto& key : transaction.history()->command_keys(step.name, cause.saga_id))
        suffixes.push_back(command_suffix(key));
    auto name = first_call_name(step, scope) + (suffixes.size() == 1 ? suffixes.front() : "");
    if (std::ranges::count(derived, name, &CallRecord::name) + std::ranges::count(calls, name, &CallRecord::name) > 0)
      continue;
    derived.push_back({.saga_id = cause.saga_id,
                       .name = std::move(name),
                       .identity = CallRecord::derived_identity,
                       .step = step.name,
                       .aggregate = index_key(cause.key),
                       .job = event.id,
                       .cause_id = event.causation_id,
                       .item = scope.item_text(),
                       .position = 1,
                       .status = {CallStatus::State::answered, CallStatus::Source::function},
                       .stage = CallRecord::Stage::concluded,
                       .started_at = event.recorded_at});
  }
  calls.insert(calls.begin(), derived.begin(), derived.end());
}

}  // namespace

std::vector<CallRecord> past_calls(const Part& part, Transaction& transaction, const contract::Step& step,
                                   const Cause& cause) {
  const auto item = Scope::of(cause.traceparent).item_text();
  auto calls = transaction.calls().of_saga(cause.saga_id, step.name, index_key(cause.key));
  add_unrecorded(part, transaction, step, cause, calls);
  // A compensation with the step's own key has a run of its own for each aggregate.
  const auto* compensation = part.declared().find_step(step.compensated_by);
  if (calls.empty() && item.empty() && (compensation == nullptr || compensation->key != step.key))
    return transaction.calls().of_saga(cause.saga_id, step.name, "");
  const auto fan_out = item.substr(0, item.find('.'));
  std::erase_if(calls, [&](const CallRecord& call) {
    return !item.empty() && call.item.starts_with(fan_out) && call.item != item;
  });
  return calls;
}

std::uint32_t calls_without_journal(Transaction& transaction, const contract::Step& step, const Cause& cause) {
  std::uint32_t calls = 0;
  for (const auto& record : step_records_of(transaction.history(), cause.saga_id))
    if (record.step() == step.name && record.cause_id() == cause.id && !record.error().empty() &&
        !record.has_call_records())
      calls = std::max(calls, calls_in(record));
  return calls;
}

}  // namespace quadrille::runtime
