#include "jetstream/layout_proposal.hpp"

#include "core/uuid.hpp"
#include "jetstream/inquiry.hpp"

namespace quadrille::jetstream {
namespace {

constexpr std::string_view proposal_mark = " proposed ";

bool is_permitted(const Connection& connection, const Message& request) {
  Inquiry inquiry(connection, std::chrono::seconds(3));
  inquiry.send(request);
  if (!inquiry.next() && inquiry.refused().empty())
    throw Error(Disposition::retry, "NATS does not respond to " + request.subject);
  return inquiry.refused().empty();
}

}  // namespace

std::string without_proposal(const std::string& description) {
  return description.substr(0, description.find(proposal_mark));
}

std::string with_proposal(const std::string& description, const Layout& layout) {
  return without_proposal(description) + std::string(proposal_mark) + layout.text() + " " + new_uuid();
}

std::string proposal_reply_subject(const std::string& participant) {
  return bucket_subject(Topology{}.registry, participant + ".layout");
}

void reply_to_proposal(const Connection& connection, const Topology& topology, const std::string& description) {
  const auto mark = description.find(proposal_mark);
  if (mark == std::string::npos) return;
  const auto layout = Layout::from_text(description.substr(mark + proposal_mark.size()));
  // Exported permissions that cover the highest numbers cover all.
  std::set<std::string> subjects{"$JS.API.STREAM.INFO." + layout.stream_of(layout.streams - 1)};
  for (const auto& consumer : topology.consumers)
    subjects.insert("$JS.API.CONSUMER.INFO." + layout.stream_of(layout.partitions - 1) + "." +
                    consumer.name.substr(0, consumer.name.rfind('-') + 1) + std::to_string(layout.partitions - 1));
  const auto& participant = connection.settings().client_name;
  auto reply = participant;
  for (const auto& subject : subjects)
    if (reply == participant && !is_permitted(connection, {subject, {}, ""})) reply += " " + subject;
  // The header keeps the registry from storing the reply.
  is_permitted(connection, {proposal_reply_subject(participant), {{"Nats-Expected-Stream", "none"}}, reply});
}

}  // namespace quadrille::jetstream
