#include "runtime/timers/timer_rule.hpp"

#include "core/envelope.hpp"
#include "core/key.hpp"
#include "core/scope.hpp"
#include "core/time_text.hpp"
#include "runtime/steps/exports.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

bool goes_before(const WaitingMessage& message, const Deadline& timer, const std::string& aggregate,
                 const FutileWaits& futile) {
  if (!message.is_untried()) return false;  // a timeout has to end a saga whose step keeps failing
  if (message.kind == PendingKind::notice)
    return (message.aggregate.empty() || message.aggregate == aggregate) && message.first_failed_at <= timer.due_at;
  // An imported event is younger than its message, so only the messages of other sagas are judged by their time.
  if (message.saga_id != timer.saga_id) {
    if (message.aggregate != aggregate && message.stream.key != timer.key) return false;
    const auto sent_at = from_rfc3339(decoded_header(message.message, "ce-time")).value_or(message.first_failed_at);
    if (sent_at > timer.due_at) return false;
  }
  if (message.saga_id == timer.saga_id && futile.contains({timer.step, message.step})) return false;
  // A timer that has run may have an open call, for which the message waits. An operator does not wait for a backlog.
  return timer.attempts == 0 && Scope::of(timer.traceparent).operator_reason().empty();
}

}  // namespace

std::optional<TimerHold> what_holds(const Deadline& timer, TimePoint received_until,
                                    std::span<const WaitingMessage> pending, const FutileWaits& futile) {
  const auto aggregate = index_key(timer.key);
  for (const auto& message : pending)
    if (goes_before(message, timer, aggregate, futile)) return TimerHold{&message};
  return timer.due_at > received_until ? std::optional(TimerHold{}) : std::nullopt;
}

std::vector<WaitingMessage> messages_before(std::span<const Deadline> timers, Transaction& transaction,
                                            const std::string& participant, std::span<const std::string> abilities) {
  std::vector<std::string> sagas;
  std::vector<std::string> keys;
  for (const auto& timer : timers) {
    sagas.push_back(timer.saga_id);
    keys.push_back(timer.key);
    if (auto aggregate = index_key(timer.key); aggregate != timer.key) keys.push_back(std::move(aggregate));
  }
  auto found = transaction.pending().untried(participant, sagas, keys, abilities);
  std::ranges::move(transaction.pending().untried(notice_queue(participant), {}, keys, {}), std::back_inserter(found));
  return found;
}

}  // namespace quadrille::runtime
