#include "runtime/engine/step_session.hpp"

#include "core/busy.hpp"

#include <utility>

namespace quadrille::runtime {

Transaction& StepSession::transaction() {
  if (!transaction_) transaction_ = store_.begin();
  return *transaction_;
}

void StepSession::close() {
  resources_ = nullptr;
  transaction_.reset();
  connection_.reset();
}

void StepSession::enter(JobPtr job, bool follows) {
  const std::scoped_lock lock(mutex_);
  lock_timeout_ = lock_timeout_after(job->state.busy_runs);
  busy_ = nullptr;
  job_ = std::move(job);
  follows_ = follows;
  entered_ = clock_.steady();
  queued_ = {};
  usage_ = {};
  only_sql_ = true;
}

StepSession::Exit StepSession::leave() {
  const std::scoped_lock lock(mutex_);
  job_.reset();
  // After a revocation the transaction is over, and its jobs belong to other threads.
  if (ends_transaction_ && mode_ != Mode::void_run && mode_ != Mode::abandoned)
    std::rethrow_exception(ends_transaction_);
  usage_.own_time = clock_.steady() - entered_ - queued_ - usage_.database_time;
  usage_.was_busy = busy_ != nullptr;
  return {mode_, usage_, busy_};
}

void StepSession::check_not_revoked() const {
  if (mode_ == Mode::void_run || mode_ == Mode::abandoned) throw Restart();
}

void StepSession::use(const std::function<void(Transaction&)>& operation) {
  std::unique_lock lock(mutex_);
  check_not_revoked();
  while (!transaction_ && !connection_) {
    lock.unlock();
    const auto asked = clock_.steady();
    auto connection = connections_.take(std::chrono::seconds(1));
    lock.lock();
    queued_ += clock_.steady() - asked;
    check_not_revoked();
    connection_ = std::move(connection);
  }
  usage_.touched_database = true;
  only_sql_ = false;
  // After an outside call, giving up may mean calling again.
  const auto timeout = usage_.called_outside ? longest_lock_timeout : lock_timeout_;
  run_statement(lock, [&] {
    transaction().limit_lock_waits(timeout);
    operation(transaction());
    transaction().limit_lock_waits({});
  });
}

Quantities& StepSession::quantities(Transaction& transaction) {
  return mode_ == Mode::batch && resources_ != nullptr ? *resources_ : transaction.quantities();
}

void StepSession::use_for_sql(const std::function<void(Transaction&)>& operation) {
  const auto before = usage_.database_time;  // only this thread writes it
  const bool only_sql = only_sql_;
  use([&](Transaction& transaction) {
    if (mode_ == Mode::batch && resources_ != nullptr) resources_->flush();
    operation(transaction);
  });
  only_sql_ = only_sql;
  usage_.sql_time += usage_.database_time - before;
}

void StepSession::end_sql() {
  if (usage_.touched_database) StepDatabase::end_sql();
}

CallRecord StepSession::start_call(const CallStart& start) {
  std::unique_lock lock(mutex_);
  check_not_revoked();
  CallRecord stored;
  run_statement(lock, [&] { stored = store_.start_call(start); });
  return stored;
}

void StepSession::run_statement(std::unique_lock<std::mutex>& lock, const std::function<void()>& operation) {
  in_statement_ = true;
  lock.unlock();
  const auto began = clock_.steady();
  std::exception_ptr error;
  try {
    operation();
  } catch (const Busy&) {
    error = busy_ = std::current_exception();
  } catch (const NeedsOwnTransaction& need) {
    usage_.never_batch = need.always;
    usage_.leaves_batch = true;
    error = std::make_exception_ptr(Restart());
  } catch (const StaleBalance&) {
    error = ends_transaction_ = std::current_exception();
  } catch (const std::exception&) {
    error = std::current_exception();
  } catch (...) {
    error = ends_transaction_ = std::current_exception();
  }
  lock.lock();
  in_statement_ = false;
  usage_.database_time += clock_.steady() - began;
  usage_.database_failed |= error != nullptr;
  if (error) std::rethrow_exception(error);
}

void StepSession::read(const std::function<void(Transaction&)>& operation) {
  std::unique_lock lock(mutex_);
  const bool alone = mode_ == Mode::isolated && !transaction_;
  lock.unlock();
  const bool only_sql = only_sql_;
  use(operation);
  only_sql_ = only_sql;
  if (alone) end_reading();
}

void StepSession::end_reading() {
  std::unique_lock lock(mutex_);
  usage_.touched_database = false;
  const Revoked ended{std::move(connection_), std::move(transaction_)};
  lock.unlock();
}

void StepSession::before_outside_call() {
  std::unique_lock lock(mutex_);
  usage_.called_outside = true;
  if (mode_ != Mode::isolated) throw Restart();
  if (!transaction_ || !only_sql_) return;
  run_statement(lock, [this] { only_sql_ = transaction_->has_only_read(); });
  lock.unlock();
  if (only_sql_) end_reading();
}

StepSession::Watched StepSession::watch() const {
  const std::scoped_lock lock(mutex_);
  const auto elapsed = clock_.steady() - entered_;
  return {job_, mode_, elapsed, elapsed - queued_ - usage_.database_time, follows_ || usage_.touched_database};
}

std::shared_ptr<StepSession::Revoked> StepSession::revoke(const JobPtr& job) {
  const std::scoped_lock lock(mutex_);
  if (job_ != job || in_statement_) return nullptr;
  mode_ = mode_ != Mode::batch ? Mode::abandoned : follows_ || usage_.touched_database ? Mode::void_run : Mode::evicted;
  return std::make_shared<Revoked>(Revoked{std::move(connection_), std::move(transaction_)});
}

}  // namespace quadrille::runtime
