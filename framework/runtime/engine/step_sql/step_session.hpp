#pragma once

#include "runtime/engine/scheduling/step_profiles.hpp"
#include "runtime/engine/step_environment.hpp"
#include "runtime/engine/step_sql/caught_duplicates.hpp"

#include <exception>

namespace quadrille::runtime {

/// The database as one run of a job sees it. Its statements are one transaction, which the job's commit ends. Uses of
/// counted resources are predicted and left to the commit, unless a statement or a call could depend on them.
class StepSession final : public StepDatabase {
 public:
  struct Terms {
    bool follows = false;  ///< it builds on uncommitted decisions, so it can neither call nor have a transaction
    StepProfiles::Habits habits;
  };
  /// Rolls back when destroyed.
  struct OwnTransaction {
    Places::Place slow_place;
    Places::Place place;
    std::shared_ptr<void> for_calls;
    std::unique_ptr<Transaction> transaction;
    bool is_optimistic = false;                          ///< it may end with an OptimisticCommit
    bool spans_call = false;                             ///< it has stayed open during an outside call
    std::optional<std::vector<SqlCommand>> last_writes;  ///< set if StepSql::end_with_commit() is still due
  };
  struct Result {
    Deferred deferred;
    std::shared_ptr<OwnTransaction> own;
    std::optional<Rerun> rerun;
    std::exception_ptr error;  ///< fails the run even if the step has caught it
    LogLines log;
    TransactionKind kind = TransactionKind::writes;
    CaughtDuplicates::Positions duplicates{};
    bool has_called = false;
    std::chrono::nanoseconds database_time{};
  };

  StepSession(StepEnvironment& environment, const Job& job, Terms terms);

  void use(const std::function<void(Transaction&)>& operation) override;
  std::vector<SqlRow> query(std::string_view statement, std::span<const std::string> parameters) override;
  void execute(SqlCommand command) override;
  [[nodiscard]] std::set<std::string> written_tables() override;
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
  void before_outside_call(AfterReads after_reads) override;
  [[nodiscard]] bool has_failed() const override { return has_failed_; }
  [[nodiscard]] CallRecord start_call(const CallStart& start) override;

  /// Carries out the predicted uses of resources, and ends the run if they have other results.
  void apply_resources();
  /// Nothing if the run was abandoned. Throws a crash that a test has simulated in the store.
  [[nodiscard]] std::optional<Result> finish();
  /// For another thread: takes the job and the transaction away. Null if the run has finished or is in a statement.
  [[nodiscard]] std::shared_ptr<OwnTransaction> abandon();
  /// For another thread: writes the step's lines so far, and later ones at once, because the run may never end.
  void release_log();
  /// For another thread: its transaction is of the kind `reads_and_calls`.
  [[nodiscard]] bool calls_serially() const { return calls_serially_; }

 private:
  enum class State : std::uint8_t {
    unused,
    open,
    spans_call,  ///< it has stayed open during an outside call
    released,    ///< it had only read, and has ended before a call
  };
  /// What READ COMMITTED has had to allow after a call; see admit_read().
  enum class LateRead : std::uint8_t { none, is_last, is_followed };

  /// Ends a run that has to start again. It is no std::exception, so it passes a step's own handlers.
  struct Restart {};
  [[noreturn]] void restart(Rerun reason);
  [[nodiscard]] Places::Place await(Places& places);
  /// Runs a database operation, for which abandon() waits.
  void guarded(const std::function<void()>& operation);
  /// Fails the run if another instance has taken its key over, as after a freeze.
  void check_attempt();

  [[nodiscard]] bool is_open() const { return state_ == State::open || state_ == State::spans_call; }
  /// Begins the transaction unless it is open.
  void in_transaction(const std::function<void(Transaction&)>& operation);
  void open();
  /// Takes the kind of transaction that earlier runs with this beginning have needed.
  void plan(std::string_view first_statement);
  /// Precedes each statement. Ends the run if its transaction cannot take this one.
  void admit(std::string_view statement);
  void admit_read();
  /// False if a call may have contained what a write has returned, such as a new id. Another run would get another one.
  [[nodiscard]] bool can_be_repeated() const { return state_ != State::spans_call || !has_returned_from_write_; }
  /// Precedes a call and the end of a step. Ends the run if its statements may have missed another's change.
  void check_reads();
  /// Ends the run if the transaction has begun as a lesser kind.
  void require(TransactionKind kind);
  /// Sends the statements of execute() that have waited so far.
  void send_writes();
  /// Whether a statement, or the end of a step, may wait for what follows it.
  [[nodiscard]] bool may_wait() const { return is_optimistic_ && state_ != State::spans_call; }
  [[nodiscard]] bool release_if_only_read();
  void note_call();

  StepEnvironment& environment_;
  const Terms terms_;
  const std::string& key_;
  const bool has_attempt_;
  const bool is_optimistic_;  ///< see OwnTransaction
  TimePoint attempt_seen_at_;
  std::chrono::milliseconds lock_timeout_;

  BatchResources resources_;
  bool may_predict_;  ///< the results of resources

  State state_ = State::unused;
  const std::string step_name_;
  std::string opening_;  ///< see TransactionPlans; empty until the transaction is planned
  std::vector<SqlCommand> unsent_;
  LateRead late_read_ = LateRead::none;
  CaughtDuplicates duplicates_;
  int ended_steps_ = 0;          ///< that have used SQL
  bool has_unsent_end_ = false;  ///< of the last of these
  bool has_returned_from_write_ = false;
  bool has_earlier_changes_ = false;  ///< which discard_changes() keeps
  bool has_failed_ = false;
  std::atomic<bool> calls_serially_ = false;

  bool holds_log_ = true;
  Result result_;
  std::exception_ptr crash_;
  std::mutex mutex_;
  enum class Phase : std::uint8_t { in_step, in_statement, over } phase_ = Phase::in_step;
};

}  // namespace quadrille::runtime
