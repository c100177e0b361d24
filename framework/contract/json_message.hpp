#pragma once

#include <google/protobuf/message.h>

#include <optional>
#include <string>
#include <string_view>

namespace quadrille::contract {

/// Reads Protobuf JSON into `message` and returns the error, if any. Protobuf's own parser is too lenient for requests:
/// it accepts invalid JSON and duplicate keys, and rounds large numbers.
[[nodiscard]] std::optional<std::string> read_json_message(std::string_view text, google::protobuf::Message& message);

}  // namespace quadrille::contract
