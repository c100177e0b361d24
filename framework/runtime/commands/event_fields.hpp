#pragma once

#include <google/protobuf/message.h>
#include <nlohmann/json_fwd.hpp>

namespace quadrille::runtime {

/// The event as a JSON object for a client of the HTTP API. At any depth, it lacks the fields that are personal, that
/// hold an erased value, or that are of the type Any, whose content the contract does not describe.
[[nodiscard]] nlohmann::json public_fields(const google::protobuf::Message& event);

}  // namespace quadrille::runtime
