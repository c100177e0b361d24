#pragma once

#include "runtime/common/places.hpp"
#include "runtime/engine/batch_resources.hpp"
#include "runtime/engine/job.hpp"
#include "runtime/engine/step_profiles.hpp"
#include "runtime/steps/step_database.hpp"

#include <exception>
#include <mutex>

namespace quadrille::runtime {

/// A thread's transaction, which the watchdog can take away while the thread is in a step.
class StepSession final : public StepDatabase {
 public:
  enum class Mode {
    batch,      ///< steps share the transaction
    isolated,   ///< one step, whose transaction begins at its first use
    evicted,    ///< like isolated, but without a committed attempt: the batch went on without the step
    void_run,   ///< evicted after the step came to depend on the batch; it has to run again
    abandoned,  ///< timed out; the job no longer belongs to this thread
  };
  /// `connections` bounds the transactions of isolated steps.
  StepSession(Store& store, const Clock& clock, Places& connections, Mode mode)
      : store_(store), clock_(clock), connections_(connections), mode_(mode) {}

  /// Between steps: the transaction, begun if necessary.
  [[nodiscard]] Transaction& transaction();
  /// Between steps: rolls back what is not committed.
  void close();
  /// Between steps: the steps of the batch use these until close(). They outlive that.
  void use_resources(BatchResources& resources) { resources_ = &resources; }

  /// A job's steps begin. `follows`: they see uncommitted results of an earlier job with their key.
  void enter(JobPtr job, bool follows);
  struct Exit {
    Mode mode;
    StepUsage usage;
    std::exception_ptr busy;  ///< the step's Busy error, even if it has caught it
  };
  /// Throws StaleBalance if the step has met it, because that concerns the whole batch.
  [[nodiscard]] Exit leave();
  void use(const std::function<void(Transaction&)>& operation) override;
  void use_for_sql(const std::function<void(Transaction&)>& operation) override;
  void end_sql() override;
  [[nodiscard]] Quantities& quantities(Transaction& transaction) override;
  void read(const std::function<void(Transaction&)>& operation) override;
  void before_outside_call() override;
  [[nodiscard]] bool has_failed() const override { return usage_.database_failed; }
  [[nodiscard]] CallRecord start_call(const CallStart& start) override;

  /// The running step as the watchdog sees it.
  struct Watched {
    JobPtr job;  ///< null between steps
    Mode mode = Mode::batch;
    std::chrono::nanoseconds elapsed{};
    std::chrono::nanoseconds own_time{};
    bool depends_on_batch = false;
  };
  [[nodiscard]] Watched watch() const;
  /// Rolls back when destroyed.
  struct Revoked {
    Places::Place connection;
    std::unique_ptr<Transaction> transaction;
  };
  /// Evicts the job from its batch, or abandons it if it is in none. Null if the job has ended or is in a statement.
  [[nodiscard]] std::shared_ptr<Revoked> revoke(const JobPtr& job);

 private:
  /// Ends a run whose result the engine discards. It is no std::exception, so that it passes a step's own handlers.
  struct Restart {};
  /// Gives back the connection of an isolated step that has only read.
  void end_reading();
  void check_not_revoked() const;
  /// Runs a database operation without the lock. The watchdog waits for it.
  void run_statement(std::unique_lock<std::mutex>& lock, const std::function<void()>& operation);

  Store& store_;
  const Clock& clock_;
  Places& connections_;
  mutable std::mutex mutex_;
  Mode mode_;
  Places::Place connection_;
  std::unique_ptr<Transaction> transaction_;
  JobPtr job_;
  Instant entered_{};
  std::chrono::nanoseconds queued_{};  ///< for a connection
  bool follows_ = false;
  bool in_statement_ = false;
  bool only_sql_ = true;  ///< nothing but the step's own statements can have changed its transaction
  StepUsage usage_;
  BatchResources* resources_ = nullptr;
  std::chrono::milliseconds lock_timeout_{};
  std::exception_ptr busy_;
  std::exception_ptr ends_transaction_;  ///< no failure of the step: StaleBalance, or a crash that a test simulates
};

}  // namespace quadrille::runtime
