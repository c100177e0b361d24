#pragma once

#include "contract/model.hpp"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/printer.h>

namespace quadrille {

/// Writes the rest of `x.quadrille.hpp`: NameSteps<> and its WithRules, over the adapters in framework/compat.
void write_older_header(google::protobuf::io::Printer& out, const google::protobuf::FileDescriptor& file,
                        const contract::Model& model);

}  // namespace quadrille
