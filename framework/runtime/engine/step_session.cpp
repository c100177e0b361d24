#include "runtime/engine/step_session.hpp"

#include "core/busy.hpp"
#include "core/key.hpp"
#include "core/utf8.hpp"
#include "quadrille/step.hpp"
#include "runtime/engine/optimistic_commit.hpp"

namespace quadrille::runtime {
namespace {

bool is_undo(const SqlCommand& statement) { return statement.text == detail::undo_sql_statement; }

std::string with_parameters(const SqlCommand& statement) {
  auto text = statement.text;
  for (const auto& parameter : statement.parameters) text.append(1, '\0').append(parameter);
  return text;
}

/// A lender cannot take its transaction back while a run catches up, and undoes only a borrower's first step.
bool is_quickly_repeated(const Deferred& deferred) {
  constexpr std::ptrdiff_t max_statements = 4;
  const auto is_statement = [](const auto& change) { return std::holds_alternative<DeferredStatement>(change); };
  const auto ends_step = [](const auto& change) { return std::holds_alternative<Deferred::EndOfStep>(change); };
  return std::ranges::count_if(deferred.changes, is_statement) <= max_statements &&
         std::ranges::none_of(deferred.changes, ends_step);
}

}  // namespace

// A run that has come to a call while it held a lock on a whole table is repeated with narrower locks. That lasts until
// the call has its answer, because later runs only replay it.
StepSession::StepSession(StepEnvironment& environment, const Job& job, Terms terms)
    : environment_(environment),
      terms_(std::move(terms)),
      key_(job.about.key),
      has_attempt_(job.attempt.exists()),
      stored_answers_(job.answers()),
      loaded_at_(job.loaded.read_at()),
      attempt_seen_at_(loaded_at_),
      // With a concurrency of 1, the next run must see this one's writes, so they cannot wait for a batch.
      may_defer_(job.retries.mode() != Mode::direct && !terms_.habits.is_serial),
      is_optimistic_(OptimisticCommit::is_possible(job)),
      may_take_part_(is_optimistic_),
      is_slow_(terms_.habits.is_slow),
      lock_timeout_(job.retries.lock_timeout(environment.tuning)),
      resources_(
          [this](auto resources, auto holders) {
            Quantities::Balances balances;
            read(
                [&](Transaction& transaction) { balances = transaction.quantities().read(resources, holders, false); });
            return balances;
          },
          environment.balances),
      reads_({.early = terms_.habits.early_locks,
              .is_narrow = job.answers() <= job.lock_hints.narrow_until.value_or(-1),
              .has_waited = job.retries.was_busy(),
              .keeps_changing = job.retries.rows_keep_changing(environment.tuning),
              .blocked = job.lock_hints.blocked_statement,
              .first_turns = job.lock_hints.first_turns,
              .brief_wait = environment.tuning.lock_timeout_after(0)},
             environment.queries,
             [this](auto settings, const auto& query) { return read_committed(settings, query); }) {}

void StepSession::restart(Rerun reason) {
  if (!result_.rerun) result_.rerun = reason;
  throw Restart();
}

void StepSession::discard(Rerun reason) {
  if (!result_.has_called) restart(reason);
  if (!discarded_) discarded_ = reason;
}

Places::Place StepSession::await(Places& places) {
  const auto asked = environment_.clock.steady();
  auto place = places.take([this] {
    const std::scoped_lock lock(mutex_);
    return phase_ == Phase::over;
  });
  if (!place) throw Restart();
  result_.database_time += environment_.clock.steady() - asked;
  return place;
}

void StepSession::guarded(const std::function<void()>& operation) {
  std::unique_lock lock(mutex_);
  if (phase_ == Phase::over || result_.rerun) throw Restart();
  if (result_.error) std::rethrow_exception(result_.error);
  phase_ = Phase::in_statement;
  lock.unlock();
  const auto began = environment_.clock.steady();
  std::exception_ptr error;
  try {
    const auto use = has_borrowed_ ? result_.own->loan->use() : std::unique_lock<std::mutex>();
    if (has_borrowed_ && !use) throw Error(Disposition::retry, "the lender has taken its transaction back");
    operation();
  } catch (const Busy&) {  // a step must not take a lock timeout for an answer, so this fails the run
    error = result_.error = std::current_exception();
  } catch (const std::exception&) {
    error = std::current_exception();
  } catch (...) {  // a crash that a test simulates, which finish() throws again
    error = crash_ = std::current_exception();
  }
  lock.lock();
  phase_ = Phase::in_step;
  result_.database_time += environment_.clock.steady() - began;
  if (error && has_borrowed_) {  // the next run gets the error, unless another job of this transaction has caused it
    const bool was_busy = std::exchange(result_.error, nullptr) != nullptr;
    suits_loans_ &= was_busy;
    restart(Rerun::loan_ended);
  }
  result_.has_failed |= error != nullptr;
  if (error) std::rethrow_exception(error);
}

void StepSession::open(const char* reason) {
  if (terms_.follows) restart(Rerun::chain);
  if (result_.has_failed || !is_quickly_repeated(result_.deferred)) rule_out_loans();
  const bool takes_part = may_take_part_ && suits_loans_ && terms_.habits.suits_loans;
  const auto asked = environment_.clock.steady();
  auto loan = takes_part ? environment_.loans.borrow(loaded_at_, environment_.clock) : nullptr;
  result_.database_time += environment_.clock.steady() - asked;
  auto own = loan ? std::make_shared<OwnTransaction>(OwnTransaction{.loan = std::move(loan)}) : begin_own();
  opened_at_ = environment_.clock.steady();
  guarded([&] {
    has_borrowed_ = own->loan != nullptr;
    own->may_be_lent = takes_part && !has_borrowed_;
    result_.own = std::move(own);
    result_.own_reason = reason;
    is_open_ = true;
  });
  // Two lenders may each hold a row that the other's borrower needs.
  if (has_borrowed_) lock_timeout_ = environment_.tuning.quick;
  guarded([&] {
    open_transaction().limit_lock_waits(lock_timeout_);
    reads_.begin(open_transaction());
  });
}

std::shared_ptr<StepSession::OwnTransaction> StepSession::begin_own() {
  auto own = std::make_shared<OwnTransaction>();
  if (is_slow_) own->slow_place = await(environment_.slow_connections);
  own->place = await(environment_.sql_connections);
  guarded([&] {
    if (has_attempt_) own->for_calls = environment_.store.prepare_for_calls();
    own->transaction = environment_.store.begin();
  });
  own->begun_at = environment_.clock.now();
  return own;
}

Transaction& StepSession::open_transaction() const {
  return has_borrowed_ ? result_.own->loan->transaction() : *result_.own->transaction;
}

void StepSession::rule_out_loans() {
  suits_loans_ = false;
  if (has_borrowed_) restart(Rerun::loan_ended);
}

void StepSession::catch_up(const char* reason, bool with_resources) {
  if (result_.deferred.changes.empty()) return;
  if (with_resources) rule_out_loans();
  if (!is_open_) open(reason);
  std::optional<Rerun> rerun;
  guarded([&] { rerun = repeat_deferred(open_transaction(), with_resources); });
  if (rerun) restart(*rerun);
  may_defer_ &= !with_resources;  // a prediction would count the same uses twice
}

void StepSession::in_own_transaction(const char* reason, bool with_resources,
                                     const std::function<void(Transaction&)>& operation) {
  // A step that may stay in its transaction for long needs an attempt, which keeps other instances off its key.
  if (!has_attempt_) restart(Rerun::own_transaction);
  if (with_resources || step_has_ended_) rule_out_loans();
  if (!is_open_) open(reason);
  if (std::exchange(step_has_ended_, false)) {  // the next step of the job must not get the errors of this one
    try {
      guarded([this] { open_transaction().end_step_sql(); });
    } catch (const Error&) {
      restart(Rerun::commit_failed);
    }
  }
  catch_up(reason, with_resources);
  if (with_resources) may_defer_ = false;  // the transaction has the balances now, so predictions would miss them
  guarded([&] {
    open_transaction().limit_lock_waits(reads_.lock_timeout(lock_timeout_));
    operation(open_transaction());
  });
}

void StepSession::use(const std::function<void(Transaction&)>& operation) {
  is_contained_ = false;
  in_own_transaction("direct", true, operation);
  reads_.note_resources();
}

void StepSession::read(const std::function<void(Transaction&)>& operation) {
  if (is_open_) return guarded([&] { operation(open_transaction()); });
  const auto place = await(environment_.reading_connections);
  guarded([&] { operation(*environment_.store.begin()); });
}

std::int64_t StepSession::change(ResourceUse resource) {
  constexpr auto most = BatchResources::max_amount;
  const bool is_predictable = resource.amount >= -most && resource.amount <= most && is_text(resource.resource);
  if (!may_defer_ || !is_predictable) return StepDatabase::change(std::move(resource));
  try {
    resource.result = resources_.apply(resource);
  } catch (const StaleBalance&) {
    restart(Rerun::wrong_prediction);
  }
  if (resource.result > most) return StepDatabase::change(std::move(resource));
  return std::get<ResourceUse>(result_.deferred.changes.emplace_back(std::move(resource))).result;
}

std::int64_t StepSession::available(const std::string& resource) {
  const auto predicted = may_defer_ ? resources_.available(resource) : std::nullopt;
  return predicted ? *predicted : StepDatabase::available(resource);
}

void StepSession::begin_tentative() {
  has_earlier_changes_ = is_open_ || !result_.deferred.changes.empty();
  if (!has_earlier_changes_) return;
  StepDatabase::begin_tentative();
  reads_.note_control(SqlControl::savepoint, false);
}

void StepSession::discard_changes() {
  if (!is_open_ && result_.deferred.changes.empty()) return;
  rule_out_loans();
  reads_.note_control(SqlControl::rollback_to, !has_earlier_changes_);
  if (has_earlier_changes_) return StepDatabase::discard_changes();
  guarded([this] { result_.own.reset(); });
  result_.deferred.changes.clear();
  is_open_ = has_deferred_sql_ = step_has_ended_ = false;
  may_defer_ = false;  // the predicted balances still include the discarded uses
}

void StepSession::log(std::function<void()> write_line) {
  std::unique_lock lock(mutex_);
  if (holds_log_ && result_.log.size() < environment_.tuning.max_held_log_lines)
    return result_.log.push_back(std::move(write_line));
  lock.unlock();
  release_log();
  write_line();
}

void StepSession::release_log() {
  const std::scoped_lock lock(mutex_);
  holds_log_ = false;
  for (const auto& write_line : std::exchange(result_.log, {})) write_line();
}

void StepSession::defer_nothing() {
  rule_out_loans();
  may_defer_ = is_optimistic_ = false;
  reads_.note_call(is_open_);
}

void StepSession::before_outside_call() {
  if (is_open_) rule_out_loans();
  const bool is_first = !std::exchange(result_.has_called, true);
  is_slow_ = true;
  const bool is_replayed = stored_answers_-- > 0;
  const bool blocks_others = reads_.has_wide_lock() && !is_replayed;
  result_.had_wide_lock |= blocks_others;
  if (!has_attempt_ || terms_.follows) restart(Rerun::call);
  if (blocks_others && is_first) restart(Rerun::call);  // the next run takes a narrower lock
  if (blocks_others) discard(Rerun::call);
  catch_up("change_before_call");
  // A second run might get other rows, and then leave this call out.
  if (is_open_ || has_queried_) defer_nothing();
  lock_timeout_ = environment_.tuning.longest_lock_timeout;  // from now on, giving up may mean calling again
}

void StepSession::check_attempt() {
  constexpr std::chrono::milliseconds too_short_for_a_takeover{300};
  const auto now = environment_.clock.now();
  if (now < attempt_seen_at_ + too_short_for_a_takeover && environment_.leases.current()) return;
  read([&, key = index_key(key_)](Transaction& transaction) {
    if (transaction.key_locks().lock(std::span(&key, 1)).attempts[key].owner != environment_.leases.owner())
      throw Contention("another instance has taken over the key of this step");
  });
  attempt_seen_at_ = now;
}

CallRecord StepSession::start_call(const CallStart& start) {
  if (discarded_) {
    result_.next_request = start.record.request;
    restart(*discarded_);
  }
  CallRecord stored;
  check_attempt();
  guarded([&] { stored = environment_.store.start_call(start); });
  check_attempt();  // an instance that takes over after this finds the record
  return stored;
}

std::optional<StepSession::Result> StepSession::finish() {
  const std::scoped_lock lock(mutex_);
  if (std::exchange(phase_, Phase::over) == Phase::over) return std::nullopt;
  auto result = std::move(result_);
  if (!result.rerun) result.rerun = discarded_;
  if (!result.rerun && !result.error) reads_.note_decision();
  if (crash_) std::rethrow_exception(crash_);
  if (result.own) {
    if (!has_borrowed_) result.own->transaction->limit_lock_waits({});
    result.own->is_optimistic = is_optimistic_ && !result.has_failed;
    const bool was_brief = environment_.clock.steady() - opened_at_ < environment_.tuning.slow_statement;
    const bool suits_loans = suits_loans_ && !result.has_failed && was_brief;
    if (may_take_part_) result.suits_loans = suits_loans;
    result.own->may_be_lent &= suits_loans;
    result.own->is_contained = is_contained_;
    result.own->has_open_step = step_has_ended_;
  }
  return result;
}

std::shared_ptr<StepSession::OwnTransaction> StepSession::abandon() {
  const std::scoped_lock lock(mutex_);
  if (phase_ != Phase::in_step) return nullptr;
  phase_ = Phase::over;
  return result_.own ? std::move(result_.own) : std::make_shared<OwnTransaction>();
}

std::vector<SqlRow> StepSession::sql(std::string_view text, std::span<const std::string> parameters) {
  if (text == detail::undo_sql_statement && !is_open_) {
    if (!has_deferred_sql_) return {};  // there is nothing to undo
    if (defer_undo()) return {};
  }
  auto statement = inspect(text, parameters);
  // The second payment of an account must get a later now() than the first, so it waits for that one's commit.
  if (terms_.follows_sql && statement.effects.uses_start_time) restart(Rerun::chain);
  if (may_borrow_connection(statement.effects))
    if (auto rows = query_alone(statement)) {
      statement.rows = *rows;
      reads_.note(statement);
      has_queried_ = true;
      return std::move(*rows);
    }

  const auto checks = reads_.checks_before(statement);
  const char* reason = why_not_deferred(statement.effects);
  if (reason == nullptr && defer(statement, checks)) return statement.rows;
  return run_in_own_transaction(statement, checks, reason == nullptr ? "write_after_query" : reason);
}

ReadGuard::Statement StepSession::inspect(std::string_view text, std::span<const std::string> parameters) {
  ReadGuard::Statement statement{{std::string(text), {parameters.begin(), parameters.end()}}, {}};
  auto& effects = statement.effects;
  guarded([&] { effects = environment_.store.inspect(text, !is_open_); });
  // The server rejects such a parameter, and the step has to get that error at its statement.
  const auto has_zero_byte = [](const std::string& value) { return value.contains('\0') && value != sql_null; };
  if (std::ranges::any_of(parameters, has_zero_byte)) effects.is_plain = false;
  if (!effects.is_contained && !is_undo(statement)) is_contained_ = false;
  const bool is_slow = environment_.slow_statements.contains(statement.text);
  if (!is_contained_ || is_slow) rule_out_loans();
  if (!is_open_ && is_slow) is_slow_ = true;
  return statement;
}

bool StepSession::may_borrow_connection(const SqlEffects& statement) const {
  if (statement.shape.kind != SqlShape::Kind::query || !statement.is_plain) return false;
  if (is_open_ || has_deferred_sql_) return false;  // another connection would not see the step's writes
  return !reads_.locks_early(statement);
}

bool StepSession::defer(ReadGuard::Statement& write, std::span<const ReadGuard::Check> checks) {
  const auto& shape = write.effects.shape;
  if (shape.only_confirms && !environment_.fruitless_writes.contains(with_parameters(write)))
    write.rows = {SqlRow{"1"}};
  if (!checks.empty() && has_slow_query_) return false;  // the whole batch would wait while it repeats that query
  auto deferred = reads_.deferred(checks, write);
  if (deferred.empty()) return false;
  deferred.back().may_return_rows = shape.returns_rows;
  std::ranges::move(deferred, std::back_inserter(result_.deferred.changes));
  has_deferred_sql_ = true;
  return true;
}

bool StepSession::may_skip_savepoint(const ReadGuard::Statement& statement) const {
  if (!is_open_ || !is_optimistic_) return false;
  if (!is_contained_ || is_undo(statement)) return false;
  return !environment_.rejected_statements.contains(statement.text);
}

std::vector<SqlRow> StepSession::run_in_own_transaction(ReadGuard::Statement& statement,
                                                        std::span<const ReadGuard::Check> checks, const char* reason) {
  // The step's own savepoints cover its resources too, so those are written first. The undo of a refusal concerns only
  // SQL.
  const auto control = control_of(statement.text);
  const bool concerns_resources = statement.effects.may_see_resources || control != SqlControl::none;
  const bool with_resources = concerns_resources && !is_undo(statement);
  // The read guard would take the lender's uncommitted rows for the step's own.
  if (!checks.empty() || reads_.locks_early(statement.effects)) rule_out_loans();
  const bool skips_savepoint = may_skip_savepoint(statement);
  std::optional<Rerun> rerun;
  const auto run = [&](Transaction& transaction) {
    // With `recovers`, the read guard may undo the statement and send it again, which needs a savepoint.
    const auto send = [&](bool recovers) {
      std::vector<SqlRow> rows;
      timed(statement.text, [&] {
        rows = skips_savepoint && !recovers
                   ? transaction.step_sql_without_savepoint(statement.text, statement.parameters)
                   : transaction.step_sql(statement.text, statement.parameters);
      });
      return rows;
    };
    try {
      auto rows = reads_.run(transaction, statement, discarded_ ? std::span<const ReadGuard::Check>() : checks, send);
      if (rows)
        statement.rows = std::move(*rows);
      else
        rerun = Rerun::rows_changed;
    } catch (const SqlError&) {
      environment_.rejected_statements.set(statement.text, true);
      if (!skips_savepoint) throw;
      // The error may have aborted the transaction. The next run has a savepoint here, so the step can catch it then.
      rerun = Rerun::wrong_prediction;
    }
  };
  in_own_transaction(reason, with_resources, run);
  if (rerun == Rerun::rows_changed) {
    discard(Rerun::rows_changed);  // if it returns, the run goes on without its checks
    rerun.reset();
    in_own_transaction(reason, with_resources, run);
  }
  if (rerun) restart(*rerun);
  reads_.note_control(control, is_undo(statement));
  // A write that has changed no row is predicted to change none when it is deferred next.
  if (statement.effects.shape.only_confirms)
    environment_.fruitless_writes.set(with_parameters(statement), statement.rows.empty());
  return std::move(statement.rows);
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
  if (statement.needs_own_time) return "transaction_time";
  if (statement.is_suspended) return "slow_table";
  if (!statement.is_plain || shape.kind == SqlShape::Kind::query) return "trigger_or_function";
  if (statement.is_checked) return "check_constraint";  // the code after it may rely on the constraint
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
  if (terms_.follows_sql) restart(Rerun::chain);  // it would miss the uncommitted writes of the jobs before it
  // Slow statements get only some of the connections, so that they cannot take all of them.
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
    // A step may catch the rejection of its statement, but not a failure of the database.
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
  std::set<std::string> turns;  // before any row, as in a batch
  for (const auto& change : result_.deferred.changes)
    if (const auto* statement = std::get_if<DeferredStatement>(&change); statement != nullptr && statement->takes_turn)
      turns.insert(statement->write.table);
  for (const auto& table : turns) transaction.row_locks().take_turn(table);
  for (auto& change : std::exchange(result_.deferred.changes, {})) {
    if (const auto* statement = std::get_if<DeferredStatement>(&change)) {
      if (transaction.step_sql(statement->text, statement->parameters) != statement->rows)
        return statement->repeats_query ? Rerun::rows_changed : Rerun::wrong_prediction;
    } else if (const auto* resource = std::get_if<ResourceUse>(&change)) {
      if (!with_resources)
        result_.deferred.changes.push_back(std::move(change));  // left to the commit, so a hot row is locked briefly
      else if (resource->apply_to(transaction.quantities()) != resource->result)
        return Rerun::wrong_prediction;
      if (with_resources) reads_.note_resources();
    } else {  // an earlier step of the job has ended here
      transaction.end_step_sql();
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
    guarded([this] { open_transaction().end_step_sql(); });
}

}  // namespace quadrille::runtime
