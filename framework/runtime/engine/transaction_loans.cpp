#include "runtime/engine/transaction_loans.hpp"

#include "ports/pipeline.hpp"

#include <algorithm>

namespace quadrille::runtime {

std::unique_lock<std::mutex> Loan::use() {
  std::unique_lock lock(mutex_);
  if (state_ != State::granted) lock.unlock();
  return lock;
}

bool Loan::give_back(JobPtr decided) {
  std::unique_lock lock(mutex_);
  if (std::exchange(state_, State::ended) == State::ended) return false;
  decided_ = std::move(decided);
  lock.unlock();
  changed_.notify_one();
  return true;
}

std::shared_ptr<Loan> TransactionLoans::borrow(TimePoint loaded_at, const Clock& clock) {
  std::unique_lock lock(mutex_);
  const auto asked = std::chrono::steady_clock::now();
  if (asked < paused_until_) return nullptr;
  if (asked < offered_until_ && loaded_at <= newest_begin_)
    if (auto loan = await_loan(loaded_at, lock)) return loan;
  newest_begin_ = clock.now();
  offered_until_ = next_lender_at_ = std::chrono::steady_clock::now() + tuning_.loan_wait;
  return nullptr;
}

// If the lenders are too slow, as with a distant database, the waiters become further lenders one by one. If they all
// did so at once, each would commit alone.
std::shared_ptr<Loan> TransactionLoans::await_loan(TimePoint loaded_at, std::unique_lock<std::mutex>& lock) {
  const auto loan = waiters_.emplace_back(loaded_at, std::make_shared<Loan>()).second;
  const auto asked = std::chrono::steady_clock::now();
  for (auto until = asked + tuning_.loan_wait;;) {
    lock.unlock();
    std::unique_lock own(loan->mutex_);
    const bool is_answered = loan->changed_.wait_until(own, until, [&] { return loan->state_ != Loan::State::wanted; });
    if (loan->transaction_ != nullptr) return {loan.get(), [loan](Loan* /*same*/) { loan->give_back(nullptr); }};
    lock.lock();
    until = std::min(next_lender_at_, asked + tuning_.longest_loan);
    if (!is_answered && std::chrono::steady_clock::now() < until) continue;
    loan->state_ = Loan::State::ended;
    std::erase_if(waiters_, [&](const Waiter& waiter) { return waiter.second == loan; });
    return nullptr;
  }
}

void TransactionLoans::lend(Transaction& transaction, TimePoint begun_at, std::vector<JobPtr>& jobs) {
  const auto until = std::chrono::steady_clock::now() + tuning_.longest_loan / 2;
  for (;;) {
    transaction.end_step_sql_last(/*is_contained=*/true);
    if (jobs.size() > tuning_.max_borrowers || std::chrono::steady_clock::now() >= until) break;
    const auto loan = next_waiter(begun_at);
    if (!loan || !serve(*loan, transaction, jobs)) break;
  }
  end_lending();
  transaction.limit_lock_waits({});
}

std::shared_ptr<Loan> TransactionLoans::next_waiter(TimePoint begun_at) {
  const std::scoped_lock lock(mutex_);
  const auto waiter = std::ranges::find_if(waiters_, [&](const Waiter& one) { return one.first <= begun_at; });
  if (waiter == waiters_.end()) return nullptr;
  auto loan = std::move(waiter->second);
  waiters_.erase(waiter);
  offered_until_ = std::chrono::steady_clock::now() + tuning_.loan_wait;
  return loan;
}

bool TransactionLoans::serve(Loan& loan, Transaction& transaction, std::vector<JobPtr>& jobs) const {
  // If setting it fails, a name that is used once cannot lead back to an earlier job's savepoint.
  const auto savepoint = "quadrille_loan_" + std::to_string(jobs.size());
  transaction.pipeline()->assume_savepoint(savepoint);

  std::unique_lock lock(loan.mutex_);
  if (loan.state_ == Loan::State::ended) return true;  // it has stopped waiting
  loan.state_ = Loan::State::granted;
  loan.transaction_ = &transaction;
  lock.unlock();
  loan.changed_.notify_one();
  lock.lock();
  // The borrower holds the mutex during a statement, so the loan never ends within one.
  loan.changed_.wait_for(lock, tuning_.longest_loan, [&] { return loan.state_ == Loan::State::ended; });
  loan.state_ = Loan::State::ended;
  if (loan.decided_) {
    jobs.push_back(std::move(loan.decided_));
    return true;
  }
  lock.unlock();
  transaction.sql("ROLLBACK TO " + savepoint, {});
  return false;
}

void TransactionLoans::end_lending() {
  std::unique_lock lock(mutex_);
  if (waiters_.empty()) {
    offered_until_ = {};
    return;
  }
  const auto first = std::move(waiters_.front().second);
  waiters_.pop_front();
  lock.unlock();
  first->give_back(nullptr);
}

void TransactionLoans::note_failed_commit() {
  const std::scoped_lock lock(mutex_);
  paused_until_ = std::chrono::steady_clock::now() + tuning_.no_loans_for;
}

}  // namespace quadrille::runtime
