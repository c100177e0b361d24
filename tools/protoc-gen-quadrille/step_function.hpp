#pragma once

#include "contract/model.hpp"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/printer.h>

namespace quadrille {

/// True if the step's function returns a quadrille::Result in place of its outcome message.
[[nodiscard]] bool returns_result(const google::protobuf::MethodDescriptor& method);

/// Declares the functions of a step, of which the author overrides one, unless the step only passes an event on.
void write_step(google::protobuf::io::Printer& out, const google::protobuf::MethodDescriptor& method,
                const contract::Model& model, const contract::Participant& participant);

/// Writes the function that refuses to compile for a class which leaves out a step.
void write_step_check(google::protobuf::io::Printer& out, const google::protobuf::ServiceDescriptor& service,
                      const contract::Model& model, const contract::Participant& participant);

}  // namespace quadrille
