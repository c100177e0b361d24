#include "runtime/commands/submitted_calls.hpp"

#include "core/sha256.hpp"
#include "runtime/steps/calls/call_journal.hpp"

#include <algorithm>

namespace quadrille::runtime {

IdempotencyKeys::Name proof_of_commit(const CallRecord& call) {
  return {":submitted", sha256(call.job + "\n" + call.saga_id + "\n" + call.command_hash)};
}

void list_rolled_back_calls(Transaction& transaction, const Deadline& timer, TimePoint now) {
  auto calls = transaction.calls().of_jobs({}, std::span(&timer.id, 1));
  for (auto& older : transaction.calls().of_saga(timer.saga_id, "", ""))
    if (older.job == timer.id && std::ranges::none_of(calls, [&](const auto& call) {
          return call.saga_id == older.saga_id && call.name == older.name;
        }))
      calls.push_back(std::move(older));
  std::erase_if(calls, [&](const CallRecord& call) {
    return call.stage != CallRecord::Stage::concluded || !may_stand(call) ||
           !transaction.idempotency().find(std::vector{proof_of_commit(call)}).empty();
  });
  for (auto& call : calls) abandon(call, now);
  transaction.calls().put(calls);
}

void list_calls_of_other_bodies(JobRows& rows, const std::string& job, const std::string& command_hash) {
  for (auto& call : rows.calls) {
    if (call.job != job || call.command_hash == command_hash || call.stage != CallRecord::Stage::concluded ||
        !may_stand(call))
      continue;
    abandon(call, rows.now);
    rows.transaction.calls().put(std::span(&call, 1));
  }
}

}  // namespace quadrille::runtime
