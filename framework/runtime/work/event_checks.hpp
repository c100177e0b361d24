#pragma once

#include "core/event.hpp"
#include "core/message.hpp"
#include "runtime/steps/part.hpp"

#include <optional>

/// An event that could not be published or read would hold up its stream for ever once it is stored. These functions
/// throw Error(park) before that, so that only its step fails.
namespace quadrille::runtime {

/// The event belongs to the step's aggregate, and the name of its stream fits into a header.
void check_key(const Part& part, const contract::Step& step, const contract::EventType& type,
               const google::protobuf::Message& message, const std::string& key);

/// The event's payload parses as `message` again.
void check_is_readable(const Event& event, const google::protobuf::Message& message);

/// The event and its copy for external services fit into a message of the broker.
void check_size(const Event& event, const std::optional<Message>& copy, std::size_t max_bytes);

}  // namespace quadrille::runtime
