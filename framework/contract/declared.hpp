#pragma once

#include "quadrille/v1/options.pb.h"

#include <google/protobuf/descriptor.h>

#include <optional>
#include <string>
#include <vector>

/// The options of a declaration as the long form states them. In a file of the short form, these functions fill in the
/// defaults, so code that reads options through them cannot tell the two forms apart.
namespace quadrille::contract {

/// A file is in the short form if one of its sagas names a key.
[[nodiscard]] bool is_short_form(const google::protobuf::FileDescriptor& file);
[[nodiscard]] bool is_short_form(const google::protobuf::FileOptions& options);

[[nodiscard]] v1::Participant participant_option(const google::protobuf::ServiceDescriptor& service);
/// The service's name in the long form, which is also the name of its generated class: Payment -> PaymentSteps.
[[nodiscard]] std::string long_name(const google::protobuf::ServiceDescriptor& service);
/// The sagas that the participant's steps file declares. In the short form, those that the participant starts.
[[nodiscard]] std::vector<v1::Saga> saga_options(const google::protobuf::ServiceDescriptor& service);
[[nodiscard]] v1::Step step_option(const google::protobuf::MethodDescriptor& method);

/// The services of the message's own file that emit it.
[[nodiscard]] std::vector<const google::protobuf::ServiceDescriptor*> emitters(
    const google::protobuf::Descriptor& message);
[[nodiscard]] bool is_event(const google::protobuf::Descriptor& message);
[[nodiscard]] v1::Event event_option(const google::protobuf::Descriptor& message);
[[nodiscard]] v1::Stream stream_option(const google::protobuf::Descriptor& message);
/// Empty unless the message combines the triggers of a step.
[[nodiscard]] std::optional<v1::Trigger> trigger_option(const google::protobuf::Descriptor& message);

[[nodiscard]] v1::Field field_option(const google::protobuf::FieldDescriptor& field);
/// The key field of an event or a command; nullptr if it has none.
[[nodiscard]] const google::protobuf::FieldDescriptor* key_field(const google::protobuf::Descriptor& message);

}  // namespace quadrille::contract
