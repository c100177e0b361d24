// The part of StepSession that decides where each statement of a step runs.
#include "core/busy.hpp"
#include "quadrille/step.hpp"
#include "runtime/engine/step_session.hpp"

namespace quadrille::runtime {
namespace {

std::string with_parameters(const SqlCommand& statement) {
  auto text = statement.text;
  for (const auto& parameter : statement.parameters) text.append(1, '\0').append(parameter);
  return text;
}

}  // namespace

std::vector<SqlRow> StepSession::sql(std::string_view statement, std::span<const std::string> parameters) {
  const bool undoes = statement == detail::undo_sql_statement;
  if (undoes && !is_open_ && (!has_deferred_sql_ || defer_undo())) return {};
  ReadGuard::Statement one{{std::string(statement), {parameters.begin(), parameters.end()}}, {}};
  auto& effects = one.effects;
  guarded([&] { effects = environment_.store.inspect(statement, !is_open_); });
  effects.is_plain &= std::ranges::none_of(
      parameters, [](const std::string& text) { return text.find('\0') != std::string::npos && text != sql_null; });
  is_contained_ &= effects.is_contained || undoes;
  is_slow_ |= !is_open_ && environment_.slow_statements.contains(one.text);

  const bool is_query = effects.shape.kind == SqlShape::Kind::query;
  if (is_query && effects.is_plain && !is_open_ && !has_deferred_sql_ && !reads_.locks_early(effects))
    if (auto rows = query_alone(one)) {
      one.rows = *rows;
      reads_.note(one);
      has_queried_ = true;
      return std::move(*rows);
    }

  const auto checks = reads_.checks_before(one);
  const char* reason = why_not_deferred(effects);
  if (reason == nullptr) {
    if (effects.shape.only_confirms && !environment_.fruitless_writes.contains(with_parameters(one)))
      one.rows = {SqlRow{"1"}};
    auto deferred =
        checks.empty() || !has_slow_query_ ? reads_.deferred(checks, one) : std::vector<DeferredStatement>();
    if (!deferred.empty()) deferred.back().may_return_rows = effects.shape.returns_rows;
    std::ranges::move(deferred, std::back_inserter(result_.deferred.changes));
    has_deferred_sql_ |= !deferred.empty();
    if (!deferred.empty()) return one.rows;
    reason = "write_after_query";
  }

  // The step's own savepoints cover its resources too.
  const auto control = control_of(statement);
  const bool with_resources = !undoes && (effects.may_see_resources || control != SqlControl::none);
  // A savepoint for each statement is expensive. Without it, a rejection ends the run, and the next one has it.
  const bool needs_savepoint = !is_open_ || !is_optimistic_ || !is_contained_ || undoes ||
                               !environment_.part.steps_obey_rules() ||
                               environment_.rejected_statements.contains(one.text);
  std::optional<Rerun> rerun;
  const auto run = [&](Transaction& transaction) {
    const auto send = [&](bool recovers) {
      std::vector<SqlRow> sent;
      timed(one.text, [&] {
        sent = recovers || needs_savepoint ? transaction.step_sql(one.text, one.parameters)
                                           : transaction.step_sql_without_savepoint(one.text, one.parameters);
      });
      return sent;
    };
    try {
      auto rows = reads_.run(transaction, one, discarded_ ? std::span<const ReadGuard::Check>() : checks, send);
      if (rows)
        one.rows = std::move(*rows);
      else
        rerun = Rerun::rows_changed;
    } catch (const SqlError&) {
      environment_.rejected_statements.set(one.text, true);
      if (needs_savepoint) throw;
      rerun = Rerun::wrong_prediction;
    }
  };
  in_own_transaction(reason, with_resources, run);
  if (rerun == Rerun::rows_changed) {
    discard(Rerun::rows_changed);
    rerun.reset();
    in_own_transaction(reason, with_resources, run);
  }
  if (rerun) restart(*rerun);
  reads_.note_control(control, undoes);
  if (effects.shape.only_confirms) environment_.fruitless_writes.set(with_parameters(one), one.rows.empty());
  return std::move(one.rows);
}

bool StepSession::defer_undo() {
  auto& changes = result_.deferred.changes;
  const auto is_statement = [](const auto& change) { return std::holds_alternative<DeferredStatement>(change); };
  if (!may_defer_ || has_queried_ || !std::ranges::all_of(changes, is_statement)) return false;
  const auto write = std::get<DeferredStatement>(changes.front()).write;
  changes.insert(changes.begin(), DeferredStatement{"SAVEPOINT quadrille_undone", {}, write});
  changes.emplace_back(DeferredStatement{"ROLLBACK TO quadrille_undone", {}, write});
  changes.emplace_back(DeferredStatement{"RELEASE quadrille_undone", {}, write});
  return true;
}

const char* StepSession::why_not_deferred(const SqlEffects& statement) const {
  const auto& shape = statement.shape;
  const bool may_assume_row =
      shape.only_confirms && result_.deferred.changes.size() < environment_.tuning.max_assumed_rows;
  if (shape.locks_rows) return "row_lock";
  if (reads_.locks_early(statement)) return "write_after_query";
  if (shape.kind == SqlShape::Kind::query && has_deferred_sql_) return "query_after_write";
  if (shape.returns_rows && !shape.writes.empty() && !may_assume_row) return "returning";
  if (shape.kind == SqlShape::Kind::other && !may_assume_row) return "other_statement";
  if (statement.is_suspended) return "slow_table";
  if (!statement.is_plain || shape.kind == SqlShape::Kind::query) return "trigger_or_function";
  // Code for the older base classes relies on getting each error at its statement.
  if (!environment_.part.steps_obey_rules()) return "older_class";
  return may_defer_ && !is_open_ ? nullptr : "direct";
}

void StepSession::timed(const std::string& statement, const std::function<void()>& send) {
  const auto began = environment_.clock.steady();
  send();
  const bool is_slow = environment_.clock.steady() - began >= environment_.tuning.slow_statement;
  environment_.slow_statements.set(statement, is_slow);
  has_slow_query_ |= is_slow;
}

std::optional<std::vector<SqlRow>> StepSession::query_alone(const ReadGuard::Statement& query) {
  if (terms_.follows_sql) restart(Rerun::chain);
  const auto slow_place =
      environment_.slow_statements.contains(query.text) ? await(environment_.slow_connections) : nullptr;
  const auto place = await(environment_.sql_connections);
  std::optional<std::vector<SqlRow>> rows;
  try {
    guarded([&] {
      const auto transaction = environment_.store.begin();
      transaction->limit_lock_waits(lock_timeout_);
      timed(query.text, [&] { rows = transaction->query_alone(query.text, query.parameters); });
    });
  } catch (const Error& error) {
    if (dynamic_cast<const SqlError*>(&error) == nullptr) result_.error = std::current_exception();
    throw;
  }
  return rows;
}

std::optional<std::vector<SqlRow>> StepSession::read_committed(std::span<const SqlCommand> settings,
                                                               const SqlCommand& query) try {
  const auto place = await(environment_.reading_connections);
  const auto transaction = environment_.store.begin();
  transaction->limit_lock_waits(std::chrono::milliseconds(1));  // the step's own transaction may have the lock
  for (const auto& setting : settings) transaction->step_sql(setting.text, setting.parameters);
  return transaction->query_alone(query.text, query.parameters);
} catch (const Error&) {
  return std::nullopt;
}

std::optional<Rerun> StepSession::repeat_deferred(Transaction& transaction, bool with_resources) try {
  for (auto& change : std::exchange(result_.deferred.changes, {})) {
    if (const auto* statement = std::get_if<DeferredStatement>(&change)) {
      if (statement->takes_turn) transaction.row_locks().take_turn(statement->write.table);
      if (transaction.step_sql(statement->text, statement->parameters) != statement->rows)
        return statement->repeats_query ? Rerun::rows_changed : Rerun::wrong_prediction;
    } else if (const auto* resource = std::get_if<ResourceUse>(&change); resource == nullptr) {
      transaction.end_step_sql();
    } else if (!with_resources) {
      result_.deferred.changes.push_back(std::move(change));
    } else if (resource->apply_to(transaction.quantities()) != resource->result) {
      return Rerun::wrong_prediction;
    }
  }
  return std::nullopt;
} catch (const Busy&) {
  throw;
} catch (const Error&) {
  return Rerun::wrong_prediction;  // the step gets the error at its statement
}

void StepSession::end_sql() {
  if (!is_open_ && has_deferred_sql_) result_.deferred.changes.emplace_back(Deferred::EndOfStep());
  if (!is_open_) return;
  if (is_optimistic_ && !result_.has_failed)
    step_has_ended_ = true;
  else
    guarded([this] { result_.own->transaction->end_step_sql(); });
}

}  // namespace quadrille::runtime
