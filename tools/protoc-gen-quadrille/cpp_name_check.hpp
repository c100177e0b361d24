#pragma once

#include "contract/model.hpp"

namespace quadrille {

/// The names in a steps file and its imports for which protoc or this plugin would generate invalid C++.
[[nodiscard]] std::vector<contract::Fault> invalid_cpp_names(const google::protobuf::FileDescriptor& file);

}  // namespace quadrille
