// The part of StepCalls that concerns the calls of one wait, which several jobs share.
#include "core/key.hpp"
#include "runtime/calls/step_calls.hpp"

#include <algorithm>

namespace quadrille::runtime {

std::vector<CallRecord> StepCalls::of_other_jobs() const {
  std::vector<CallRecord> calls;
  run_.database.read([&](Transaction& transaction) {
    calls = transaction.calls().of_saga(run_.cause.saga_id, "", index_key(run_.cause.key));
  });
  std::erase_if(calls, [this](const CallRecord& call) { return call.job == job(); });
  return calls;
}

bool StepCalls::take_answer(std::vector<CallRecord>& made, detail::OutsideCall& call) {
  const auto request = stored_request(call.request.value_or(""));
  const auto same = std::ranges::find_if(made, [&](const CallRecord& one) {
    const bool was_lost = call.terms.answer_if_lost && (one.is_unknown() || one.is_dismissed());
    return one.request == request && ((one.has_answer() && one.answer) || was_lost);
  });
  if (same == made.end()) return false;
  call.answer = same->has_answer() ? same->answer : std::string(call.terms.answer_if_lost.value_or(""));
  made.erase(same);
  return true;
}

}  // namespace quadrille::runtime
