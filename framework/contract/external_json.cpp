#include "contract/external_json.hpp"

#include "contract/json_message.hpp"
#include "contract/protobuf_compat.hpp"
#include "core/json_member.hpp"
#include "core/lower_case.hpp"
#include "core/strict_json.hpp"
#include "core/utf8.hpp"

#include <google/protobuf/util/json_util.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <functional>
#include <sstream>

namespace quadrille::contract {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using nlohmann::json;

using ScalarConversion = std::function<void(json&, const FieldDescriptor&)>;

enum class Direction : std::uint8_t { incoming, outgoing };

/// Drops unknown fields, and converts each scalar. An outgoing field gets its explicit json_name.
void convert_object(json& object, const Descriptor& type, Direction direction, const ScalarConversion& convert) {
  if (!object.is_object() || type.file()->package() == "google.protobuf") return;
  auto known = json::object();
  for (int i = 0; i < type.field_count(); ++i) {
    const auto& field = *type.field(i);
    const auto name = direction == Direction::incoming ? member_name(object, field) : std::string(field.name());
    const auto found = object.find(name);
    if (found == object.end()) continue;
    const auto& element = field.is_map() ? *field.message_type()->map_value() : field;
    const auto visit = [&](json& value) {
      if (element.message_type() == nullptr) return convert(value, element);
      convert_object(value, *element.message_type(), direction, convert);
    };
    if (field.is_map() || (field.is_repeated() && found->is_array()))
      std::ranges::for_each(*found, visit);
    else
      visit(*found);
    known[field.has_json_name() ? std::string(field.json_name()) : name] = std::move(*found);
  }
  object = std::move(known);
}

/// "on_hold" for "ON_HOLD", "on-hold" and " OnHold ".
std::string enum_words(std::string_view name) {
  while (name.starts_with(' ')) name.remove_prefix(1);
  while (name.ends_with(' ')) name.remove_suffix(1);
  std::string words;
  for (const char c : name) {
    const bool is_capital = c >= 'A' && c <= 'Z';
    const bool follows_small_letter = !words.empty() && words.back() >= 'a' && words.back() <= 'z';
    if (is_capital && follows_small_letter) words += '_';
    words += std::string_view("-. /:").find(c) == std::string_view::npos ? c : '_';
  }
  return lower_case(words);
}

/// The first value is the one that Protobuf's style guide reserves for a missing meaning, such as RESULT_UNSPECIFIED.
bool begins_with_placeholder(const google::protobuf::EnumDescriptor& type) {
  const auto first = "_" + lower_case(std::string(type.value(0)->name()));
  return first.ends_with("_unspecified") || first.ends_with("_unknown");
}

/// The number is negative, so that it does not get a meaning in stored events when the enum gains its next value.
int number_outside(const google::protobuf::EnumDescriptor& type) {
  int number = -1;
  while (type.FindValueByNumber(number) != nullptr) --number;
  return number;
}

/// An unknown name never reads as a first value that has a meaning of its own, such as PAID.
json enum_value_named(const std::string& name, const FieldDescriptor& field) {
  const auto& type = *field.enum_type();
  if (const auto* named = find_enum_value(type, name)) return std::string(named->name());
  if (name.empty() || begins_with_placeholder(type)) return std::string(type.value(0)->name());
  if (!holds_any_enum_number(field))
    throw JsonError("field " + std::string(field.name()) +
                    " has a value that its proto2 enum lacks; add it, or begin the enum with an UNSPECIFIED value");
  return number_outside(type);
}

}  // namespace

std::string member_name(const json& object, const FieldDescriptor& field) {
  const auto own = std::string(field.name());
  const auto renamed = std::string(field.json_name());
  bool uses_own = object.contains(own) && !(field.has_json_name() && object.contains(renamed));
  for (int i = 0; uses_own && i < field.containing_type()->field_count(); ++i)
    uses_own = field.containing_type()->field(i)->json_name() != own;
  return uses_own ? own : renamed;
}

const google::protobuf::EnumValueDescriptor* find_enum_value(const google::protobuf::EnumDescriptor& type,
                                                             const std::string& text) {
  if (const auto* value = type.FindValueByName(text)) return value;
  const auto first = enum_words(type.value(0)->name());
  const bool shows_prefix = first.ends_with("_unspecified") || first.ends_with("_unknown");
  const auto shown_prefix = shows_prefix ? first.substr(0, first.rfind('_') + 1) : "";
  for (const auto& prefix : {std::string(), enum_words(type.name()) + "_", shown_prefix})
    for (const auto& name : {prefix + lower_case(text), prefix + enum_words(text)})
      for (int i = 0; i < type.value_count(); ++i)
        if (lower_case(std::string(type.value(i)->name())) == name) return type.value(i);
  for (int i = 0; i < type.value_count(); ++i)
    if (std::to_string(type.value(i)->number()) == text) return type.value(i);
  return nullptr;
}

const json* find_member(const json& document, const std::string& path) {
  return path.empty() ? &document : quadrille::find_member(document, path);
}

std::string value_at(const std::string& place, const json& body, const std::map<std::string, std::string>& headers) {
  if (place.starts_with(header_place)) {
    for (const auto& [name, value] : headers)
      if (lower_case(name) == lower_case(place.substr(header_place.size()))) return value;
    return {};
  }
  const auto* value = find_member(body, place);
  if (value != nullptr && value->is_string()) return value->get<std::string>();
  return value != nullptr && value->is_number_integer() ? value->dump() : "";
}

json& member_at(json& document, const std::string& path) {
  auto* value = &document;
  std::istringstream names(path);
  for (std::string name; std::getline(names, name, '.'); value = &(*value)[name])
    if (!value->is_object() && !value->is_null())
      throw JsonError("the path " + path + " leads through a field that is not an object");
  return *value;
}

void read_external_json(const json& body, const std::string& path, google::protobuf::Message& message) {
  const auto* data = find_member(body, path);
  if (data == nullptr) throw JsonError("the body has no member " + path);
  auto object = *data;
  convert_object(object, *message.GetDescriptor(), Direction::incoming, [](json& value, const FieldDescriptor& field) {
    if (field.type() == FieldDescriptor::TYPE_STRING && value.is_number_integer()) value = value.dump();
    if (field.enum_type() != nullptr && value.is_string()) value = enum_value_named(value.get<std::string>(), field);
  });
  if (const auto error = read_json_message(object.dump(), message)) throw JsonError(*error);
}

json to_external_json(const google::protobuf::Message& message) {
  google::protobuf::util::JsonPrintOptions options;
  options.preserve_proto_field_names = true;
  print_default_values(options);
  std::string text;
  if (const auto status = google::protobuf::util::MessageToJsonString(message, &text, options); !status.ok())
    throw JsonError(std::string(status.message()));
  auto object = parse_strict_json(text);
  convert_object(object, *message.GetDescriptor(), Direction::outgoing, [](json& value, const FieldDescriptor& field) {
    const bool wide =
        field.cpp_type() == FieldDescriptor::CPPTYPE_INT64 || field.cpp_type() == FieldDescriptor::CPPTYPE_UINT64;
    if (wide && value.is_string()) value = parse_strict_json(value.get<std::string>());
  });
  return object;
}

}  // namespace quadrille::contract
