#include "path/saga_load.hpp"

#include "bench/publish_all.hpp"
#include "contract/topology.hpp"
#include "core/envelope.hpp"
#include "core/subject.hpp"
#include "core/trace_context.hpp"
#include "core/uuid.hpp"

namespace quadrille::bench {
namespace {

/// What an event of a business carries.
const std::string content(60, 'x');

jetstream::JetStreamSettings broker_settings(Stand& stand) {
  jetstream::JetStreamSettings settings;
  settings.url = stand.system().nats_url("opener");
  settings.client_name = "opener";
  return settings;
}

}  // namespace

SagaLoad::SagaLoad(Stand& stand) : part_(participant_), broker_(jetstream::connect(broker_settings(stand))) {
  broker_->ensure(contract::topology_of(part_.declared()));
}

Message SagaLoad::message() const {
  ::bench::opener::v1::Begun begun;
  begun.set_saga(new_uuid());
  begun.set_content(content);
  begun.set_heard_at(monotonic());
  const auto& type = part_.event_type(begun.GetTypeName());
  Event event;
  event.id = new_uuid();
  event.type = type.name;
  event.source = part_.name();
  event.subject = event_subject(begun.saga(), type.context, type.aggregate, type.short_name);
  event.stream = part_.stream_of(begun.saga());
  event.version = 1;
  event.saga_id = new_time_uuid(clock_.now());
  event.contract = part_.fingerprint();
  event.traceparent = next_traceparent("");
  event.recorded_at = clock_.now();
  event.payload = begun.SerializeAsString();
  return to_message(event);
}

void SagaLoad::publish(std::size_t sagas) {
  constexpr std::size_t at_once = 2'000;
  while (sagas > 0) {
    std::vector<Message> messages;
    for (; sagas > 0 && messages.size() < at_once; --sagas) messages.push_back(message());
    publish_all(*broker_, std::move(messages));
  }
}

}  // namespace quadrille::bench
