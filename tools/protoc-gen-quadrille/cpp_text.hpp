#pragma once

#include "contract/model.hpp"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/printer.h>

#include <string>
#include <vector>

/// Pieces of C++ that all generated classes use.
namespace quadrille {

/// The qualified name of the class that protoc generates.
[[nodiscard]] std::string cpp_type(const google::protobuf::Descriptor& message);

[[nodiscard]] std::string join(const std::vector<std::string>& parts, const std::string& separator);

/// Statements that return the service's descriptor. They refer to a symbol of its file, or the linker would drop it.
[[nodiscard]] std::string service_lookup(const google::protobuf::ServiceDescriptor& service);

/// The members of the short C++ form that run() uses: the descriptor without an object, and the default routes.
void write_program_members(google::protobuf::io::Printer& out, const google::protobuf::ServiceDescriptor& service,
                           const contract::Participant& participant);

/// The message of a static_assert.
[[nodiscard]] std::string fault_literal(const contract::Fault& fault);

}  // namespace quadrille
