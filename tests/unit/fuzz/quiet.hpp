#pragma once

#include "contract/protobuf_compat.hpp"

namespace quadrille::fuzz {

/// protobuf would say of thousands of inputs a second what is wrong with them.
inline const contract::SilentProtobufLog quiet;

}  // namespace quadrille::fuzz
