#include "runtime/engine/step_session.hpp"

#include "core/busy.hpp"
#include "core/key.hpp"
#include "core/utf8.hpp"

namespace quadrille::runtime {

StepSession::StepSession(StepEnvironment& environment, const Job& job, Terms terms)
    : environment_(environment),
      terms_(std::move(terms)),
      key_(job.about.key),
      has_attempt_(job.state.has_attempt),
      stored_answers_(job.answers()),
      attempt_seen_at_(job.state.loaded_at),
      may_defer_(job.mode() != Mode::direct && !terms_.habits.is_serial),
      is_optimistic_(job.mode() != Mode::direct && job.state.admitted_at),
      is_slow_(terms_.habits.is_slow),
      lock_timeout_(environment.tuning.lock_timeout_after(job.state.busy_runs)),
      resources_(
          [this](auto resources, auto holders) {
            Quantities::Balances balances;
            read(
                [&](Transaction& transaction) { balances = transaction.quantities().read(resources, holders, false); });
            return balances;
          },
          environment.balances),
      reads_({.early = terms_.habits.early_locks,
              .is_narrow = job.answers() <= job.state.narrow_until.value_or(-1),
              .has_waited = job.state.busy_runs > 0,
              .keeps_changing = job.state.changed_reads > environment.tuning.free_changed_reads / 2,
              .blocked = job.state.blocked_statement},
             environment.queries,
             [this](auto settings, const auto& query) { return read_committed(settings, query); }) {}

void StepSession::restart(Rerun reason) {
  if (!result_.rerun) result_.rerun = reason;
  throw Restart();
}

void StepSession::discard(Rerun reason) {
  // Code for the older base classes relies on not running in vain after a write.
  if (!result_.has_called || !environment_.part.steps_obey_rules()) restart(reason);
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
    operation();
  } catch (const Busy&) {
    error = result_.error = std::current_exception();
  } catch (const std::exception&) {
    error = std::current_exception();
  } catch (...) {
    error = crash_ = std::current_exception();
  }
  lock.lock();
  phase_ = Phase::in_step;
  result_.database_time += environment_.clock.steady() - began;
  result_.has_failed |= error != nullptr;
  if (error) std::rethrow_exception(error);
}

void StepSession::open(const char* reason) {
  if (terms_.follows) restart(Rerun::chain);
  auto own = std::make_shared<OwnTransaction>();
  if (is_slow_) own->slow_place = await(environment_.slow_connections);
  own->place = await(environment_.sql_connections);
  guarded([&] {
    if (has_attempt_) own->for_calls = environment_.store.prepare_for_calls();
    own->transaction = environment_.store.begin();
    own->transaction->limit_lock_waits(lock_timeout_);
    result_.own = std::move(own);
    result_.own_reason = reason;
    is_open_ = true;
    reads_.begin(*result_.own->transaction);
  });
}

void StepSession::catch_up(const char* reason, bool with_resources) {
  if (result_.deferred.changes.empty()) return;
  if (!is_open_) open(reason);
  std::optional<Rerun> rerun;
  guarded([&] { rerun = repeat_deferred(*result_.own->transaction, with_resources); });
  if (rerun) restart(*rerun);
  may_defer_ &= !with_resources;  // a prediction would count the same uses twice
}

void StepSession::in_own_transaction(const char* reason, bool with_resources,
                                     const std::function<void(Transaction&)>& operation) {
  if (!has_attempt_) restart(Rerun::own_transaction);
  if (!is_open_) open(reason);
  if (std::exchange(step_has_ended_, false)) {  // the next step of the job must not get the errors of this one
    try {
      guarded([this] { result_.own->transaction->end_step_sql(); });
    } catch (const Error&) {
      restart(Rerun::commit_failed);
    }
  }
  catch_up(reason, with_resources);
  may_defer_ &= !with_resources;
  guarded([&] {
    result_.own->transaction->limit_lock_waits(lock_timeout_);
    operation(*result_.own->transaction);
  });
}

void StepSession::use(const std::function<void(Transaction&)>& operation) {
  is_contained_ = false;
  in_own_transaction("direct", true, operation);
}

void StepSession::read(const std::function<void(Transaction&)>& operation) {
  if (is_open_) return guarded([&] { operation(*result_.own->transaction); });
  const auto place = await(environment_.reading_connections);
  guarded([&] { operation(*environment_.store.begin()); });
}

std::int64_t StepSession::change(ResourceUse resource) {
  constexpr auto most = BatchResources::max_amount;
  if (!may_defer_ || resource.amount < -most || resource.amount > most || !is_text(resource.resource))
    return StepDatabase::change(std::move(resource));
  try {
    resource.result = resources_.apply(resource);
  } catch (const StaleBalance&) {
    restart(Rerun::wrong_prediction);
  }
  if (resource.result > most) return StepDatabase::change(std::move(resource));
  return std::get<ResourceUse>(result_.deferred.changes.emplace_back(std::move(resource))).result;
}

void StepSession::begin_tentative() {
  has_earlier_changes_ = is_open_ || !result_.deferred.changes.empty();
  if (!has_earlier_changes_) return;
  StepDatabase::begin_tentative();
  reads_.note_control(SqlControl::savepoint, false);
}

void StepSession::discard_changes() {
  if (!is_open_ && result_.deferred.changes.empty()) return;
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
  may_defer_ = is_optimistic_ = false;
  reads_.note_call(is_open_);
}

void StepSession::before_outside_call() {
  const bool is_first = !std::exchange(result_.has_called, true);
  is_slow_ = true;
  const bool is_replayed = stored_answers_-- > 0;
  const bool blocks_others = reads_.has_wide_lock() && !is_replayed;
  result_.had_wide_lock |= blocks_others;
  if (!has_attempt_ || terms_.follows || (blocks_others && is_first)) restart(Rerun::call);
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
    result.own->transaction->limit_lock_waits({});
    result.own->is_optimistic = is_optimistic_ && !result.has_failed;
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

}  // namespace quadrille::runtime
