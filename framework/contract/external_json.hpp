#pragma once

#include <google/protobuf/message.h>
#include <nlohmann/json_fwd.hpp>

#include <map>
#include <string>
#include <string_view>

namespace quadrille::contract {

/// JSON of services that do not follow Protobuf's JSON mapping. Invalid input throws JsonError.

inline constexpr std::string_view header_place = "header:";

/// The member at a dotted path, in which a number selects an element of an array; null if there is none.
[[nodiscard]] const nlohmann::json* find_member(const nlohmann::json& document, const std::string& path);

/// The string or integer at a dotted path of the body, or in "header:Name" in any case; empty if there is none.
[[nodiscard]] std::string value_at(const std::string& place, const nlohmann::json& body,
                                   const std::map<std::string, std::string>& headers);

/// The member at a dotted path, created if necessary; the document itself for an empty path.
[[nodiscard]] nlohmann::json& member_at(nlohmann::json& document, const std::string& path);

/// The member of `object` that fills a field, which may be absent. An explicit json_name precedes any field's own name.
[[nodiscard]] std::string member_name(const nlohmann::json& object, const google::protobuf::FieldDescriptor& field);

/// Finds RESULT_ON_HOLD also by "on-hold", "OnHold" or its number. Null if the text names no value.
[[nodiscard]] const google::protobuf::EnumValueDescriptor* find_enum_value(const google::protobuf::EnumDescriptor& type,
                                                                           const std::string& text);

/// Reads the object at `path`. Ignores unknown fields, and accepts integers for string fields. An unknown enum name
/// reads as the enum's placeholder, or else as a number that equals none of its values.
void read_external_json(const nlohmann::json& body, const std::string& path, google::protobuf::Message& message);

/// Uses the field names of the .proto file or an explicit json_name, and writes zero values and 64-bit numbers.
[[nodiscard]] nlohmann::json to_external_json(const google::protobuf::Message& message);

}  // namespace quadrille::contract
