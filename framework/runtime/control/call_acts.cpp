// The part of Acts that settles outside calls.
#include "core/key.hpp"
#include "core/utf8.hpp"
#include "runtime/calls/step_calls.hpp"
#include "runtime/control/acts.hpp"
#include "runtime/control/control_messages.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

/// The calls with this key that an operator can settle. An earlier release gave several calls one key.
std::vector<CallRecord> unsettled_calls(Transaction& transaction, const std::string& key) {
  std::vector<CallRecord> calls;
  // The saga id of another producer may contain colons.
  for (auto colon = key.find(':'); colon != std::string::npos && calls.empty(); colon = key.find(':', colon + 1))
    calls = transaction.calls().of_saga(key.substr(0, colon), "", "");
  std::erase_if(calls, [&](const CallRecord& call) {
    return call.key() != key || call.handed_over ||
           !(call.is_open() || call.is_abandoned() || call.is_unknown() || is_rejected(call));
  });
  return calls;
}

}  // namespace

bool Acts::settle_call(const std::string& key, const std::optional<std::string>& answer) {
  constexpr std::size_t max_key_bytes = 2000;
  if (answer && answer->size() > StepCalls::max_answer_bytes)
    throw Error(Disposition::park, "an answer has at most " + std::to_string(StepCalls::max_answer_bytes) + " bytes");
  if (!is_text(key) || key.size() > max_key_bytes) return false;
  const auto now = clock_.now();
  const auto transaction = store_.begin();
  auto calls = unsettled_calls(*transaction, key);
  if (calls.empty()) return false;
  const auto locks = transaction->key_locks().lock(std::span(&calls.front().aggregate, 1));
  if (!locks.busy.empty() || std::ranges::any_of(locks.attempts, [](const auto& attempt) {
        return attempt.second.running && attempt.second.starts > 0;
      }))
    throw Refusal(control::v1::Failure::BLOCKED,
                  "a step is running on the key of this call; repeat the action when its attempt has ended");
  calls = unsettled_calls(*transaction, key);  // now under the lock
  if (calls.empty()) return false;

  auto& call = calls.back();
  call.status = answer ? CallRecord::Status::confirmed : CallRecord::Status::dismissed;
  if (!answer && call.is_abandoned()) call.stage = CallRecord::Stage::concluded;
  call.answer = answer;
  call.rejections = 0;
  call.expires_at = now + call_retention_without_end;
  transaction->calls().put(std::span(&call, 1));
  if (auto message = transaction->pending().find_waiting(speaker_.participant, call.job);
      message && call.is_pending()) {
    message->state = Waiting::retry;
    message->attempts = 0;
    message->due_at = TimePoint{};
    transaction->pending().put_waiting(speaker_.participant, std::span(&*message, 1));
  } else if (call.is_pending()) {
    transaction->deadlines().hurry(call.saga_id, call.command_hash.empty() ? call.step : resume_timer_of(call.step),
                                   now, 1);
  }
  const std::string act = answer ? "call:answered" : "call:dismissed";
  say_act(*transaction, speaker_, {.step = call.step, .cause = {.saga_id = call.saga_id}}, act, hand_, now);
  record(*transaction, act, key);
  transaction->commit();
  store_.ring();
  return true;
}

void Acts::abandon_calls(Transaction& transaction, const WaitingMessage& message) const {
  const auto stuck = stuck_step(message);
  if (!stuck) return;
  auto calls = transaction.calls().of_saga(stuck->cause.saga_id, "", "");
  std::erase_if(calls, [&](const CallRecord& call) { return !call.is_pending() || call.job != message.message_id; });
  for (auto& call : calls)
    if (call.is_open()) abandon(call, clock_.now());
  close_attempt(calls, true, clock_.now());
  transaction.calls().put(calls);
}

}  // namespace quadrille::runtime
