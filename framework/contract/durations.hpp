#pragma once

#include "contract/model.hpp"

namespace quadrille::contract {

/// Clamped to 100 years either way, so that the result can be added to a time.
[[nodiscard]] std::chrono::milliseconds to_milliseconds(const google::protobuf::Duration& duration);

/// One fault for each duration in the file's Quadrille options that exceeds 100 years.
[[nodiscard]] std::vector<Fault> durations_out_of_range(const google::protobuf::FileDescriptor& file);

}  // namespace quadrille::contract
