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
  /// Ends a run that has to start again on other terms. It is no std::exception, so it passes a step's own handlers.
  enum class Restart : std::uint8_t { no, with_attempt, without_following, without_deferring };
  /// Rolls back when destroyed.
  struct OwnTransaction {
    Places::Place calling_place;
    Places::Place place;
    std::shared_ptr<void> for_calls;
    std::shared_ptr<void> turn;
    std::unique_ptr<Transaction> transaction;
  };
  struct Result {
    Deferred deferred;
    std::shared_ptr<OwnTransaction> own;
    Restart restart = Restart::no;
    std::exception_ptr error;  ///< fails the run even if the step has caught it
    bool has_called = false;
    bool has_failed = false;
    std::chrono::nanoseconds database_time{};
  };

  StepSession(StepEnvironment& environment, const Job& job, Terms terms);

  void use(const std::function<void(Transaction&)>& operation) override;
  std::vector<SqlRow> sql(std::string_view statement, std::span<const std::string> parameters) override;
  void end_sql() override;
  std::int64_t change(ResourceUse resource) override;
  void read(const std::function<void(Transaction&)>& operation) override;
  void write(const std::function<void(Transaction&)>& operation) override {
    result_.deferred.writes.push_back(operation);
  }
  void defer_nothing() override { may_defer_ = false; }
  void before_outside_call() override;
  [[nodiscard]] bool has_failed() const override { return result_.has_failed; }
  [[nodiscard]] CallRecord start_call(const CallStart& start) override;

  /// Carries out what is deferred, and restarts the run if that has other results than the steps have relied on.
  void catch_up();
  /// Nothing if the run was abandoned. Throws a crash that a test has simulated in the store.
  [[nodiscard]] std::optional<Result> finish();
  /// For another thread: takes the job and the transaction away. Null if the run has finished or is in a statement.
  [[nodiscard]] std::shared_ptr<OwnTransaction> abandon();

 private:
  [[noreturn]] void restart(Restart how);
  [[nodiscard]] Places::Place await(Places& places);
  /// Runs a database operation, for which abandon() waits.
  void guarded(const std::function<void()>& operation);
  void open();
  /// Fails the run if another instance has taken its key over, as after a freeze.
  void check_attempt();
  [[nodiscard]] bool repeat_deferred(Transaction& transaction);
  [[nodiscard]] std::optional<std::vector<SqlRow>> query_alone(const DeferredStatement& query);
  /// Quick steps without calls see the tables as if they ran one after the other.
  [[nodiscard]] bool takes_turns() const {
    return !terms_.habits.calls && !terms_.habits.is_very_slow && !result_.has_called;
  }
  std::vector<SqlRow> send(Transaction& transaction, std::string_view statement,
                           std::span<const std::string> parameters);

  StepEnvironment& environment_;
  const Terms terms_;
  const std::string& key_;
  const bool has_attempt_;
  TimePoint attempt_seen_at_;
  bool may_defer_;
  std::chrono::milliseconds lock_timeout_;
  BatchResources resources_;
  std::vector<DeferredStatement> queries_;  ///< made on borrowed connections
  bool has_deferred_sql_ = false;
  bool is_open_ = false;
  Result result_;
  std::exception_ptr crash_;
  std::mutex mutex_;
  enum class Phase : std::uint8_t { in_step, in_statement, over } phase_ = Phase::in_step;
};

}  // namespace quadrille::runtime
