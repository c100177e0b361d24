#include "ports/pending_timer.hpp"

#include "core/envelope.hpp"
#include "core/key.hpp"
#include "core/time_text.hpp"
#include "core/trace_context.hpp"

namespace quadrille {

WaitingMessage pending_timer(const Deadline& timer, PendingKind kind, TimePoint now) {
  Event event{.id = timer.id, .type = "quadrille.v1.Timer", .source = "quadrille"};
  event.stream = {"timer", timer.key};
  event.version = 1;
  event.saga_id = timer.saga_id;
  event.causation_id = timer.causation_id;
  event.hops = timer.hops;
  event.traceparent = timer.traceparent;
  event.recorded_at = timer.due_at;
  return {.message_id = timer.id,
          .reason = "waits for its turn",
          .due_at = timer.due_at,
          .step = timer.step,
          .first_failed_at = now,
          .message = to_message(event),
          .kind = kind,
          .saga_id = timer.saga_id,
          .aggregate = index_key(timer.key)};
}

Deadline timer_in(const WaitingMessage& message) {
  const auto header = [&](const char* name) { return decoded_header(message.message, name); };
  return {.id = message.message_id,
          .step = message.step,
          .key = header("ce-subject"),
          .saga_id = message.saga_id,
          .causation_id = header("ce-causationid"),
          .hops = static_cast<std::uint32_t>(std::stoul(header("ce-hops"))),
          .traceparent = join_trace_context(header("traceparent"), header("tracestate")),
          .due_at = from_rfc3339(header("ce-time")).value_or(message.due_at)};
}

}  // namespace quadrille
