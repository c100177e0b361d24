#pragma once

#include "runtime/engine/job.hpp"
#include "runtime/engine/tuning.hpp"

#include <condition_variable>
#include <list>
#include <mutex>

namespace quadrille::runtime {

/// The use of a lender's transaction by one run. Thread-safe.
class Loan {
 public:
  /// The transaction stays with the borrower while the result lives. It owns no lock if the loan has ended.
  [[nodiscard]] std::unique_lock<std::mutex> use();
  /// Only during use().
  [[nodiscard]] Transaction& transaction() const { return *transaction_; }
  /// Ends the loan. The lender commits the job with its SQL, or undoes that SQL if `decided` is null. False if the loan
  /// has ended before, and the job then stays with the caller.
  bool give_back(JobPtr decided);

 private:
  friend class TransactionLoans;
  enum class State : std::uint8_t { wanted, granted, ended };

  std::mutex mutex_;
  std::condition_variable changed_;
  State state_ = State::wanted;
  Transaction* transaction_ = nullptr;
  JobPtr decided_;
};

/// A commit costs many times as much as a step's statement. A run that has decided in its own transaction therefore
/// lends it to the runs that need one, and then commits all their jobs.
///
/// The borrowers run one after the other, each under a savepoint, so the result is that of consecutive commits. A
/// borrower sees writes that may still roll back, and holds up their commit. So it may only decide: a call, an error or
/// a delay ends its run, and the next run has a transaction of its own. Thread-safe.
class TransactionLoans {
 public:
  explicit TransactionLoans(const Tuning& tuning) : tuning_(tuning) {}

  /// Waits briefly for a transaction that has begun since the job was loaded, so that its events are not older than
  /// their causes. The loan ends with the last copy of the result. Null: the caller begins a transaction, and others
  /// may wait for that.
  [[nodiscard]] std::shared_ptr<Loan> borrow(TimePoint loaded_at, const Clock& clock);
  /// Lends the transaction until no run waits for it, and adds the jobs that have decided in it to `jobs`. If it
  /// throws, the transaction must not commit.
  void lend(Transaction& transaction, TimePoint begun_at, std::vector<JobPtr>& jobs);
  /// All its jobs have to run again if one of them fails the commit. There is a pause after that.
  void note_failed_commit();

 private:
  using Waiter = std::pair<TimePoint, std::shared_ptr<Loan>>;  ///< with the time at which its job was loaded

  /// Releases `lock` only if it returns a loan.
  [[nodiscard]] std::shared_ptr<Loan> await_loan(TimePoint loaded_at, std::unique_lock<std::mutex>& lock);
  /// Null if no run waits that may use such a transaction.
  [[nodiscard]] std::shared_ptr<Loan> next_waiter(TimePoint begun_at);
  /// Returns false if the borrower has left its SQL without a decision.
  [[nodiscard]] bool serve(Loan& loan, Transaction& transaction, std::vector<JobPtr>& jobs) const;
  /// The first waiter begins the next transaction.
  void end_lending();

  const Tuning& tuning_;
  std::mutex mutex_;  ///< is locked after that of a loan
  std::list<Waiter> waiters_;
  TimePoint newest_begin_{};  ///< of a transaction that is to be lent,
  Instant offered_until_{};   ///< and for how long it is worth waiting for
  Instant next_lender_at_{};
  Instant paused_until_{};
};

}  // namespace quadrille::runtime
