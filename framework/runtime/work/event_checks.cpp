#include "runtime/work/event_checks.hpp"

#include "core/envelope.hpp"

#include <algorithm>

namespace quadrille::runtime {

void check_key(const Part& part, const contract::Step& step, const contract::EventType& type,
               const google::protobuf::Message& message, const std::string& key) {
  if (part.key_of(message) != key)
    throw Error(Disposition::park,
                "step " + step.name + " for key '" + key + "' returned " + type.short_name + " of key '" +
                    part.key_of(message) +
                    "'; a step decides for its own aggregate only; name another one with the step option `key`",
                ReasonClass::contract);
  if (const StreamName stream{type.aggregate, key}; stream.text().size() > longest_header)
    throw Error(Disposition::park,
                "event " + type.name + " has a key of " + std::to_string(key.size()) + " bytes; with '" +
                    type.aggregate + "-' before it, it has at most " + std::to_string(longest_header),
                ReasonClass::contract);
}

void check_is_readable(const Event& event, const google::protobuf::Message& message) {
  if (const std::unique_ptr<google::protobuf::Message> read(message.New()); !read->ParseFromString(event.payload))
    throw Error(Disposition::park,
                "event " + event.type +
                    " cannot be parsed by its consumers: a string in it is not UTF-8 (declare bytes, or cut text "
                    "between characters)",
                ReasonClass::contract);
}

void check_size(const Event& event, const std::optional<Message>& copy, std::size_t max_bytes) {
  // Building the headers is slow, and no more than twenty of them, fully percent-encoded, can matter only near the
  // limit.
  const bool is_small = event.payload.size() + std::size_t{60} * longest_header < max_bytes;
  const auto external_bytes = copy ? wire_bytes(*copy) : 0;
  if (const auto bytes = std::max(is_small ? 0 : wire_bytes(to_message(event)), external_bytes); bytes > max_bytes)
    throw Error(Disposition::park,
                "event " + event.type + " takes " + std::to_string(bytes) + " bytes, the broker's limit is " +
                    std::to_string(max_bytes) + " (max_payload); record a reference instead of the content",
                ReasonClass::contract);
}

}  // namespace quadrille::runtime
