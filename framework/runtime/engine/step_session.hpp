#pragma once

#include "runtime/engine/step_environment.hpp"
#include "runtime/engine/step_profiles.hpp"

#include <exception>

namespace quadrille::runtime {

/// The database as one run of a job sees it. Plain writes and uses of counted resources are deferred, and a plain query
/// before them borrows a connection. Anything else opens the run's own transaction, which first catches up.
class StepSession final : public StepDatabase {
 public:
  struct Terms {
    bool follows = false;      ///< it builds on uncommitted decisions, so it can neither call nor have a transaction
    bool follows_sql = false;  ///< those have statements, which a query would miss
    StepProfiles::Habits habits;
  };
  /// Rolls back when destroyed.
  struct OwnTransaction {
    Places::Place slow_place;
    Places::Place place;
    std::shared_ptr<void> for_calls;
    std::unique_ptr<Transaction> transaction;
    std::shared_ptr<Loan> loan;  ///< in place of all those
    TimePoint begun_at{};
    bool may_be_lent = false;
    bool is_optimistic = false;  ///< it may end with an OptimisticCommit
    bool is_contained = true;    ///< SqlEffects::is_contained, of all its statements
    bool has_open_step = false;  ///< Transaction::end_step_sql() is left to the commit
  };
  struct Result {
    Deferred deferred;
    std::shared_ptr<OwnTransaction> own;
    const char* own_reason = nullptr;  ///< in metrics
    std::optional<Rerun> rerun;
    std::optional<std::string> next_request;  ///< of the call at which the run was ended
    std::exception_ptr error;                 ///< fails the run even if the step has caught it
    LogLines log;
    bool has_called = false;
    bool had_wide_lock = false;  ///< at a call; see ReadGuard::has_wide_lock()
    bool has_failed = false;
    /// It has used its transaction briefly, and only as a borrower may. Nothing if the run does not show that.
    std::optional<bool> suits_loans;
    std::chrono::nanoseconds database_time{};
  };

  StepSession(StepEnvironment& environment, const Job& job, Terms terms);

  void use(const std::function<void(Transaction&)>& operation) override;
  std::vector<SqlRow> sql(std::string_view statement, std::span<const std::string> parameters) override;
  [[nodiscard]] bool calls_function_that_writes(std::string_view statement) override {
    return !environment_.store.inspect(statement, false).writes.empty();
  }
  void end_sql() override;
  void begin_tentative() override;
  void discard_changes() override;
  std::int64_t change(ResourceUse resource) override;
  [[nodiscard]] std::int64_t available(const std::string& resource) override;
  void read(const std::function<void(Transaction&)>& operation) override;
  void write(const std::function<void(Transaction&)>& operation) override {
    result_.deferred.writes.push_back(operation);
  }
  void correlate(const SagaRecords::Correlation& one) override { result_.deferred.correlations.push_back(one); }
  void log(std::function<void()> write_line) override;
  void defer_nothing() override;
  void before_outside_call() override;
  [[nodiscard]] bool has_failed() const override { return result_.has_failed; }
  [[nodiscard]] CallRecord start_call(const CallStart& start) override;

  /// Carries out what is deferred, and ends the run if that has other results than the steps have relied on.
  void catch_up(const char* reason, bool with_resources = true);
  /// Nothing if the run was abandoned. Throws a crash that a test has simulated in the store.
  [[nodiscard]] std::optional<Result> finish();
  /// For another thread: takes the job and the transaction away. Null if the run has finished or is in a statement.
  [[nodiscard]] std::shared_ptr<OwnTransaction> abandon();
  /// For another thread: writes the step's lines so far, and later ones at once, because the run may never end.
  void release_log();
  [[nodiscard]] const ReadGuard& reads() const { return reads_; }

