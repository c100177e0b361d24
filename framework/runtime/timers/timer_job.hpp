#pragma once

#include "runtime/engine/engine.hpp"
#include "runtime/steps/retry_policy.hpp"

namespace quadrille::runtime {

/// A pending timer or withdrawal that is due. It is retried like a compensation.
class TimerJob final : public Job {
 public:
  /// The job fails without a run if this version of the participant lacks the message's step.
  TimerJob(JobSource& its_source, const Engine::Context& context, const RetryPolicy& retry, WaitingMessage message);

  void request(RowRequest& rows) override { rows.pending.insert(name_); }
  [[nodiscard]] bool admit(JobRows& rows) override;
  void decide(UnitOfWork& unit) const override;
  void record(JobRows& rows) override;
  void finished() override;

 private:
  /// A step has cancelled or moved the timer after it fell due. The job has the key, so no step misses it in between.
  void record_removal(JobRows& rows, const WaitingMessage& row) const;

  const Engine::Context& context_;
  const RetryPolicy& retry_;
  const WaitingMessage message_;
  const Deadline timer_ = timer_in(message_);
  const PendingName name_{timer_queue, message_.message_id};
};

}  // namespace quadrille::runtime
