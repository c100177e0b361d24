#pragma once

#include "contract/model.hpp"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/printer.h>

namespace quadrille {

/// Tells quadrille::from() the fields of the messages that the file declares or that its steps use.
void write_field_lists(google::protobuf::io::Printer& out, const google::protobuf::FileDescriptor& file,
                       const contract::Model& model);

}  // namespace quadrille
