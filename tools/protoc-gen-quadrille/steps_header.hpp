#pragma once

#include "contract/model.hpp"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/printer.h>

namespace quadrille {

/// The name of a participant's base class in the namespace `steps`: its service without the ending "Steps".
[[nodiscard]] std::string plain_class_name(const google::protobuf::ServiceDescriptor& service);

/// Writes the rest of `x.steps.hpp`: for each participant, the declarations of its steps and their table. `file` is
/// `source` with the declarations that its options stand for.
void write_steps_header(google::protobuf::io::Printer& out, const google::protobuf::FileDescriptor& file,
                        const google::protobuf::FileDescriptor& source, const contract::Model& model);

}  // namespace quadrille
