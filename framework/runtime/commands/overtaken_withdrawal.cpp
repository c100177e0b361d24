#include "runtime/commands/overtaken_withdrawal.hpp"

#include "core/withdrawal.hpp"
#include "runtime/engine/jobs/pending_retry.hpp"

#include <algorithm>

namespace quadrille::runtime {

void OvertakenWithdrawal::find(std::span<const CallRecord> calls, const Cause& wait) {
  calls_.clear();
  for (const auto& call : calls)
    if (call.is_pending() && is_withdrawal(call.step) && call.cause_id == wait.id) calls_.push_back(call);
  if (std::ranges::any_of(calls_, &CallRecord::has_answer)) calls_.clear();  // it runs to its outcome
  if (calls_.empty()) is_paid_ = false;
}

void OvertakenWithdrawal::run(UnitOfWork& unit, const Part& part, const PlannedStep& step,
                              const google::protobuf::Message& notice, const Cause& wait) {
  const bool is_owed = !calls_.empty();
  if (is_paid_) {
    auto cause = wait;
    cause.withdraws = cause.is_paid = true;
    unit.run(part.step(step.declared->finishes), v1::Timer(), cause);
  }
  const bool succeeds = !unit.run(step, notice, wait).recorded.empty() && !step.declared->finishes.empty();
  if (succeeds && is_owed && !is_paid_.exchange(true))
    throw Contention("a withdrawal has to precede this late success");
}

void OvertakenWithdrawal::record(JobRows& rows, const Job& job, const telemetry::Log& log) const {
  if (!is_paid_) return;
  auto calls = calls_;
  for (auto& call : calls) apply(call, CallEvent::only_read);
  close_for_good(calls, rows.now);
  rows.transaction.calls().put(calls);
  if (const auto row = rows.find_pending({timer_queue, calls.front().job}))
    finish_message(rows, timer_queue, *row, job, log);
}

}  // namespace quadrille::runtime
