#include "runtime/webhooks/stored_notice.hpp"

#include "core/envelope.hpp"
#include "core/sha256.hpp"
#include "core/time_text.hpp"
#include "core/uuid.hpp"
#include "runtime/waits/notice_waits.hpp"
#include "telemetry/sampler.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

constexpr const char* notice_key_header = "Quadrille-Notice-Key";
constexpr const char* notice_keep_header = "Quadrille-Notice-Keep-Until";
constexpr const char* notice_drop_header = "Quadrille-Notice-May-Be-Dropped";

}  // namespace

WaitingMessage notice_row(const Part& part, const Notice& notice, TimePoint now, std::size_t position) {
  const auto& step = *notice.step->declared;
  Event event{.id = name_uuid(step.name + notice.idempotency_key), .type = step.input, .source = part.name()};
  const auto command = part.parse(step.input, notice.command);
  // A key that is generated now stays the same in every attempt.
  if (part.key_of(*command).empty()) part.set_key(*command, new_uuid());
  event.stream = notice_stream(step.name, part.key_of(*command));
  event.version = 1;
  event.contract = part.fingerprint();
  event.traceparent = telemetry::sampler().next("");
  event.recorded_at = now;
  event.payload = command->SerializeAsString();
  auto message = to_message(event);
  message.headers[notice_key_header] = notice.idempotency_key;
  message.headers[notice_keep_header] = to_rfc3339(now + notice.keep);
  if (notice.may_be_dropped) message.headers[notice_drop_header] = "true";
  const auto arrival = std::chrono::duration_cast<std::chrono::microseconds>(now.time_since_epoch()).count();
  return {.message_id = event.id,
          .stream = event.stream,
          .version = static_cast<std::uint64_t>(arrival) + position,
          .reason = notice_is_due,
          .due_at = now,
          .reason_class = ReasonClass::business,
          .step = step.name,
          .first_failed_at = now,
          .message = std::move(message),
          .kind = PendingKind::notice};
}

bool has_reader(const Part& part, const contract::Step& step) {
  return !step.finishes.empty() || std::ranges::contains(part.participant().quadrille_readers, step.name);
}

NoticeTerms::NoticeTerms(const WaitingMessage& row)
    : request{.idempotency_key = decoded_header(row.message, notice_key_header),
              .hash = webhook_hash,
              .trace_context = decoded_header(row.message, "traceparent"),
              .webhook = true},
      received_at(from_rfc3339(decoded_header(row.message, "ce-time")).value_or(row.first_failed_at)),
      keep_until(from_rfc3339(decoded_header(row.message, notice_keep_header)).value_or(received_at)),
      may_be_dropped(row.message.headers.contains(notice_drop_header)) {}

}  // namespace quadrille::runtime
