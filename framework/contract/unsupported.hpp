#pragma once

#include "contract/model.hpp"

/// Valid Protobuf that Quadrille cannot read. These checks run before descriptors are built, because building fails
/// with messages that do not name the cause.
namespace quadrille::contract {

[[nodiscard]] Fault edition_fault(const Location& location, const std::string& edition);

/// Reports an edition, or a custom option that has the number of a Quadrille option.
[[nodiscard]] std::optional<Fault> unsupported(const google::protobuf::FileDescriptorProto& file);

/// Parses a message that contains file descriptors and leaves custom options as unknown fields. An ordinary parse
/// reads a foreign option with one of our numbers as ours, and may fail.
[[nodiscard]] bool parse_without_options(const std::string& bytes, google::protobuf::Message& message);

}  // namespace quadrille::contract
