#pragma once

#include <google/protobuf/descriptor.h>

#include <string>

namespace quadrille::checker {

/// A file of Protobuf itself, such as google/protobuf/timestamp.proto, from the linked library; nullptr for other
/// names. Contracts can therefore import these files on a machine that has no Protobuf headers.
[[nodiscard]] const google::protobuf::FileDescriptor* well_known_file(const std::string& name);

}  // namespace quadrille::checker
