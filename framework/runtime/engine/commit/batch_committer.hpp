#pragma once

#include "runtime/engine/commit/assumptions.hpp"
#include "runtime/engine/commit/step_transaction.hpp"
#include "runtime/engine/engine_context.hpp"

namespace quadrille::runtime {

/// Runs the StepTransaction of a batch, and repeats it without the jobs whose results are outdated. It publishes and
/// reports what has committed. After an error, it tells the jobs when to try again. Thread-safe.
class BatchCommitter {
 public:
  /// Receives the text of a failed transaction's error, without personal data.
  using ErrorListener = std::function<void(const std::string& error, Instant when)>;

  BatchCommitter(const EngineContext& context, StepEnvironment& environment, ErrorListener on_error)
      : context_(context), environment_(environment), on_error_(std::move(on_error)) {}

  /// `own` has the SQL of the only job, or is null. Returns whether a transaction has committed.
  bool commit(std::span<const JobPtr> jobs, std::shared_ptr<StepSession::OwnTransaction> own,
              const StepTransaction::Workers& workers);
  /// Stores the answers to the calls of jobs that run again. Without a failed attempt, nothing else records them before
  /// the next run, and the process may end meanwhile.
  void store_answers(std::span<const JobPtr> jobs) const;

 private:
  using Result = StepTransaction::Result;

  [[nodiscard]] Result in_shared_transaction(std::vector<JobPtr> jobs, const StepTransaction::Workers& workers);
  [[nodiscard]] Result in_own_transaction(const JobPtr& author, StepSession::OwnTransaction& own,
                                          const StepTransaction::Workers& workers);
  void note_version_conflict(std::span<const JobPtr> jobs) const;
  /// Called while the transaction's exception is handled.
  void note_error(std::span<const JobPtr> jobs, const StepTransaction& transaction) const;
  /// A caller that waits gets the error, instead of a retry.
  void give_up(Job& job, const Failure& failure) const;
  void report(Result& result) const;

  const EngineContext& context_;
  StepEnvironment& environment_;
  const ErrorListener on_error_;
  Assumptions assumptions_{environment_.tuning};
};

}  // namespace quadrille::runtime
