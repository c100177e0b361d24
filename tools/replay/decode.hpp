#pragma once

#include "core/event.hpp"

#include <google/protobuf/descriptor.h>
#include <nlohmann/json.hpp>

namespace quadrille::replay {

/// The type in `pool`, or else one of the framework's supervision events, which no contract has to import. Null if
/// neither has it.
[[nodiscard]] const google::protobuf::Descriptor* find_type(const std::string& name,
                                                            const google::protobuf::DescriptorPool& pool);

/// The payload as JSON by the contracts in `pool`. An object with "undecoded" (why, and the bytes in base64) where the
/// type is not there, the bytes do not parse, or the record was made without them.
[[nodiscard]] nlohmann::ordered_json decode(const Event& event, const google::protobuf::DescriptorPool& pool);

}  // namespace quadrille::replay
