#pragma once

#include <string>

namespace google::protobuf {
class Descriptor;
class ServiceDescriptor;
}  // namespace google::protobuf

namespace quadrille::contract {

/// The text a fingerprint is taken of: the steps of a service and every message they reach, with the options that mean
/// something, sorted, in a form of our own that is versioned by its first line. Comments, file names and the order of
/// declarations do not count. (Never DebugString: protobuf does not promise it is stable.)
[[nodiscard]] std::string canonical_text(const google::protobuf::ServiceDescriptor& service);

/// SHA-256 of canonical_text, lower-case hexadecimal.
[[nodiscard]] std::string fingerprint(const google::protobuf::ServiceDescriptor& service);

/// The canonical text of one message and of every type that it contains.
[[nodiscard]] std::string canonical_text(const google::protobuf::Descriptor& message);

}  // namespace quadrille::contract
