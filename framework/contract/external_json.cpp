#include "contract/external_json.hpp"

#include "contract/json_message.hpp"
#include "contract/protobuf_compat.hpp"
#include "core/lower_case.hpp"
#include "core/strict_json.hpp"
#include "core/text_file.hpp"
#include "core/utf8.hpp"

#include <google/protobuf/util/json_util.h>
#include <nlohmann/json.hpp>

#include <charconv>
#include <functional>
#include <sstream>

namespace quadrille::contract {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using nlohmann::json;

using ScalarConversion = std::function<void(json&, const FieldDescriptor&)>;

/// Drops unknown fields, names the others as the .proto file does, and converts each scalar.
void convert_object(json& object, const Descriptor& type, const ScalarConversion& convert) {
  if (!object.is_object() || type.file()->package() == "google.protobuf") return;
  auto known = json::object();
  for (int i = 0; i < type.field_count(); ++i) {
    const auto& field = *type.field(i);
    const auto found =
        object.find(std::string(object.contains(std::string(field.name())) ? field.name() : field.json_name()));
    if (found == object.end()) continue;
    const auto& element = field.is_map() ? *field.message_type()->map_value() : field;
    const auto visit = [&](json& value) {
      if (element.message_type() == nullptr) return convert(value, element);
      convert_object(value, *element.message_type(), convert);
    };
    if (field.is_map() || (field.is_repeated() && found->is_array()))
      std::ranges::for_each(*found, visit);
    else
      visit(*found);
    known[field.has_json_name() ? field.json_name() : field.name()] = std::move(*found);
  }
  object = std::move(known);
}

}  // namespace

json parse_external_json(std::string_view text) {
  if (text.starts_with(utf8_bom)) text.remove_prefix(utf8_bom.size());
  return parse_strict_json(text);
}

const json* find_member(const json& document, const std::string& path) {
  const auto* value = &document;
  std::istringstream names(path);
  for (std::string name; std::getline(names, name, '.');) {
    std::size_t index = 0;
    const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), index);
    const bool is_element = value->is_array() && error == std::errc{} && *end == '\0' && index < value->size();
    if (!is_element && !value->contains(name)) return nullptr;
    value = is_element ? &value->at(index) : &value->at(name);
  }
  return value;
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
  convert_object(object, *message.GetDescriptor(), [](json& value, const FieldDescriptor& field) {
    if (field.type() == FieldDescriptor::TYPE_STRING && value.is_number_integer()) value = value.dump();
    const auto* names = field.enum_type();
    if (names == nullptr || !value.is_string()) return;
    const auto name = lower_case(value.get<std::string>());
    value = names->value(0)->name();
    for (int i = 0; i < names->value_count(); ++i)
      if (lower_case(std::string(names->value(i)->name())) == name) value = std::string(names->value(i)->name());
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
  convert_object(object, *message.GetDescriptor(), [](json& value, const FieldDescriptor& field) {
    const bool wide =
        field.cpp_type() == FieldDescriptor::CPPTYPE_INT64 || field.cpp_type() == FieldDescriptor::CPPTYPE_UINT64;
    if (wide && value.is_string()) value = parse_strict_json(value.get<std::string>());
  });
  return object;
}

}  // namespace quadrille::contract