 private:
  /// The deferred statements are still sent, to check their results, and then undone. False if they cannot be.
  [[nodiscard]] bool defer_undo();
  /// Ends a run that has to start again. It is no std::exception, so it passes a step's own handlers.
  struct Restart {};
  [[noreturn]] void restart(Rerun reason);
  /// The same for ReadGuard. A run that has called goes on to its next call or its end first: see DiscardedRuns.
  void discard(Rerun reason);
  [[nodiscard]] Places::Place await(Places& places);
  /// Runs a database operation, for which abandon() waits.
  void guarded(const std::function<void()>& operation);
  void open(const char* reason);
  [[nodiscard]] std::shared_ptr<OwnTransaction> begin_own();
  /// Only within guarded().
  [[nodiscard]] Transaction& open_transaction() const;
  /// The run is about to do what a borrower may not; see TransactionLoans. A borrower's run ends here.
  void rule_out_loans();
  void in_own_transaction(const char* reason, bool with_resources, const std::function<void(Transaction&)>& operation);
  /// Fails the run if another instance has taken its key over, as after a freeze.
  void check_attempt();

  // A statement takes the first of three ways that it can: a borrowed connection, the batch, or the own transaction.
  [[nodiscard]] ReadGuard::Statement inspect(std::string_view text, std::span<const std::string> parameters);
  [[nodiscard]] bool may_borrow_connection(const SqlEffects& statement) const;
  /// Predicts the write's rows, and leaves it to the commit. False if its checks cannot run in a shared transaction.
  [[nodiscard]] bool defer(ReadGuard::Statement& write, std::span<const ReadGuard::Check> checks);
  [[nodiscard]] std::vector<SqlRow> run_in_own_transaction(ReadGuard::Statement& statement,
                                                           std::span<const ReadGuard::Check> checks,
                                                           const char* reason);
  /// A savepoint for each statement is expensive. Without it, a rejection ends the run, and the next one has it.
  [[nodiscard]] bool may_skip_savepoint(const ReadGuard::Statement& statement) const;
  /// Sends what was deferred. Returns why the step has to run again if a result differs from its prediction.
  [[nodiscard]] std::optional<Rerun> repeat_deferred(Transaction& transaction, bool with_resources);
  /// On a borrowed connection. Nothing if the query needs the step's own transaction after all.
  [[nodiscard]] std::optional<std::vector<SqlRow>> query_alone(const ReadGuard::Statement& query);
  [[nodiscard]] std::optional<std::vector<SqlRow>> read_committed(std::span<const SqlCommand> settings,
                                                                  const SqlCommand& query);
  /// Null if nothing speaks against it.
  [[nodiscard]] const char* why_not_deferred(const SqlEffects& statement) const;
  /// Notes whether the statement is slow.
  void timed(const std::string& statement, const std::function<void()>& send);

  StepEnvironment& environment_;
  const Terms terms_;
  const std::string& key_;
  const bool has_attempt_;
  std::ptrdiff_t stored_answers_;  ///< that its calls have not used yet
  const TimePoint loaded_at_;
  TimePoint attempt_seen_at_;
  bool may_defer_;            ///< statements and resources
  bool is_optimistic_;        ///< see OwnTransaction
  const bool may_take_part_;  ///< in loans
  bool is_slow_;              ///< it is expected to keep a connection for long
  std::chrono::milliseconds lock_timeout_;
  BatchResources resources_;
  ReadGuard reads_;
  std::optional<Rerun> discarded_;
  bool has_deferred_sql_ = false;
  bool has_queried_ = false;  ///< on a borrowed connection
  bool has_slow_query_ = false;
  bool is_contained_ = true;
  bool suits_loans_ = true;
  bool is_open_ = false;
  bool has_borrowed_ = false;
  Instant opened_at_{};
  bool has_earlier_changes_ = false;  ///< which discard_changes() keeps
  bool step_has_ended_ = false;       ///< and the transaction does not know that yet
  bool holds_log_ = true;
  Result result_;
  std::exception_ptr crash_;
  std::mutex mutex_;
  enum class Phase : std::uint8_t { in_step, in_statement, over } phase_ = Phase::in_step;
};

}  // namespace quadrille::runtime
