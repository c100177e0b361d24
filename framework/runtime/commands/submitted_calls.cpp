#include "runtime/commands/submitted_calls.hpp"

#include "runtime/steps/calls/call_journal.hpp"

namespace quadrille::runtime {

IdempotencyKeys::Name proof_of_commit(const std::string& call_job) { return {":submitted", call_job}; }

void list_rolled_back_calls(Transaction& transaction, const Deadline& timer, TimePoint now) {
  if (!transaction.idempotency().find(std::vector{proof_of_commit(timer.id)}).empty()) return;
  auto calls = transaction.calls().of_saga(timer.saga_id, "", "");
  std::erase_if(calls, [&](const CallRecord& call) {
    return call.job != timer.id || call.pending || call.handed_over || call.status != CallRecord::Status::answered;
  });
  for (auto& call : calls) call.status = CallRecord::Status::unknown;
  close_attempt(calls, true, now);
  transaction.calls().put(calls);
}

}  // namespace quadrille::runtime
