#include "runtime/commands/webhook_body.hpp"

#include "contract/external_json.hpp"
#include "core/lower_case.hpp"
#include "core/strict_json.hpp"
#include "core/text_file.hpp"
#include "http/routes.hpp"

#include <algorithm>
#include <charconv>

namespace quadrille::runtime {
namespace {

/// Clients such as `curl -d` send JSON with the content type of a form, so the body decides too.
bool has_form(const http::Request& request) {
  const auto body = without_utf8_mark(request.body);
  const auto first = body.find_first_not_of(" \t\r\n");
  return lower_case(request.header("content-type")).starts_with("application/x-www-form-urlencoded") &&
         first != std::string::npos && body[first] != '{' && body[first] != '[';
}

/// `a[b]=1` and `a.b=1` make a nested object. `a[]=1` and a repeated name make an array.
nlohmann::json parse_form(std::string_view body) {
  constexpr std::ptrdiff_t max_depth = 20;
  auto document = nlohmann::json::object();
  for (const auto& [name, value] : http::read_form(body.substr(0, body.find_last_not_of("\r\n") + 1))) {
    auto path = name.ends_with("[]") ? name.substr(0, name.size() - 2) : name;
    std::erase(path, ']');
    std::ranges::replace(path, '[', '.');
    if (path.empty() || std::ranges::count(path, '.') > max_depth)
      throw JsonError("a name in the form is empty, or has more than 20 levels");
    auto& member = contract::member_at(document, path);
    if (member.is_object()) throw JsonError("a name in the form has both a value and members");
    if (member.is_string()) member = nlohmann::json::array({member});
    if (member.is_array() || name.ends_with("[]"))
      member.push_back(value);
    else
      member = value;
  }
  return document;
}

/// Of an array, or of an object whose names are all numbers, as `a[0]=x&a[2]=y` makes it. Empty for anything else.
std::optional<std::vector<std::size_t>> indexes_of(const nlohmann::json& list) {
  if (!list.is_structured() || list == nlohmann::json::object()) return std::nullopt;
  std::vector<std::size_t> indexes;
  for (const auto& item : list.items()) {
    std::from_chars(item.key().data(), item.key().data() + item.key().size(), indexes.emplace_back());
    if (std::to_string(indexes.back()) != item.key()) return std::nullopt;
  }
  std::ranges::sort(indexes);
  return indexes;
}

bool fit_object(nlohmann::json& object, const google::protobuf::Descriptor& type, bool is_form);

/// Gives a value the shape of its field, and refuses one that would be read as something else.
void fit_field(nlohmann::json& value, const google::protobuf::FieldDescriptor& field, bool is_form) {
  const auto& element = field.is_map() ? *field.message_type()->map_value() : field;
  const auto fit = [&](nlohmann::json& one) {
    return element.message_type() == nullptr || fit_object(one, *element.message_type(), is_form);
  };
  const bool is_list = field.is_repeated() && !field.is_map();
  // A form writes a list as `a[0]` and `a[1]`, which its parser has made an object.
  if (const auto indexes = indexes_of(value); is_list && value.is_object() && (indexes || value.empty())) {
    auto list = nlohmann::json::array();
    for (const auto index : indexes.value_or(std::vector<std::size_t>()))
      list.push_back(std::move(value[std::to_string(index)]));
    value = std::move(list);
  }
  if (field.is_map() || (is_list && value.is_array()))
    std::ranges::for_each(value, fit);
  else if (!fit(value) && is_list)
    throw JsonError("field " + std::string(field.name()) + " must be an array");
  else if (is_list && !value.is_null())  // a form cannot tell a list of one from a single value
    value = nlohmann::json::array({value});
}

/// Returns false for an object that has none of the fields.
bool fit_object(nlohmann::json& object, const google::protobuf::Descriptor& type, bool is_form) {
  if (!object.is_object() || type.file()->package() == "google.protobuf") return true;
  bool has_field = false;
  for (int i = 0; i < type.field_count(); ++i) {
    const auto& field = *type.field(i);
    // The form's parser has split a json_name that has dots.
    if (const std::string name(field.json_name()); is_form && !object.contains(name))
      if (const auto* nested = contract::find_member(object, name)) object[name] = *nested;
    const auto value = object.find(contract::member_name(object, field));
    if (value == object.end()) continue;
    has_field = true;
    // A form sends a missing number or object as an empty text.
    const bool is_string = field.type() == google::protobuf::FieldDescriptor::TYPE_STRING;
    if (is_form && !is_string && *value == "") {
      object.erase(value);
      object.erase(contract::member_name(object, field));  // or the field's other name would take its place
    } else {
      fit_field(*value, field, is_form);
    }
  }
  if (is_form && !has_field && (object.contains("") || indexes_of(object)))
    throw JsonError("the form has a list in place of one " + std::string(type.name()) +
                    "; a list needs a repeated field and indexes, as in a[0][b]=1");
  return has_field;
}

}  // namespace

WebhookBody::WebhookBody(const http::Request& request)
    : request_(request),
      is_form_(has_form(request)),
      document_(is_form_ ? parse_form(without_utf8_mark(request.body)) : parse_strict_json(request.body)) {}

std::string WebhookBody::text_at(const std::string& place) const {
  const auto* value = contract::find_member(document_, place);
  return value != nullptr && value->is_boolean() ? value->dump()
                                                 : contract::value_at(place, document_, request_.headers);
}

std::optional<std::vector<std::size_t>> WebhookBody::indexes_at(const std::string& path) const {
  const auto* value = contract::find_member(document_, path);
  return value == nullptr ? std::vector<std::size_t>() : indexes_of(*value);
}

void WebhookBody::read(const std::string& path, google::protobuf::Message& command) const {
  const auto* data = contract::find_member(document_, path);
  if (data == nullptr) throw JsonError("the body has no member " + path);
  auto object = *data;
  fit_object(object, *command.GetDescriptor(), is_form_);
  try {
    contract::read_external_json(object, "", command);
  } catch (const nlohmann::json::type_error&) {
    throw JsonError("a value in the form is not UTF-8; set the provider to that encoding");
  }
}

}  // namespace quadrille::runtime
