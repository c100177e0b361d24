#include "replay/rerun/step_records.hpp"

#include "quadrille/v1/supervision_events.pb.h"
#include "replay/casefile/effect_text.hpp"
#include "runtime/steps/edited_retry.hpp"

#include <algorithm>
#include <functional>

namespace quadrille::rerun {
namespace {

using control::v1::StepRecord;

bool is_record_of(const StepRecord& record, const Item& item) {
  if (!item.run || item.run->name() != record.step()) return false;
  const auto& ids = record.event_id();
  const bool same_trigger = record.cause_id() == item.run->cause.id && record.key() == item.run->cause.key;
  if (!item.recorded.empty()) return std::find(ids.begin(), ids.end(), item.recorded.front().id) != ids.end();
  return ids.empty() && same_trigger;
}

bool has_same_trigger(const StepRecord& record, const Item& item) {
  return item.run && item.run->name() == record.step() && item.run->cause.id == record.cause_id();
}

bool has_returned(const Item& item) {
  return item.run && item.run->record != nullptr && item.run->record->error().empty();
}

/// Adds the run of a timer or command that has left no event. Null if the case lacks its cause.
PlannedRun* add_run(const runtime::Part& part, const StepRecord& record, Plan& plan) {
  for (const auto& item : plan.items) {
    const auto cause = std::ranges::find(item.recorded, record.cause_id(), &Event::id);
    if (cause == item.recorded.end()) continue;
    auto run = timer_run(part.step(declared_step(record.step())), *cause);
    run.cause.key = record.key();
    run.cause.withdraws = is_withdrawal(record.step());
    run.at = time_of(record);
    if (record.has_command()) {
      run.start = casefile::v1::Run::COMMAND;
      run.trigger = part.parse(run.step->declared->input, "");
    }
    const auto later = std::ranges::find_if(plan.items, [&](const Item& other) { return other.at > run.at; });
    return &plan.items.insert(later, Item{{}, {}, run.at})->run.emplace(std::move(run));
  }
  return nullptr;
}

/// The last attempt counts, unless it has done nothing because a timeout or another step ended the failures before it.
void attach_record(const StepRecord& record, int index, PlannedRun& run) {
  const bool has_failed = run.record != nullptr && run.record->outcome() == StepRecord::FAILED;
  const bool did_nothing =
      record.outcome() == StepRecord::RETURNED && record.event_id().empty() && record.effect().empty();
  if (has_failed && did_nothing && record.version() > run.record->version()) {
    run.skipped_attempt = index;
    return;
  }
  if (run.record != nullptr && !run.record->error().empty()) run.failed_attempts.push_back(run.record);
  run.record_index = index;
  run.record = &record;
  run.recorded_error = record.error();
  if (!record.has_command() || !run.trigger) return;
  run.note.clear();
  run.unknown_fields.clear();
  if (!run.trigger->ParseFromString(record.command())) run.missing = "a command that this program can parse";
}

/// Gives a record its run, and adds that run if no event shows it. Returns why that is impossible, if so.
std::string place_record(const runtime::Part& part, const casefile::v1::Header& header, int index, Plan& plan) {
  const auto& record = header.step_record(index);
  const auto* step = part.declared().find_step(declared_step(record.step()));
  if (step == nullptr && record.event_id().empty() && record.error().empty() && !record.effect().empty())
    plan.could_not =
        "the program has no step " + record.step() + ", which called " + casefile::call_text(record.effect(0));
  if (step == nullptr) return "the program has no such step";
  const auto start = is_withdrawal(record.step()) ? contract::Start::timer : step->start;
  // A timer that repeats has the same cause each time, so a run that has returned takes no further record.
  const bool is_planned = std::ranges::any_of(plan.items, [&](const Item& item) {
    return has_same_trigger(record, item) && (start != contract::Start::timer || !has_returned(item));
  });
  // Several commands can continue one event, so each has a run of its own.
  if (record.event_id().empty() && (start == contract::Start::command || !is_planned)) {
    if (start == contract::Start::command && !record.has_command())
      return "the recording lacks its command; an export needs --with-personal-data";
    auto* run = record.has_command() || start == contract::Start::timer ? add_run(part, record, plan) : nullptr;
    if (run != nullptr) attach_record(record, index, *run);
    // A running saga may have gone on since its events were read.
    const bool is_newer = time_of(record) > plan.end && !plan.ended;
    return run != nullptr || is_newer ? "" : "the recording lacks its trigger, or the step no longer takes it";
  }
  for (auto& item : plan.items) {
    if (!item.run || (start == contract::Start::timer && has_returned(item))) continue;
    if (is_record_of(record, item))
      attach_record(record, index, *item.run);
    else if (!record.error().empty() && has_same_trigger(record, item))
      item.run->failed_attempts.push_back(&record);
  }
  return {};
}

/// A step that was skipped after failed attempts keeps those as its run, because a fix may let them succeed.
void attach_skip(const StepRecord::Skip& skip, Plan& plan) {
  for (auto& item : plan.items) {
    if (!item.run || item.run->record != nullptr || !item.recorded.empty()) continue;
    if (item.run->name() == skip.step() && item.run->cause.id == skip.cause_id()) item.run->skipped = &skip;
  }
}

/// No code has returned these events, so a rerun has nothing to compare them with.
void attach_result_by_hand(const StepRecord::Skip& skip, Plan& plan) {
  for (auto& item : plan.items)
    if (item.run && item.run->name() == skip.step() && item.run->cause.id == skip.cause_id())
      item.run->missing = "the run that an operator has replaced by hand";
}

bool are_same_command(const StepRecord& one, const StepRecord& other) {
  return one.participant() == other.participant() && one.step() == other.step() && one.cause_id() == other.cause_id() &&
         one.command() == other.command();
}

/// A run is repeated with all of its attempts, so each of their records has to suffice.
void note_missing_effects(PlannedRun& run) {
  auto attempts = run.failed_attempts;
  if (run.record != nullptr) attempts.push_back(run.record);
  for (const auto* attempt : attempts)
    if (run.missing.empty()) run.missing = missing_in(*attempt);
}

/// The runtime skips a step whose cancellation follows its trigger, and a command that was sent before. The record of
/// that is missing in an archive, and while the trigger still waits in the queue of a saga that has ended.
void mark_skipped(const std::vector<Event>& events, Plan& plan) {
  for (auto& item : plan.items) {
    if (!item.run || item.run->record != nullptr || !item.recorded.empty()) continue;
    const auto& step = *item.run->step;
    const auto& trigger = item.run->heard;
    const auto is_reason_to_skip = [&](const Event& event) {
      if (event.stream != trigger.stream || event.version == trigger.version) return false;
      if (event.version > trigger.version)
        return !plan.record_indexes.empty() && step.cancelled_by.contains(event.type);
      return step.declared->is_commanded && event.type == trigger.type && event.payload == trigger.payload;
    };
    if (item.run->skipped == nullptr && std::ranges::any_of(events, is_reason_to_skip))
      item.run->skipped = &StepRecord::Skip::default_instance();
  }
}

/// Every attempt leaves a record, so a message without one is in flight or blocked, unless records were lost.
void mark_pending(Plan& plan) {
  const auto lost_its_record = [](const Item& item) {
    if (!item.run || item.run->skipped != nullptr) return false;
    return item.run->record == nullptr && (!item.recorded.empty() || !item.run->recorded_error.empty());
  };
  if (plan.ended || std::ranges::any_of(plan.items, lost_its_record)) return;
  std::map<StreamName, std::uint64_t> attempted;
  for (const auto& item : plan.items)
    if (item.run && item.run->record != nullptr && item.run->start == casefile::v1::Run::EVENT)
      attempted[item.run->heard.stream] = std::max(attempted[item.run->heard.stream], item.run->heard.version);
  for (auto& item : plan.items)
    if (item.run && item.run->record == nullptr)
      item.run->pending = item.run->heard.version >= attempted[item.run->heard.stream];
}

}  // namespace

std::map<std::string, std::optional<std::string>> edited_payloads(const casefile::v1::Case& one,
                                                                  const std::string& participant) {
  std::map<std::string, std::optional<std::string>> edits;
  v1::ActTaken action;
  for (const auto& event : one.event())
    if (event.type() == action.GetTypeName() && action.ParseFromString(event.payload()) &&
        action.participant() == participant && action.act().starts_with(runtime::edited_retry_action))
      edits.try_emplace(event.causation_id());
  for (const auto& record : one.header().step_record())
    if (record.participant() == participant && record.has_edited_payload())
      edits[record.cause_id()] = record.edited_payload();
  return edits;
}

void undo_later_edits(const runtime::Part& part, const casefile::v1::Case& one, PlannedRun& run) {
  if (run.start != casefile::v1::Run::EVENT || !edited_payloads(one, part.name()).contains(run.cause.id)) return;
  const auto event = std::ranges::find(one.event(), run.cause.id, &casefile::v1::RecordedEvent::id);
  if (event == one.event().end() || event->type() != run.heard.type) return;
  auto payload = event->payload();
  for (const auto& record : one.header().step_record()) {
    if (&record == run.record) break;
    if (record.participant() == part.name() && record.has_edited_payload() && record.cause_id() == run.cause.id)
      payload = record.edited_payload();
  }
  auto message = part.parse(event->type(), "");
  if (message->ParseFromString(payload)) run.trigger = part.trigger_for(*run.step, std::move(message));
}

void attach_step_records(const runtime::Part& part, const casefile::v1::Case& one, Plan& plan) {
  const auto& records = one.header().step_record();
  std::vector<const StepRecord*> retried_commands;
  std::set<std::pair<std::string, std::string>> unobserved;  // steps and triggers
  for (int index = 0; index < records.size(); ++index) {
    const auto& record = records[index];
    if (record.participant() != part.name()) continue;
    plan.record_indexes[&record] = index;
    if (record.has_unobserved_step() && unobserved.emplace(record.unobserved_step(), record.cause_id()).second)
      plan.not_repeated.emplace_back(&record, "an attempt has left only its error, as after a timeout or a crash");
    if (record.outcome() == StepRecord::BY_HAND)
      attach_result_by_hand(record.skipped(), plan);
    else if (record.has_skipped() && record.outcome() != StepRecord::REFUSED)
      attach_skip(record.skipped(), plan);
    if (record.step().empty()) continue;
    const auto* step = part.declared().find_step(record.step());
    if (step != nullptr && step->start == contract::Start::command && !record.error().empty() &&
        std::any_of(records.begin() + index + 1, records.end(), std::bind_front(are_same_command, std::cref(record)))) {
      retried_commands.push_back(&record);
      continue;
    }
    const auto why = place_record(part, one.header(), index, plan);
    // The planner reports the events that have no run.
    if (!why.empty() && record.event_id().empty()) plan.not_repeated.emplace_back(&record, why);
  }
  for (const auto* record : retried_commands)
    for (auto& item : plan.items)
      if (item.run && item.run->record != nullptr && are_same_command(*record, *item.run->record)) {
        item.run->failed_attempts.push_back(record);
        break;
      }
  for (auto& item : plan.items)
    if (item.run) note_missing_effects(*item.run);
  if (plan.ended) mark_skipped(casefile::events_of(one), plan);
  if (!one.header().step_record().empty()) mark_pending(plan);
}

}  // namespace quadrille::rerun
