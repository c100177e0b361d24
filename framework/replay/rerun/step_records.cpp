#include "replay/rerun/step_records.hpp"

#include "quadrille/v1/supervision_events.pb.h"
#include "replay/casefile/effect_text.hpp"
#include "runtime/steps/edited_retry.hpp"

#include <algorithm>

namespace quadrille::rerun {
namespace {

using control::v1::StepRecord;

/// In a variation, a run can have other events than its record has.
bool is_record_of(const StepRecord& record, const Item& item, bool is_varied) {
  if (!item.run || item.run->step->declared->name != record.step()) return false;
  const auto& ids = record.event_id();
  const bool same_trigger = record.cause_id() == item.run->cause.id && record.key() == item.run->cause.key;
  if (is_varied && item.run->start != casefile::v1::Run::COMMAND) return same_trigger;
  if (!item.recorded.empty()) return std::find(ids.begin(), ids.end(), item.recorded.front().id) != ids.end();
  return ids.empty() && same_trigger;
}

/// Whether the run has a place in the plan. A failed attempt shares that of the attempt that succeeded.
bool is_planned(const StepRecord& record, const Plan& plan) {
  return std::ranges::any_of(plan.items, [&](const Item& item) {
    return item.run && item.run->step->declared->name == record.step() && item.run->cause.id == record.cause_id();
  });
}

void add_eventless_run(const runtime::Part& part, const StepRecord& record, Plan& plan) {
  const auto* step = part.declared().find_step(record.step());
  if (step == nullptr && record.error().empty() && !record.effect().empty())
    plan.could_not =
        "the program has no step " + record.step() + ", which called " + casefile::call_text(record.effect(0));
  if (step == nullptr || step->start != contract::Start::timer) return;
  for (auto item = plan.items.begin(); item != plan.items.end(); ++item) {
    const auto armed_by = std::ranges::find(item->recorded, record.cause_id(), &Event::id);
    if (armed_by == item->recorded.end()) continue;
    auto run = timer_run(part.step(record.step()), *armed_by);
    run.cause.key = record.key();
    run.at = item->at;
    plan.items.insert(std::next(item), Item{std::move(run), {}, item->at});
    return;
  }
}

/// The last attempt counts, unless it has done nothing because a timeout or another step ended the failures before it.
void attach_record(const StepRecord& record, int index, PlannedRun& run) {
  if (run.record != nullptr && is_step_failure(run.record->error()) && record.version() > run.record->version() &&
      record.error().empty() && record.event_id().empty() && record.effect().empty()) {
    run.skipped_attempt = index;
    return;
  }
  run.record_index = index;
  run.record = &record;
  run.recorded_error = record.error();
  if (!record.has_command() || !run.trigger) return;
  run.note.clear();
  if (!run.trigger->ParseFromString(record.command())) run.missing = "a command that this program can parse";
}

/// Every attempt leaves a record, so a message without one is in flight or blocked, unless records were lost.
void mark_pending(Plan& plan) {
  const auto lost_its_record = [](const Item& item) {
    return item.run && item.run->record == nullptr && (!item.recorded.empty() || !item.run->recorded_error.empty());
  };
  if (plan.ended || std::ranges::any_of(plan.items, lost_its_record)) return;
  std::map<StreamName, std::uint64_t> attempted;
  for (const auto& item : plan.items)
    if (item.run && item.run->record != nullptr && item.run->start == casefile::v1::Run::EVENT)
      attempted[item.run->heard.stream] = std::max(attempted[item.run->heard.stream], item.run->heard.version);
  for (auto& item : plan.items)
    if (item.run && item.run->record == nullptr && !item.run->is_new)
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

void attach_step_records(const runtime::Part& part, const casefile::v1::Case& one, Plan& plan) {
  for (int index = 0; index < one.header().step_record_size(); ++index) {
    const auto& record = one.header().step_record(index);
    if (record.participant() != part.name() || record.step().empty()) continue;
    if (record.event_id().empty() && !is_planned(record, plan)) add_eventless_run(part, record, plan);
    for (auto& item : plan.items)
      if (item.run && is_record_of(record, item, one.header().has_variation())) attach_record(record, index, *item.run);
  }
  if (!one.header().step_record().empty()) mark_pending(plan);
}

}  // namespace quadrille::rerun
