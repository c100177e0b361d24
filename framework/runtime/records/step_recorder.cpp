#include "runtime/records/step_recorder.hpp"

#include "core/redact.hpp"
#include "core/withdrawal.hpp"
#include "ports/history_store.hpp"
#include "ports/reason.hpp"
#include "quadrille/error.hpp"
#include "runtime/records/resource_effects.hpp"
#include "runtime/runner/step_runner.hpp"
#include "runtime/steps/supervision.hpp"

#include <algorithm>
#include <typeinfo>

namespace quadrille::runtime {

void note_current_exception(EffectStep::Effect& effect) {
  using Effect = EffectStep::Effect;
  effect.set_exception(Effect::OTHER);
  effect.clear_is_not_yet();
  try {
    throw;
  } catch (const Error& error) {
    // A rerun throws the recorded kind again. It cannot construct a program's own subclass, which stays OTHER.
    effect.set_error(without_password(error.what()));
    if (typeid(error) == typeid(Unknown)) effect.set_exception(Effect::UNKNOWN_RESULT);
    effect.set_is_not_yet(typeid(error) == typeid(NotYet));
    const auto* sql = dynamic_cast<const SqlError*>(&error);
    if (sql != nullptr) {
      effect.set_sqlstate(sql->sqlstate());
      effect.set_constraint(sql->constraint());
    }
    // A rerun throws these types again from the record. It could not rebuild a class that the author has derived.
    if (typeid(error) == typeid(Error) || typeid(error) == typeid(RetryAfter) || sql != nullptr)
      effect.set_exception(error.disposition() == Disposition::retry ? Effect::RETRY : Effect::PARK);
  } catch (const std::exception& error) {
    effect.set_error(without_password(error.what()));
  } catch (...) {
    effect.set_error("an exception that is not a std::exception");
  }
}

void record_command(const google::protobuf::Message& command, control::v1::StepRecord& record) {
  if (command.ByteSizeLong() <= StepRecorder::max_bytes / 2) record.set_command(command.SerializeAsString());
}

namespace {

void end_run(RecordedRun& run) {
  run.ended = std::chrono::system_clock::now();
  const auto duration = std::chrono::duration_cast<std::chrono::microseconds>(run.ended - run.began);
  run.record.set_duration_us(static_cast<std::uint64_t>(std::max<std::int64_t>(duration.count(), 0)));
}

control::v1::StepRecord unobserved_record(const RecordedRun& run) {
  auto record = run.record;
  record.set_unobserved_step(record.step());
  record.clear_step();
  record.set_time_us(std::chrono::duration_cast<std::chrono::microseconds>(run.began.time_since_epoch()).count());
  record.set_error(run.public_error);
  return record;
}

/// No code has run, so there is nothing for a rerun to compare.
control::v1::StepRecord record_by_hand(control::v1::StepRecord record) {
  record.set_outcome(control::v1::StepRecord::BY_HAND);
  record.mutable_skipped()->set_step(record.step());
  record.mutable_skipped()->set_cause_id(record.cause_id());
  record.clear_step();
  record.clear_cause_id();
  return record;
}

std::string stored_record(const RecordedRun& run) {
  if (run.cause.by_hand) return record_by_hand(run.record).SerializeAsString();
  return run.effects_known ? run.record.SerializeAsString() : unobserved_record(run).SerializeAsString();
}

}  // namespace

StepRecorder::StepRecorder(Step& inner, const Part& part, const PlannedStep& step,
                           const google::protobuf::Message& trigger, const Cause& cause, std::uint64_t version,
                           Tally& tally)
    : EffectStep(inner), part_(part), step_(step), run_(*tally.runs.emplace_back(std::make_shared<RecordedRun>())) {
  run_.step = step.declared;
  run_.cause = cause;
  run_.began = std::chrono::system_clock::now();
  auto& record = run_.record;
  record.set_participant(part.name());
  record.set_saga_id(inner.saga_id());
  record.set_step(cause.withdraws ? withdrawal_of(step.declared->name) : step.declared->name);
  record.set_key(inner.key());
  record.set_cause_id(cause.id);
  record.set_time_us(std::chrono::duration_cast<std::chrono::microseconds>(inner.now().time_since_epoch()).count());
  record.set_version(version);
  if (step.declared->start == contract::Start::command && !cause.withdraws) record_command(trigger, record);
  bytes_ = record.command().size();
}

void StepRecorder::perform(Effect& effect, const std::function<void()>& execute) const {
  // Replay skips the body of an outside call, and with it any effect in there.
  if (std::exchange(in_effect_, true)) {
    execute();
    return;
  }
  std::exception_ptr exception;
  try {
    execute();
    if (is_refused_take(effect)) note_balance(effect);
  } catch (...) {
    note_current_exception(effect);
    exception = std::current_exception();
  }
  in_effect_ = false;
  last_error_ = exception;
  static_cast<StepRunner&>(step_runner()).note_effect(effect);
  after_call_ = effect.function() == "outside";
  append(effect);
  if (exception) std::rethrow_exception(exception);
}

void StepRecorder::note_balance(Effect& refused) const {
  const auto available = static_cast<StepRunner&>(step_runner()).context().database.available(refused.argument(0));
  if (available < amount_wanted(refused)) refused.set_available(available);  // otherwise it has risen since
}

void StepRecorder::append(const Effect& effect) const {
  constexpr std::size_t framing = 4;
  bytes_ += effect.ByteSizeLong() + framing;
  if (bytes_ > max_bytes) return run_.record.set_truncated(true);
  auto& stored = *run_.record.add_effect() = effect;
  if (balance_change(effect) == 0) return;
  stored.set_is_undone(false);
  runtime_of(inner()).on_undo([&stored] { stored.set_is_undone(true); });
}

void StepRecorder::finish(const StepResult& result, const std::map<std::string, std::vector<Event>>& events,
                          const std::vector<Deadline>& timers) {
  end_run(run_);
  run_.record.set_outcome(control::v1::StepRecord::RETURNED);
  if (result.recorded.empty()) return;
  for (const auto& id : result.recorded) run_.record.add_event_id(id);
  const auto is_own = [&](const std::string& id) {
    return std::ranges::find(result.recorded, id) != result.recorded.end();
  };
  std::vector<std::string> types;
  for (const auto& entry : events)
    for (const auto& event : entry.second) {
      if (!is_own(event.id)) continue;
      run_.outputs.push_back({event.type, event.traceparent, event.id, event.subject});
      types.push_back(event.type);
    }
  for (const auto& effect : timer_effects(part_, step_, types)) append(effect);
  for (const auto& timer : timers)
    if (is_own(timer.causation_id)) run_.outputs.push_back({timer.step, timer.traceparent, {}, {}});
}

std::shared_ptr<RecordedRun> failed_run(const Tally& tally, const std::string& step, const std::string& error) {
  const auto blamed = std::find_if(tally.runs.rbegin(), tally.runs.rend(), [&](const auto& run) {
    return step.empty() || declared_step(run->record.step()) == step;
  });
  if (blamed == tally.runs.rend()) return nullptr;
  auto run = std::make_shared<RecordedRun>(**blamed);
  end_run(*run);
  run->outputs.clear();
  run->record.clear_event_id();
  // The events of the job's earlier steps are rolled back too, and other events may take their versions.
  const auto first_on_key =
      std::ranges::find_if(tally.runs, [&](const auto& other) { return other->record.key() == run->record.key(); });
  run->record.set_version((*first_on_key)->record.version());
  run->record.set_error(error.empty() ? "an exception without a message" : shown_error(error));
  return run;
}

void store_step_records(Transaction& transaction, const Tally& tally) {
  auto* history = transaction.history();
  if (history == nullptr) return;
  std::vector<HistoryStore::Record> records;
  for (const auto& run : tally.runs) {
    // A command that follows no event and records none has begun no saga, although it has an id for one.
    const bool has_saga = !run->cause.id.empty() || !run->record.event_id().empty();
    // A request that is refused before its step, as with a stale If-Match, is no part of the saga.
    const bool is_refused = !run->effects_known &&
                            run->error_class == std::string_view(name_of(ReasonClass::business)) &&
                            run->step != nullptr && run->step->start == contract::Start::command;
    if (run->cause.ended_wait) continue;  // it is recorded as a refused command
    if (!has_saga || is_refused || run->record.saga_id().empty()) continue;
    records.push_back({run->record.saga_id(), stored_record(*run)});
  }
  history->append(records);
}

}  // namespace quadrille::runtime
