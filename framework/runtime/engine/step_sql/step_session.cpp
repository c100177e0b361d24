#include "runtime/engine/step_sql/step_session.hpp"

#include "core/busy.hpp"
#include "core/key.hpp"
#include "core/sql_shape.hpp"
#include "core/utf8.hpp"
#include "quadrille/step.hpp"
#include "runtime/engine/commit/optimistic_commit.hpp"

namespace quadrille::runtime {
namespace {

/// A violation of a unique or an exclusion constraint.
bool is_duplicate(const SqlError& error) { return error.sqlstate() == "23505" || error.sqlstate() == "23P01"; }

}  // namespace

StepSession::StepSession(StepEnvironment& environment, const Job& job, Terms terms)
    : environment_(environment),
      terms_(terms),
      key_(job.about.key),
      has_attempt_(job.attempt.exists()),
      is_optimistic_(OptimisticCommit::is_possible(job)),
      attempt_seen_at_(job.loaded.read_at()),
      lock_timeout_(job.retries.lock_timeout(environment.tuning)),
      resources_(
          [this](auto resources, auto holders) {
            Quantities::Balances balances;
            read(
                [&](Transaction& transaction) { balances = transaction.quantities().read(resources, holders, false); });
            return balances;
          },
          environment.balances),
      // With a concurrency of 1, the next run must see this one's changes, so they cannot wait for a batch.
      may_predict_(job.retries.mode() != Mode::direct && !terms.habits.is_serial),
      step_name_(job.step_name()),
      duplicates_(job.caught_duplicates),
      result_{.kind = job.transaction_kind} {}

// The run

void StepSession::restart(Rerun reason) {
  if (!result_.rerun) result_.rerun = reason;
  throw Restart();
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
    operation();
  } catch (const SqlError&) {
    error = std::current_exception();
  } catch (const Conflict&) {
    result_.rerun = Rerun::conflict;
    error = std::make_exception_ptr(Restart());
  } catch (const std::exception&) {  // a step must not take a failure of the database for an answer
    error = result_.error = std::current_exception();
  } catch (...) {  // a crash that a test simulates, which finish() throws again
    error = crash_ = std::current_exception();
  }
  lock.lock();
  phase_ = Phase::in_step;
  result_.database_time += environment_.clock.steady() - began;
  has_failed_ |= error != nullptr;
  if (error) std::rethrow_exception(error);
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

std::optional<StepSession::Result> StepSession::finish() {
  const std::scoped_lock lock(mutex_);
  if (std::exchange(phase_, Phase::over) == Phase::over) return std::nullopt;
  auto result = std::move(result_);
  if (crash_) std::rethrow_exception(crash_);
  result.duplicates = duplicates_.all();
  if (!result.rerun && duplicates_.has_doubts()) result.rerun = Rerun::duplicate_key;  // even if the step has thrown
  if (!result.own) return result;
  result.own->is_optimistic = is_optimistic_;
  result.own->spans_call = state_ == State::spans_call;
  if (has_unsent_end_)
    result.own->last_writes = std::move(unsent_);
  else
    result.own->transaction->limit_lock_waits({});
  return result;
}

std::shared_ptr<StepSession::OwnTransaction> StepSession::abandon() {
  const std::scoped_lock lock(mutex_);
  if (phase_ != Phase::in_step) return nullptr;
  phase_ = Phase::over;
  return result_.own ? std::move(result_.own) : std::make_shared<OwnTransaction>();
}

// The transaction

void StepSession::open() {
  if (terms_.follows) restart(Rerun::chain);
  if (state_ == State::released) restart(Rerun::read_before_call);
  plan({});
  calls_serially_ = result_.kind == TransactionKind::reads_and_calls;
  auto own = std::make_shared<OwnTransaction>();
  if (terms_.habits.is_slow || result_.has_called) own->slow_place = await(environment_.slow_connections);
  own->place = await(environment_.sql_connections);
  guarded([&] {
    if (has_attempt_) own->for_calls = environment_.store.prepare_for_calls();
    own->transaction = environment_.store.begin();
    const auto isolation =
        result_.kind == TransactionKind::writes ? Isolation::read_committed : Isolation::serializable;
    own->transaction->step_sql().begin(isolation, environment_.plans.lock_for(result_.kind, terms_.habits));
    own->transaction->limit_lock_waits(lock_timeout_);
    result_.own = std::move(own);
    state_ = State::open;
  });
}

void StepSession::in_transaction(const std::function<void(Transaction&)>& operation) {
  if (!is_open()) open();
  guarded([&] {
    auto& transaction = *result_.own->transaction;
    transaction.limit_lock_waits(lock_timeout_);
    operation(transaction);
  });
}

void StepSession::plan(std::string_view first_statement) {
  if (!opening_.empty()) return;
  opening_ = step_name_ + "\n" + std::string(first_statement);
  result_.kind = std::max(result_.kind, environment_.plans.kind_for(opening_));
}

void StepSession::require(TransactionKind kind) {
  if (kind <= result_.kind) return;
  result_.kind = kind;
  if (!is_open()) return;
  environment_.plans.note_kind(opening_, kind);
  restart(Rerun::isolation);
}

void StepSession::use(const std::function<void(Transaction&)>& operation) {
  // A step that may stay in its transaction for long needs an attempt, which keeps other instances off its key.
  if (!has_attempt_) restart(Rerun::own_transaction);
  apply_resources();
  send_writes();
  may_predict_ = false;  // the transaction has the balances now, so predictions would miss them
  in_transaction(operation);
}

void StepSession::read(const std::function<void(Transaction&)>& operation) {
  if (is_open()) return in_transaction(operation);
  const auto place = await(environment_.reading_connections);
  guarded([&] { operation(*environment_.store.begin()); });
}

void StepSession::begin_tentative() {
  has_earlier_changes_ = is_open() || !unsent_.empty() || !result_.deferred.resources.empty();
  if (has_earlier_changes_) StepDatabase::begin_tentative();
}

void StepSession::discard_changes() {
  if (has_earlier_changes_) return StepDatabase::discard_changes();
  guarded([this] { result_.own.reset(); });
  if (is_open()) state_ = State::unused;
  unsent_.clear();
  late_read_ = LateRead::none;
  // The predicted balances would still include the discarded uses.
  may_predict_ &= std::exchange(result_.deferred.resources, {}).empty();
}

// Statements

void StepSession::admit(std::string_view statement) {
  if (!has_attempt_) restart(Rerun::own_transaction);
  if (state_ == State::released) restart(Rerun::read_before_call);
  if (has_unsent_end_) send_writes();
  if (late_read_ == LateRead::is_last) late_read_ = LateRead::is_followed;
  plan(statement);
  if (statement == detail::undo_sql_statement) return;  // which concerns no resource
  duplicates_.note_statement();
  if (duplicates_.has_too_many_doubts()) restart(Rerun::duplicate_key);
  const bool reads = may_read(statement);
  if (reads) admit_read();
  if (late_read_ == LateRead::is_last && !shape_of(statement).writes.empty()) late_read_ = LateRead::is_followed;
  // A query may look at the resources, and a step's own savepoints cover them.
  if (reads || control_of(statement) != SqlControl::none) apply_resources();
}

// A step that cannot be repeated goes on, unless check_reads() finds that it could lose an update.
void StepSession::admit_read() {
  if (result_.kind != TransactionKind::writes || can_be_repeated()) return require(TransactionKind::reads);
  late_read_ = std::max(late_read_, LateRead::is_last);
}

void StepSession::check_reads() {
  if (duplicates_.has_doubts()) restart(Rerun::duplicate_key);
  if (late_read_ != LateRead::is_followed) return;
  bool may_lose_update = false;
  in_transaction([&](Transaction& own) { may_lose_update = own.step_sql().has_written_what_it_read(); });
  if (may_lose_update) require(TransactionKind::reads);
}

std::vector<SqlRow> StepSession::query(std::string_view statement, std::span<const std::string> parameters) {
  if (statement == detail::undo_sql_statement && !has_unsent_end_) {
    unsent_.clear();
    if (!is_open()) return {};
  }
  admit(statement);
  std::vector<SqlRow> rows;
  try {
    in_transaction(
        [&](Transaction& own) { rows = own.step_sql().query(statement, parameters, std::exchange(unsent_, {})); });
  } catch (const SqlError& error) {
    const bool has_snapshot = result_.kind != TransactionKind::writes;
    if (has_snapshot && is_duplicate(error) && can_be_repeated()) duplicates_.note_violation();
    throw;
  }
  has_returned_from_write_ |= !rows.empty() && !shape_of(statement).only_reads();
  return rows;
}

void StepSession::execute(SqlCommand command) {
  admit(command.text);
  unsent_.push_back(std::move(command));
  if (!may_wait()) send_writes();
}

void StepSession::send_writes() {
  if (unsent_.empty() && !has_unsent_end_) return;
  const bool ends_step = std::exchange(has_unsent_end_, false);
  try {
    in_transaction([&](Transaction& own) {
      own.step_sql().execute(std::exchange(unsent_, {}));
      if (ends_step) own.step_sql().end();
    });
  } catch (const Error&) {
    if (ends_step) restart(Rerun::commit_failed);  // the next step of the job must not get the errors of this one
    throw;
  }
}

void StepSession::end_sql() {
  ++ended_steps_;
  if (!is_open() && unsent_.empty()) return;
  if (!is_open()) open();
  check_reads();
  if (may_wait())
    has_unsent_end_ = true;
  else
    in_transaction([](Transaction& own) { own.step_sql().end(); });
}

std::set<std::string> StepSession::written_tables() {
  std::set<std::string> tables;
  if (!is_open() || ended_steps_ > 1) return tables;  // the locks of earlier steps would count too
  if (!unsent_.empty()) send_writes();
  in_transaction([&](Transaction& own) { tables = own.step_sql().written_tables(); });
  return tables;
}

// Counted resources

std::int64_t StepSession::change(ResourceUse resource) {
  constexpr auto most = BatchResources::max_amount;
  const bool is_predictable = resource.amount >= -most && resource.amount <= most && is_text(resource.resource);
  if (!may_predict_ || !is_predictable) return StepDatabase::change(std::move(resource));
  try {
    resource.result = resources_.apply(resource);
  } catch (const StaleBalance&) {
    restart(Rerun::wrong_prediction);
  }
  if (resource.result > most) return StepDatabase::change(std::move(resource));
  return result_.deferred.resources.emplace_back(std::move(resource)).result;
}

std::int64_t StepSession::available(const std::string& resource) {
  const auto predicted = may_predict_ ? resources_.available(resource) : std::nullopt;
  return predicted ? *predicted : StepDatabase::available(resource);
}

void StepSession::apply_resources() {
  if (result_.deferred.resources.empty()) return;
  may_predict_ = false;  // a prediction would count the same uses twice
  bool are_as_predicted = false;
  in_transaction([&](Transaction& own) {
    const auto is_as_predicted = [&](const ResourceUse& use) { return use.apply_to(own.quantities()) == use.result; };
    try {
      are_as_predicted = std::ranges::all_of(std::exchange(result_.deferred.resources, {}), is_as_predicted);
    } catch (const Error& error) {
      if (error.disposition() == Disposition::retry) throw;  // any other reaches the step at its use in the next run
    }
  });
  if (!are_as_predicted) restart(Rerun::wrong_prediction);
}

// Outside calls

void StepSession::before_outside_call(AfterReads after_reads) {
  result_.has_called = true;
  if (!has_attempt_ || terms_.follows) restart(Rerun::call);
  // A call never follows from a predicted balance, or a write that is about to be rejected.
  apply_resources();
  send_writes();
  if (!is_open()) return;
  check_reads();
  if (state_ == State::open && after_reads == AfterReads::release_connection && release_if_only_read()) return;
  if (result_.kind == TransactionKind::reads) require(TransactionKind::reads_and_calls);
  note_call();
}

bool StepSession::release_if_only_read() {
  bool has_effects = true;
  in_transaction([&](Transaction& own) { has_effects = own.step_sql().has_effects(); });
  if (has_effects) return false;
  guarded([this] {
    const auto own = std::move(result_.own);
    state_ = State::released;
    own->transaction->step_sql().end_with_commit({});
    own->transaction->commit();  // a rollback would drop its notifications
  });
  return true;
}

void StepSession::note_call() {
  state_ = State::spans_call;
  lock_timeout_ = {};  // another run might make another request
  guarded([this] { result_.own->transaction->step_sql().note_outside_call(); });
}

void StepSession::check_attempt() {
  constexpr std::chrono::milliseconds too_short_for_a_takeover{300};
  const auto now = environment_.clock.now();
  if (now < attempt_seen_at_ + too_short_for_a_takeover && environment_.leases.current()) return;
  const auto check = [&, key = index_key(key_)](Transaction& transaction) {
    if (transaction.key_locks().lock(std::span(&key, 1)).attempts[key].owner != environment_.leases.owner())
      throw Contention("another instance has taken over the key of this step");
  };
  if (is_open() && result_.kind == TransactionKind::writes) {
    in_transaction(check);
  } else {  // a serializable transaction would not see the takeover
    const auto place = await(environment_.reading_connections);
    guarded([&] { check(*environment_.store.begin()); });
  }
  attempt_seen_at_ = now;
}

CallRecord StepSession::start_call(const CallStart& start) {
  if (is_open()) note_call();
  CallRecord stored;
  check_attempt();
  guarded([&] { stored = environment_.store.start_call(start); });
  check_attempt();  // an instance that takes over after this finds the record
  return stored;
}

}  // namespace quadrille::runtime
