#pragma once

#include "contract/model.hpp"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/printer.h>

namespace quadrille {

/// True if the step's function returns a quadrille::Result in place of its outcome message.
[[nodiscard]] bool returns_result(const google::protobuf::MethodDescriptor& method);

/// Declares the function of a step. It is pure virtual, unless the step only passes an event on.
void write_step(google::protobuf::io::Printer& out, const google::protobuf::MethodDescriptor& method,
                const contract::Model& model, const contract::Participant& participant);

/// Defines NameSteps::WithRules, which has the newer signatures. In NameSteps itself, they could collide with the
/// functions of existing programs.
void write_class_with_rules(google::protobuf::io::Printer& out, const google::protobuf::ServiceDescriptor& service,
                            const contract::Model& model, const contract::Participant& participant);

}  // namespace quadrille
