#include "runtime/commands/submitted_calls.hpp"

#include "core/sha256.hpp"
#include "runtime/calls/call_journal.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

bool needs_proof(const CallRecord& call) { return call.stage == CallRecord::Stage::concluded && call.stands(); }

/// A command that is submitted again after its response has expired starts its calls again, and needs new proofs.
IdempotencyKeys::Name proof_of_commit(const CallRecord& call) {
  return {":submitted",
          sha256(call.saga_id + "\n" + call.name + "\n" + std::to_string(call.started_at.time_since_epoch().count()))};
}

}  // namespace

void store_proofs_of_commit(Transaction& transaction, const std::string& job, const CallsByName& calls) {
  IdempotencyKeys::Entries proofs;
  for (const auto& [name, call] : calls)
    if (call.job == job && needs_proof(call)) proofs[proof_of_commit(call)] = {.status = 200};
  if (!proofs.empty()) transaction.idempotency().put(proofs, call_retention_without_end);
}

void list_rolled_back_calls(Transaction& transaction, const WaitingMessage& retry, TimePoint now) {
  auto calls = transaction.calls().of_jobs({}, std::span(&retry.message_id, 1));
  for (auto& older : transaction.calls().of_saga(retry.saga_id, "", ""))
    if (older.job == retry.message_id && std::ranges::none_of(calls, [&](const auto& call) {
          return call.saga_id == older.saga_id && call.name == older.name;
        }))
      calls.push_back(std::move(older));
  std::erase_if(calls, [&](const CallRecord& call) {
    if (call.is_open() && call.has_provider_answer()) return false;  // its step has failed
    return !needs_proof(call) || !transaction.idempotency().find(std::vector{proof_of_commit(call)}).empty();
  });
  for (auto& call : calls) abandon(call, now);
  transaction.calls().put(calls);
}

void list_calls_of_other_bodies(JobRows& rows, const std::string& job, const std::string& command_hash) {
  for (auto& call : rows.calls) {
    if (call.job != job || call.command_hash == command_hash || !needs_proof(call)) continue;
    abandon(call, rows.now);
    rows.transaction.calls().put(std::span(&call, 1));
  }
}

}  // namespace quadrille::runtime
