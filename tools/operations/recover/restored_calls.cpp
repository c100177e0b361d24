#include "operations/recover/restored_calls.hpp"

#include "core/key.hpp"
#include "http/body.hpp"
#include "quadrille/control/v1/history.pb.h"
#include "runtime/calls/call_journal.hpp"
#include "runtime/calls/step_calls.hpp"
#include "runtime/engine/jobs/job.hpp"

namespace quadrille::recover {
namespace {

/// Whether a step has failed because its provider refused a call. A recorded StepStuck tells that only in its text.
bool names_refusal(const std::string& reason) { return reason.contains(runtime::refused_call); }

}  // namespace

void end_restored_calls(const contract::Step& step, const Event& event, Transaction& transaction) {
  auto calls = transaction.calls().of_saga(event.saga_id, step.name, index_key(event.stream.key));
  std::erase_if(calls, [&](const CallRecord& call) {
    // Several commands may continue a saga, but only one starts it.
    const bool resent = call.is_abandoned() && event.causation_id.empty();
    return !(call.is_pending() || resent) || call.cause_id != event.causation_id;
  });
  IdempotencyKeys::Entries responses;
  for (auto& call : calls) {
    runtime::apply(call, runtime::CallEvent::answered, call.has_answer() ? call.answer : std::nullopt);
    call.stage = CallRecord::Stage::concluded;
    control::v1::StoredCommand command;
    if (!command.ParseFromString(call.command) || command.key().empty()) continue;
    transaction.pending().remove_waiting(timer_queue, std::span(&call.job, 1));
    responses[{step.name, command.idempotency_key()}] = {
        call.command_hash, 201, http::json_object({{"key", command.key()}, {"saga_id", event.saga_id}})};
  }
  runtime::close_for_good(calls, event.recorded_at);
  transaction.calls().put(calls);
  if (!responses.empty()) transaction.idempotency().put(responses, runtime::response_retention);
}

std::vector<v1::ActTaken> retries_of_refused_calls(const std::string& participant, std::span<const Event> restored,
                                                   Transaction& transaction) {
  std::set<std::string> refused;
  std::vector<v1::ActTaken> retries;
  for (const auto& event : restored) {
    if (v1::StepStuck stuck;
        event.type == stuck.GetTypeName() && stuck.ParseFromString(event.payload) && names_refusal(stuck.last_error()))
      refused.insert(stuck.message_id());
    v1::ActTaken act;
    if (event.type != act.GetTypeName() || !act.ParseFromString(event.payload) || act.act() != "retry") continue;
    const auto message = transaction.pending().find_waiting(participant, act.message_id());
    if (refused.contains(act.message_id()) || (message && names_refusal(message->reason))) retries.push_back(act);
  }
  return retries;
}

}  // namespace quadrille::recover
