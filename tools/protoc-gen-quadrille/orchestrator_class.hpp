#pragma once

#include "contract/model.hpp"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/printer.h>

namespace quadrille {

/// Writes an orchestrator's base class, whose functions build each command and fold each reply into the context.
void write_orchestrator(google::protobuf::io::Printer& out, const google::protobuf::ServiceDescriptor& service,
                        const contract::Participant& participant, const contract::Orchestration& saga,
                        const std::string& name);

}  // namespace quadrille
