#include "replay/rerun/replayed_step.hpp"

#include "core/sql_shape.hpp"
#include "core/utf8.hpp"
#include "core/with_text.hpp"
#include "quadrille/error.hpp"
#include "replay/casefile/effect_text.hpp"
#include "runtime/records/resource_effects.hpp"
#include "runtime/records/step_recorder.hpp"

#include <ranges>

namespace quadrille::rerun {
namespace {

constexpr const char* missing_reference = "23503";  ///< the SQLSTATE foreign_key_violation
constexpr const char* export_flag = "--with-personal-data to the export";

/// By how much these effects have raised the free balance of the resource.
template <class Effects>
long double sum_of_changes(const Effects& effects, const std::string& resource) {
  long double sum = 0;
  for (const control::v1::Effect& effect : effects)
    if (runtime::balance_change(effect) != 0 && effect.argument(0) == resource)
      sum += static_cast<long double>(runtime::balance_change(effect));
  return sum;
}

[[noreturn]] void throw_recorded(const control::v1::Effect& effect) {
  using control::v1::Effect;
  const auto text = to_text(effect.error());
  if (effect.exception() == Effect::UNKNOWN_RESULT) throw with_text(Unknown(""), text);
  if (effect.exception() == Effect::OTHER && effect.is_not_yet()) throw with_text(NotYet(""), text);
  if (effect.exception() == Effect::OTHER) throw std::runtime_error(text);
  const auto disposition = effect.exception() == Effect::RETRY ? Disposition::retry : Disposition::park;
  if (!effect.sqlstate().empty()) throw SqlError({disposition, text}, effect.sqlstate(), effect.constraint());
  throw Error(disposition, text);
}

}  // namespace

std::chrono::system_clock::time_point ReplayedStep::trigger_time() const {
  watch_.trigger_time = runner().context().cause.recorded_at;
  return watch_.trigger_time ? *watch_.trigger_time : now();
}

void ReplayedStep::judge_again(Effect& effect) const {
  const bool is_answered = effect.exception() == Effect::NONE;
  for (const auto* earlier : watch_.responses)  // a retry gets the stored answer, which has no response
    if (!effect.has_response() && is_answered && earlier->answer() == effect.answer() &&
        std::ranges::equal(earlier->argument(), effect.argument()))
      *effect.mutable_response() = earlier->response();
  if (!effect.has_response()) {
    watch_.skipped_judge |= call_->has_judge && (is_answered || !effect.answer().empty());
    return;
  }
  if (call_->has_judge && !effect.response().had_judge())
    watch_.effects.note_unchecked("the provider's judge, because the recording lacks the response's headers");
  auto response = runtime::response_in(effect);
  auto judged = effect;
  try {
    judged.set_answer(call_->interpret(response));
    judged.clear_exception();
    judged.clear_error();
  } catch (const Error&) {
    runtime::note_current_exception(judged);
  }
  if (response.meaning != effect.response().meaning())
    watch_.judged_differently.push_back("~ " + casefile::call_text(effect) + " is now judged as " + response.meaning +
                                        " instead of " + effect.response().meaning());
  else if (judged.exception() != Effect::NONE && !is_answered)
    return;  // only the recorded error knows of outages and tokens
  if (!judged.answer().ends_with(response.body)) judged.clear_response();
  effect = std::move(judged);
}

bool ReplayedStep::has_result(const Effect* recorded) const {
  // The step may have caught the exception by a type that replay cannot throw.
  return recorded != nullptr && !recorded->redacted_result() &&
         (recorded->exception() != Effect::OTHER || watch_.effects.ended_step(*recorded));
}

void ReplayedStep::use_supplied_answer(const std::string& answer, Effect& call) const {
  std::optional<detail::CallResponse> response;
  try {
    if (call_->interpret)
      response = response_from(answer);
    else
      call.set_answer(encoded_answer(*call_, answer));
  } catch (const Error& error) {
    watch_.stop("a valid --answer: " + std::string(error.what()));
  }
  try {
    if (response) call.set_answer(call_->interpret(*response));
  } catch (const Error&) {
    runtime::note_current_exception(call);
  }
}

const ReplayedStep::Effect* ReplayedStep::answer_call(Effect& call, const Effect* recorded,
                                                      const Execute& execute) const {
  if (has_result(recorded)) return recorded;
  const auto* supplied = find_answer(watch_.supplied, call);
  if (supplied != nullptr && supplied->answer() != recorded_answer) {
    use_supplied_answer(supplied->answer(), call);
    return nullptr;
  }
  if (recorded == nullptr) {
    for (const auto* other : watch_.other_calls)
      if (std::ranges::equal(other->argument(), call.argument()) && has_result(other)) return other;
    // An error is no answer: the change may be its repair.
    const auto* replaced = watch_.effects.counterpart(call);
    if (has_result(replaced) && replaced->exception() == Effect::NONE) {
      if (supplied != nullptr) return replaced;
      watch_.assume("the answer to a changed request", "the recorded request's answer is used");
      watch_.answer_flag = answer_flag(call, recorded_answer);
      return replaced;
    }
  }
  const bool is_redacted = recorded != nullptr && recorded->redacted_result();
  watch_.answer_flag = is_redacted ? export_flag : answer_flag(call, answer_form(*call_));
  execute();
  return nullptr;
}

void ReplayedStep::run_changed_query(const Effect& query, const Effect* recorded, const Execute& execute) const {
  const auto rows = "the rows of `" + to_text(query.argument(0)) + "`";
  const auto* replaced = recorded != nullptr ? recorded : watch_.effects.counterpart(query);
  if (recorded != nullptr && recorded->redacted_result()) {
    watch_.answer_flag = export_flag;
    watch_.stop(rows);
  }
  if (!tables_.can_run() || tables_.is_unlike(replaced)) {
    watch_.answer_flag = tables_.has_scratch() ? "--migrations with the rows that it needs" : "--store postgres";
    watch_.effects.note_unchecked(
        tables_.has_scratch()
            ? "a query, because the scratch database lacks rows that the recorded statements saw; add them to a copy "
              "of the migrations, and pass it with --migrations"
            : "a query without recorded rows; --store postgres runs it on a scratch database");
    watch_.stopped_at_new_query =
        recorded == nullptr && (replaced == nullptr || replaced->argument(0) != query.argument(0));
    watch_.stop(rows);
  }
  execute();
  if (!watch_.compares_effects) watch_.asked.push_back(rows + " (answered by the scratch database)");
  // An empty table agrees with every recorded query that has found nothing.
  if (replaced == nullptr || (recorded == nullptr && query.row().empty()))
    watch_.assume(rows, "the scratch database has answered, and it has only the rows of the migrations");
}

const ReplayedStep::Effect* ReplayedStep::answer_sql(const Effect& sql, const Effect* recorded,
                                                     const Execute& execute) const {
  const auto& statement = sql.argument(0);
  const bool is_query = asks_for_rows(statement) || (recorded != nullptr && !recorded->row().empty());
  if (recorded != nullptr)
    for (const auto& earlier : watch_.record->effect()) {
      if (&earlier == recorded) break;
      if (std::ranges::contains(watch_.effects.unused(), &earlier)) tables_.note_changed(earlier);
    }
  // Through a view or a trigger, a changed write can also reach a query that does not name its table.
  const bool may_be_stale = is_query && tables_.has_changes();
  const bool is_asked_again =
      may_be_stale && (tables_.names_changed_table(statement) || (tables_.can_run() && !tables_.is_unlike(recorded)));
  const bool stands = has_result(recorded) && !is_asked_again;
  if (stands && may_be_stale)
    watch_.effects.note_unchecked("whether a changed write affects a later query on another table");
  // The recording does not say which migrations it had, so a new one looks like rows that other sagas have left.
  if (stands && tables_.is_unlike(recorded))
    watch_.effects.note_unchecked("whether a migration changes the result of `" + to_text(statement) +
                                  "`; the scratch database answers differently, and the recorded result is used");
  const bool may_be_rejected =
      !is_query && control_of(statement) == SqlControl::none && (!stands || tables_.has_changes());
  if (may_be_rejected && !tables_.has_scratch() && watch_.compares_effects)
    watch_.effects.note_unchecked(
        "whether a constraint rejects a write; --store postgres runs it on a scratch database");
  const auto is_unlike = [this](const Effect& one) { return tables_.is_unlike(&one); };
  if (may_be_rejected && watch_.record != nullptr && std::ranges::any_of(watch_.record->effect(), is_unlike))
    watch_.effects.note_unchecked(
        "whether a constraint rejects a write, because the scratch database has other rows than the recorded "
        "statements saw");
  if (!stands) tables_.note_changed(sql);
  try {
    if (!stands && is_query)
      run_changed_query(sql, recorded, execute);
    else if (tables_.can_run() && (!stands || recorded->exception() == Effect::NONE))
      execute();
  } catch (const SqlError& error) {
    if (!stands && error.sqlstate() == missing_reference)
      watch_.stop("a row that `" + to_text(statement) + "` refers to");
    if (!stands || (!is_query && error.sqlstate() != missing_reference)) throw;
    tables_.abandon();
  }
  return stands ? recorded : nullptr;
}

bool ReplayedStep::meets_other_balance(const Effect& take) const {
  const auto precedes_it = [&](const Effect& recorded) { return &recorded != &take; };
  const auto before = sum_of_changes(watch_.record->effect() | std::views::take_while(precedes_it), take.argument(0));
  const auto now = sum_of_changes(watch_.performed, take.argument(0));
  return take.number() != 0 ? now < before : now > before;
}

const ReplayedStep::Effect* ReplayedStep::answer_resource(const Effect& use, const Effect* recorded,
                                                          const Execute& execute) const {
  if (!has_result(recorded)) recorded = nullptr;
  if (recorded != nullptr && recorded->exception() != Effect::NONE) return recorded;
  const bool takes = use.function() == "hold" || (use.function() == "add" && use.argument(1).starts_with('-'));
  if (takes && recorded != nullptr && meets_other_balance(*recorded))
    watch_.effects.note_unchecked("a take or a hold after the step has changed its resource differently");
  if (takes && watch_.compares_effects)
    watch_.said_no = recorded != nullptr ? recorded->number() == 0 : watch_.effects.assume_refusal(use, watch_.said_no);
  execute();  // for the report's balances
  return watch_.has_diverged ? nullptr : recorded;
}

void ReplayedStep::watch_undoing(const Effect* recorded) const {
  runtime_of(inner()).on_undo([&watch = watch_, index = watch_.performed.size() - 1, recorded] {
    watch.performed.at(index).set_is_undone(true);
    if (recorded != nullptr) watch.effects.note_undone(*recorded);
  });
}

void ReplayedStep::perform(Effect& effect, const Execute& execute) const {
  watch_.throw_if_stopped();
  const auto& function = effect.function();
  const auto* recorded = watch_.effects.match(effect);
  auto& performed = watch_.performed.emplace_back(effect);
  const bool is_call = function == "outside";
  const auto* answer = is_call             ? answer_call(effect, recorded, execute)
                       : function == "sql" ? answer_sql(effect, recorded, execute)
                                           : answer_resource(effect, recorded, execute);
  if (answer != nullptr) {
    effect = *answer;
    *effect.mutable_argument() = performed.argument();
    effect.clear_redacted_argument();
    if (is_call && call_->interpret) judge_again(effect);
  }
  effect.clear_is_undone();
  performed = effect;
  if (runtime::balance_change(effect) != 0) watch_undoing(recorded);
  runner().note_effect(effect);
  // A run goes on if its withdrawal throws, unless the runtime has stopped it, as for a call with an unknown result.
  if (is_call && answer != nullptr && effect.exception() == Effect::OTHER && runner().is_withdrawing())
    watch_.ending_error = to_text(effect.error());
  if (effect.exception() != Effect::NONE) throw_recorded(effect);
}

}  // namespace quadrille::rerun
