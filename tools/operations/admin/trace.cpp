#include "operations/admin/trace.hpp"

#include "core/envelope.hpp"
#include "quadrille/error.hpp"
#include "support/deployment/asker.hpp"

#include <algorithm>
#include <map>
#include <sstream>

namespace quadrille::admin {
namespace {

using control::v1::Answer;

constexpr std::chrono::seconds patience{10};

Answer locate(const asking::Asker& asker, const std::string& participant, const std::string& id) {
  control::v1::Ask ask;
  ask.mutable_locate()->add_event_id(id);
  ask.mutable_locate()->set_saga_id(id);
  try {
    return asker.ask(participant, ask, patience);
  } catch (const asking::Silent& silent) {
    Answer answer;
    answer.set_participant(participant);
    answer.mutable_failure()->set_kind(control::v1::Failure::UNAVAILABLE);
    answer.mutable_failure()->set_text(silent.what());
    return answer;
  }
}

std::vector<control::v1::SagaPart> saga(const asking::Asker& asker, const std::string& id) {
  control::v1::Ask ask;
  ask.mutable_show_saga()->set_saga_id(id);
  try {
    const auto answer = asker.ask("tracker", ask, patience);
    return {answer.saga().part().begin(), answer.saga().part().end()};
  } catch (const asking::Silent&) {
    return {};
  }
}

/// Where to look in the stream: what its recorder says, or the whole; nowhere for what only a saga's id is known of.
std::optional<std::string> subject_of(const Trace& trace) {
  bool saga = !trace.saga.empty();
  for (const auto& answer : trace.said) {
    for (const auto& event : answer.located().event())
      if (event.has_recorded())
        return event.recorded().published() ? std::optional(event.recorded().subject()) : std::nullopt;
    saga = saga || answer.located().waiting_size() > 0 || answer.located().deadline_size() > 0 ||
           answer.located().call_size() > 0;
  }
  return saga ? std::nullopt : std::optional<std::string>("evt.>");
}

std::optional<Trace::InStream> find_in_stream(const jetstream::JetStreamSettings& settings, const std::string& subject,
                                              const std::string& id) {
  std::optional<Trace::InStream> found;
  jetstream::read_stream(settings, Topology{}.stream, subject, [&](const Delivery& delivery) {
    const auto header = [&](const char* name) { return decoded_header(delivery.message, name); };
    if (!found && (header("ce-id") == id || header("Nats-Msg-Id") == id))
      found = Trace::InStream{delivery.sequence,   delivery.message.subject, header("ce-type"),
                              header("ce-stream"), header("ce-sagaid"),      header("Nats-Stream-Source")};
  });
  return found;
}

/// Filters of durables end in `.>`.
bool takes(const ConsumerSpec& consumer, const std::string& subject) {
  return (consumer.reads_all_lanes() ? for_all_lanes(subject) : subject)
      .starts_with(consumer.filter.substr(0, consumer.filter.size() - 1));
}

void add_consumers(Trace& trace, Broker& broker, const std::vector<Member>& members) {
  std::vector<std::string> names;
  std::map<std::string, std::string> owners;
  for (const auto& member : members)
    for (const auto& consumer : member.consumers)
      if (takes(consumer, trace.in_stream->subject)) {
        names.push_back(consumer.name);
        owners[consumer.name] = member.participant;
      }
  auto stream = Topology{}.stream;
  auto sequence = trace.in_stream->sequence;
  if (!trace.in_stream->source.empty()) std::istringstream(trace.in_stream->source) >> stream >> sequence;
  // A consumer moves to another stream only after it has acknowledged everything.
  if (!names.empty() && broker.layout().stream_of_consumer(names.front()) != stream) sequence = 0;
  for (const auto& progress : broker.progress(names))
    trace.consumers.push_back({owners[progress.name], progress.name,
                               sequence > progress.delivered   ? "pending"
                               : sequence > progress.ack_floor ? "delivered"
                                                               : "acknowledged"});
  std::ranges::sort(trace.consumers, {}, &Trace::AtConsumer::consumer);
}

}  // namespace

bool Trace::found() const {
  return in_stream || !saga.empty() || std::ranges::any_of(said, [](const Answer& answer) {
           const auto& located = answer.located();
           return located.waiting_size() > 0 || located.deadline_size() > 0 || located.call_size() > 0 ||
                  std::ranges::any_of(located.event(), [](const auto& event) {
                    return event.has_recorded() || event.claimed() || event.has_waiting();
                  });
         });
}

Trace trace(Broker& broker, const jetstream::JetStreamSettings& settings, const std::vector<Member>& members,
            const std::string& id, const std::function<std::string()>& saga_of_key) {
  Trace trace;
  trace.id = id;
  const asking::Asker asker(broker);
  for (const auto& member : members)
    if (!member.is_external) trace.said.push_back(locate(asker, member.participant, id));
  trace.saga = saga(asker, id);
  if (!trace.found() && saga_of_key)
    if (const auto saga_id = saga_of_key(); saga_id != id) return admin::trace(broker, settings, members, saga_id);
  // The stored subject is the published one only in the default layout.
  if (const auto subject = subject_of(trace))
    trace.in_stream = find_in_stream(settings, broker.layout_changed() ? "evt.>" : *subject, id);
  if (trace.in_stream) add_consumers(trace, broker, members);
  return trace;
}

}  // namespace quadrille::admin
