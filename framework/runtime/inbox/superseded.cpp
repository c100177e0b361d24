#include "runtime/inbox/superseded.hpp"

#include "core/envelope.hpp"
#include "runtime/common/import_headers.hpp"
#include "runtime/steps/step_admission.hpp"

#include <algorithm>

namespace quadrille::runtime {

void SupersededMessages::release() {
  constexpr std::size_t page = 100;
  const auto& context = engine_.context();
  const auto& name = context.part.name();
  const auto stuck = context.store.begin()->pending().look(name, {.stuck = true, .after = after_}, page);
  if (stuck.empty() && !std::exchange(after_, {}).second.empty()) return release();  // from the beginning
  if (!stuck.empty()) after_ = {stuck.back().first_failed_at, stuck.back().message_id};
  for (const auto& seen : stuck) {
    if (released_.find(seen.message_id) != nullptr) continue;
    const auto transaction = context.store.begin();
    if (!is_superseded(*transaction, seen)) continue;
    auto message = transaction->pending().find_waiting(name, seen.message_id);
    if (!message || message->attempts != seen.attempts || message->reason != seen.reason) continue;
    message->state = Waiting::retry;
    message->due_at = TimePoint{};
    transaction->pending().put_waiting(name, std::span(&*message, 1));
    transaction->commit();
    released_.put(seen.message_id, true);
  }
}

bool SupersededMessages::is_superseded(Transaction& transaction, const WaitingMessage& message) const try {
  const auto& part = engine_.context().part;
  // Reading the message or its aggregate could end the process again.
  if (message.step.empty() || message.reason.starts_with(crash_reason) || is_import(message.message)) return false;
  const auto event = to_event(message.message);
  OpenTransaction database(transaction);
  bool has_step = false;
  for (const auto& trigger : part.read(event.type, event.payload))
    for (const auto* step : part.started_by(std::string(trigger->GetTypeName()))) {
      if (!(part.steps_obey_rules() || step->has_asked_rules) || !part.rules().need_facts(*step->declared))
        return false;
      const Cause cause{.key = part.key_for(*step, *trigger, event.stream.key),
                        .saga_id = event.saga_id,
                        .traceparent = event.traceparent};
      SagaFacts facts;
      facts.skip_to(std::numeric_limits<std::uint64_t>::max());  // so it reads this saga's events alone
      CallJournal journal;
      if (!StepAdmission({part, *step->declared, cause, database, journal}, facts).is_forbidden()) return false;
      has_step = true;
    }
  return has_step && std::ranges::none_of(transaction.calls().of_saga(event.saga_id, "", ""), [&](const auto& call) {
           return call.job == message.message_id && call.is_pending() && call.stands();
         });
} catch (...) {
  return false;  // an upcaster may throw anything, and the message then needs its operator
}

}  // namespace quadrille::runtime
