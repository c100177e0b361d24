#pragma once

#include <google/protobuf/message.h>

#include <optional>
#include <string>
#include <string_view>

namespace quadrille::contract {

/// Reads Protobuf JSON into `message` and returns the error, if any. Protobuf's own parser only sees checked JSON,
/// because it accepts duplicate keys, rounds large numbers and differs between versions.
[[nodiscard]] std::optional<std::string> read_json_message(std::string_view text, google::protobuf::Message& message);

}  // namespace quadrille::contract
