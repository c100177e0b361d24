#include "replay/rerun/bench.hpp"

#include "core/scope.hpp"
#include "quadrille/error.hpp"
#include "replay/rerun/compare.hpp"
#include "replay/rerun/recorded_outcome.hpp"
#include "runtime/calls/proof_of_result.hpp"
#include "runtime/records/effect_step.hpp"
#include "runtime/records/step_recorder.hpp"

#include <algorithm>
#include <span>
#include <utility>

namespace quadrille::rerun {
namespace {

bool is_failure(const runtime::Part& part, const Event& recorded) {
  return std::ranges::any_of(today(part, {recorded}),
                             [&](const Event& event) { return part.event_type(event.type).failure; });
}

/// Lets the step's state pass through snapshot() and restore() at the version at which the recorded one did.
void store_snapshot(const runtime::Part& part, const control::v1::StepRecord& record, Transaction& transaction) {
  if (record.snapshot_version() == 0 || part.snapshot_shape().empty()) return;
  const auto aggregate = part.participant().new_aggregate();
  const auto stream = part.stream_of(record.key());
  std::uint64_t version = 0;
  transaction.events().for_each(stream, [&](const Event& event) {
    if (event.version > record.snapshot_version()) return;
    for (const auto& message : part.read(event.type, event.payload)) aggregate->apply(*message);
    version = event.version;
  });
  transaction.events().keep(stream, {version, aggregate->snapshot()}, part.snapshot_shape());
}

/// The answered calls that a run can make with the same idempotency key, because it is of the same step, round and item.
/// Another trigger of the step may win now, or a failed attempt may get as far as a later one did.
std::vector<const control::v1::Effect*> calls_of_other_runs(const Plan& plan, const PlannedRun& planned) {
  const auto suffix_of = [](const PlannedRun& run) { return Scope::of(run.cause.traceparent).key_suffix(); };
  const auto* record = planned.record;
  if (record != nullptr && record->error().empty() && EffectComparison(*record).has_effects()) return {};
  std::vector<const control::v1::Effect*> calls;
  for (const auto& item : plan.items) {
    if (!item.run || item.run->record == nullptr || item.run->step != planned.step) continue;
    for (const auto& effect : item.run->record->effect())
      if (effect.function() == "outside" && suffix_of(*item.run) == suffix_of(planned)) calls.push_back(&effect);
  }
  return calls;
}

/// The pending events whose payments the withdrawals of this run have closed.
std::vector<std::string> closed_payments(const runtime::CallJournal& journal, Transaction& transaction) {
  std::vector<std::string> ids;
  for (const auto& withdrawal : journal.withdrawals)
    if (auto id = timer_in(withdrawal.retry).causation_id; runtime::has_proof_of_closing(transaction, id))
      ids.push_back(std::move(id));
  return ids;
}

void note_closed(std::span<const std::string> pending_ids, Store& store) {
  for (const auto& id : pending_ids) {
    const auto transaction = store.begin();
    runtime::OpenTransaction database(*transaction);
    if (!runtime::has_proof_of_closing(*transaction, id)) runtime::write_proof_of_closing(database, id);
    transaction->commit();
  }
}

}  // namespace

Watch watch_for(const runtime::Part& part, const Plan& plan, const PlannedRun& planned,
                const std::vector<Event>& recorded) {
  Watch watch;
  watch.record = planned.record;
  watch.compares_effects = planned.record != nullptr || planned.is_new;
  watch.outcome_recorded = !recorded.empty() || watch.compares_effects;
  watch.run = planned.name() + ":" + (planned.start == casefile::v1::Run::COMMAND ? "" : planned.heard.id);
  if (planned.record != nullptr) watch.effects = EffectComparison(*planned.record);
  watch.other_calls = calls_of_other_runs(plan, planned);
  watch.supplied = plan.answers;
  watch.makes_up_answers = plan.makes_up_answers;
  auto attempts = planned.failed_attempts;
  // The runs of one wait share their answers.
  if (!planned.step->declared->finishes.empty() || planned.cause.withdraws)
    for (const auto& item : plan.items)
      if (item.run && item.run->record != nullptr) attempts.push_back(item.run->record);
  for (const auto* attempt : attempts)
    for (const auto& effect : attempt->effect())
      if (effect.has_response() && effect.exception() == control::v1::Effect::NONE) watch.responses.push_back(&effect);
  watch.said_no = std::ranges::any_of(recorded, [&](const Event& event) { return is_failure(part, event); });
  watch.recorded = recorded_outcome(part, *planned.step, recorded);
  return watch;
}

void describe_effects(const Watch& watch, casefile::v1::Run& line) {
  line.set_assumed(watch.assumed);
  line.set_stopped(watch.unanswerable);
  line.set_answer_flag(watch.answer_flag);
  for (const auto& asked : watch.asked) line.add_asked(asked);
  for (const auto& text : watch.effects.unchecked()) line.add_unchecked(text);
  line.mutable_effect()->Assign(watch.performed.begin(), watch.performed.end());
  if (watch.compares_effects)
    for (auto& text : watch.effects.differences(!watch.unanswerable)) line.add_difference(std::move(text));
  // Another result or other effects already explain why a take is undone or stays.
  if (line.difference().empty() && line.error().empty() && !watch.unanswerable)
    for (auto& text : watch.effects.differences_in_undoing()) line.add_difference(std::move(text));
  line.set_only_judged_differently(line.difference().empty() && !watch.judged_differently.empty());
  for (const auto& text : watch.judged_differently) line.add_difference(text);
  // Only a note, because the case files of earlier releases must still pass --strict.
  if (watch.skipped_judge)
    line.set_note((line.note().empty() ? "" : line.note() + "; ") +
                  "the provider's judge did not run, because the recording lacks the response");
  if (watch.trigger_time) line.set_trigger_time_us(watch.trigger_time->time_since_epoch().count());
}

casefile::v1::Verdict verdict_of(const Did& did, const casefile::v1::Run& run) {
  const bool differs = !run.difference().empty();
  if (did.watch.unanswerable) {
    // Another text of a query may well mean the same.
    const auto added = std::ranges::count_if(run.difference(), [](const auto& line) { return line.starts_with('+'); });
    return differs && (added > 1 || !did.watch.stopped_at_new_query) ? casefile::v1::DIFFERENT
                                                                     : casefile::v1::NOT_RECORDED;
  }
  if (!did.error.empty() && run.recorded_error().empty()) return casefile::v1::NEW_ERROR;
  if (!did.error.empty()) return differs ? casefile::v1::DIFFERENT : casefile::v1::SAME;
  const bool same = !differs && run.recorded_error().empty();
  if (same) return casefile::v1::SAME;
  return did.watch.asked.empty() ? casefile::v1::DIFFERENT : casefile::v1::NOT_RECORDED;
}

Bench::Bench(const runtime::Part& part, WatchedParticipant& participant, const casefile::Past& past,
             memory::MemoryStore* store)
    : part_(part), participant_(participant), store_(store != nullptr ? store : &own_store_) {
  participant.ledger().clear();
  participant.tables().restart();
  for (const auto& [stream, earlier] : past) {
    store_->preload(stream, earlier.events);
    keys_.insert(stream.key);
  }
}

Did Bench::run(const PlannedRun& planned, Watch watch, TimePoint at, Keep keep) {
  Did did;
  did.watch = std::move(watch);
  const auto step_time =
      planned.record != nullptr ? TimePoint(std::chrono::microseconds(planned.record->time_us())) : at;
  participant_.watch(did.watch);
  clock_.set(at);
  auto transaction = store_->begin();
  std::vector<std::string> closed;
  try {
    if (planned.record != nullptr) store_snapshot(part_, *planned.record, *transaction);
    runtime::UnitOfWork unit(part_, *transaction, {}, step_time);
    unit.run(*planned.step, *planned.trigger, planned.cause);
    for (const auto& [key, events] : unit.said()) did.said.insert(did.said.end(), events.begin(), events.end());
    std::vector<std::string> types;
    for (const auto& event : did.said) types.push_back(event.type);
    if (!types.empty())
      for (const auto& timer : runtime::timer_effects(part_, *planned.step, types))
        did.watch.effects.match(did.watch.performed.emplace_back(timer));
    if (unit.tally().runs.back()->is_discarded) keep = Keep::never;
    closed = closed_payments(unit.journal(), *transaction);
  } catch (const Error& error) {
    did.error = error.what();
    did.later = error.disposition() == Disposition::retry;
  } catch (const std::exception& error) {
    did.error = error.what();
    did.later = true;
  }
  const bool keeps = did.error.empty() && (keep == Keep::always || (keep == Keep::if_silent && did.said.empty()));
  participant_.end_run(keeps);
  if (keeps) transaction->commit();
  transaction.reset();
  note_closed(closed, *store_);  // even if the recorded events replace this run's, a later failure is a repetition
  return did;
}

void Bench::append(const std::vector<Event>& events, TimePoint at) {
  clock_.set(at);
  const auto transaction = store_->begin();
  transaction->events().append(events);
  transaction->commit();
  for (const auto& event : events) keys_.insert(event.stream.key);
}

void Bench::describe(casefile::v1::Report& report) {
  for (const auto& key : keys_) {
    const auto stream = part_.stream_of(key);
    const auto last = store_->last_event_of(stream);
    if (!last) continue;
    auto& standing = *report.add_standing();
    standing.set_stream(stream.text());
    standing.set_version(last->version);
    *standing.mutable_last() = to_said(part_, *last);
  }
  const auto transaction = store_->begin();
  for (auto [name, resource] : participant_.ledger()) {
    // The runtime itself frees the holds of a step that refuses.
    if (const auto quantity = transaction->quantities().find(name)) resource.set_held(quantity->held);
    if (resource.held() != 0 || resource.taken() != 0 || resource.added() != 0) *report.add_resource() = resource;
  }
}

}  // namespace quadrille::rerun
