#pragma once

#include "contract/model.hpp"

#include <google/protobuf/descriptor.h>

#include <set>

namespace quadrille::contract {

/// Misplaced options of the short form, and declarations for which it has no default.
[[nodiscard]] std::vector<Fault> short_form_faults(const google::protobuf::FileDescriptor& file);

/// How to give an event or a command its key field.
[[nodiscard]] std::string key_repair(const google::protobuf::Descriptor& message);

[[nodiscard]] bool same_field_type(const google::protobuf::FieldDescriptor& one,
                                   const google::protobuf::FieldDescriptor& other);

/// The first field of `target` that copying by name from `source` cannot fill; nullptr if there is none. The framework
/// fills the key and the command key. A source that is a choice of events needs the field in each of them.
[[nodiscard]] const google::protobuf::FieldDescriptor* uncopied_field(const google::protobuf::Descriptor& source,
                                                                      const google::protobuf::Descriptor& target,
                                                                      const std::set<std::string>& except = {});

/// The event from which a timer step or a cancellation without code takes its fields; nullptr if it needs none.
[[nodiscard]] const google::protobuf::Descriptor* copied_event(const google::protobuf::MethodDescriptor& method);

/// Why a step with `passes_on` needs code after all.
[[nodiscard]] std::optional<Fault> passing_fault(const google::protobuf::MethodDescriptor& method);

/// The fields by which the service's notices find their sagas. A timeout's failure may leave them empty.
[[nodiscard]] std::set<std::string> notice_references(const google::protobuf::ServiceDescriptor& service);

}  // namespace quadrille::contract
