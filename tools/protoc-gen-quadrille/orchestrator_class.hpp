#pragma once

#include "contract/model.hpp"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/printer.h>

namespace quadrille {

/// Writes an orchestrator's base class, whose functions build each command and fold each reply into the context.
void write_orchestrator(google::protobuf::io::Printer& out, const google::protobuf::ServiceDescriptor& service,
                        const contract::Participant& participant, const contract::Orchestration& saga,
                        const std::string& name, const std::string& more_bases, const std::string& more_members,
                        const std::string& attribute = {});

/// The members by which the class `name` takes no unset value, and rejects a class that leaves a data hazard in place.
[[nodiscard]] std::string data_checks(const google::protobuf::ServiceDescriptor& service,
                                      const contract::Orchestration& saga, const std::string& name);

}  // namespace quadrille
