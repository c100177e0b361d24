#include "contract/json_message.hpp"

#include "core/strict_json.hpp"
#include "core/text_file.hpp"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/util/json_util.h>
#include <nlohmann/json.hpp>

#include <charconv>
#include <cmath>
#include <limits>
#include <set>

namespace quadrille::contract {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using nlohmann::json;

void require_json(bool holds, const std::string& path, const std::string& expected) {
  if (!holds) throw JsonError("field " + path + " must be " + expected);
}

template <class Integer>
void check_json_integer(const json& value, const std::string& path) {
  auto digits = value.is_string() ? value.get<std::string>() : value.dump();
  if (value.is_number_float()) {
    constexpr double first_inexact = 0x1p53;
    const auto number = value.get<double>();
    if (std::abs(number) < first_inexact && std::trunc(number) == number) digits = std::to_string(std::llround(number));
  }
  Integer parsed = 0;
  const auto* end = digits.data() + digits.size();
  const auto result = std::from_chars(digits.data() + (digits.starts_with('+') ? 1 : 0), end, parsed);
  if (result.ec == std::errc{} && result.ptr == end) return;
  throw JsonError("field " + path + " must be a whole number from " +
                  std::to_string(std::numeric_limits<Integer>::min()) + " to " +
                  std::to_string(std::numeric_limits<Integer>::max()) + ", in plain digits");
}

void check_json_object(const json& object, const Descriptor& type, const std::string& prefix);

void check_json_value(const json& value, const FieldDescriptor& field, const std::string& path) {
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_INT32:
      return check_json_integer<std::int32_t>(value, path);
    case FieldDescriptor::CPPTYPE_UINT32:
      return check_json_integer<std::uint32_t>(value, path);
    case FieldDescriptor::CPPTYPE_INT64:
      return check_json_integer<std::int64_t>(value, path);
    case FieldDescriptor::CPPTYPE_UINT64:
      return check_json_integer<std::uint64_t>(value, path);
    case FieldDescriptor::CPPTYPE_DOUBLE:
    case FieldDescriptor::CPPTYPE_FLOAT:
      return require_json(value.is_number() || value.is_string(), path, "a number");
    case FieldDescriptor::CPPTYPE_BOOL:
      return require_json(value.is_boolean() || value.is_string(), path, "true or false");
    case FieldDescriptor::CPPTYPE_STRING:
      return require_json(value.is_string(), path, "a string");
    case FieldDescriptor::CPPTYPE_ENUM:
      return require_json(value.is_primitive(), path, "a value of " + std::string(field.enum_type()->name()));
    case FieldDescriptor::CPPTYPE_MESSAGE:
      break;
  }
  const auto& type = *field.message_type();
  if (type.file()->name() == "google/protobuf/wrappers.proto" && !value.is_object())
    return check_json_value(value, *type.field(0), path);
  if (type.file()->package() == "google.protobuf") return;  // Protobuf checks the forms of its well-known types
  require_json(value.is_object(), path, "an object");
  check_json_object(value, type, path + ".");
}

const FieldDescriptor& field_for_key(const Descriptor& type, const std::string& key, const std::string& path) {
  for (int i = 0; i < type.field_count(); ++i)
    if (type.field(i)->json_name() == key) return *type.field(i);
  if (const auto* field = type.FindFieldByName(key)) return *field;
  std::string names;
  for (int i = 0; i < type.field_count(); ++i) names += (i == 0 ? "" : ", ") + std::string(type.field(i)->name());
  throw JsonError("unknown field \"" + path + "\"; " + std::string(type.name()) + " has " +
                  (names.empty() ? "no fields" : names));
}

void check_json_object(const json& object, const Descriptor& type, const std::string& prefix) {
  std::set<int> seen;
  for (const auto& [key, value] : object.items()) {
    const auto path = prefix + key;
    const auto& field = field_for_key(type, key, path);
    if (!seen.insert(field.number()).second)
      throw JsonError("duplicate key: " + prefix + std::string(field.name()) + " and " + prefix +
                      std::string(field.json_name()) + " are the same field; give it once");
    if (value.is_null()) continue;
    if (field.is_map()) require_json(value.is_object(), path, "an object");
    if (field.is_map() || (field.is_repeated() && value.is_array())) {
      const auto& element = field.is_map() ? *field.message_type()->map_value() : field;
      for (const auto& item : value.items())
        check_json_value(item.value(), element, path + "[" + item.key().substr(0, 40) + "]");
    } else {
      check_json_value(value, field, path);
    }
  }
}

bool contains_nul(const json& value) {
  if (value.is_string()) return value.get_ref<const std::string&>().find('\0') != std::string::npos;
  if (value.is_primitive()) return false;
  for (const auto& item : value.items())
    if (item.key().contains('\0') || contains_nul(item.value())) return true;
  return false;
}

}  // namespace

std::optional<std::string> read_json_message(std::string_view text, google::protobuf::Message& message) {
  text = without_utf8_mark(text);
  if (text.empty()) return "expected a JSON object, found nothing";
  json document;
  try {
    document = parse_strict_json(text);
    if (!document.is_object()) return std::string("expected a JSON object, found a JSON ") + document.type_name();
    if (contains_nul(document)) return "a string contains \\u0000, which cannot be stored; remove it";
    check_json_object(document, *message.GetDescriptor(), "");
  } catch (const JsonError& error) {
    return error.what();
  }
  const auto status = google::protobuf::util::JsonStringToMessage(std::string(text), &message);
  if (status.ok()) return std::nullopt;
  // Newer Protobuf releases refuse an integer such as 1e18. The document has it in plain digits.
  message.Clear();
  if (google::protobuf::util::JsonStringToMessage(document.dump(), &message).ok()) return std::nullopt;
  return std::string(status.message());
}

}  // namespace quadrille::contract
