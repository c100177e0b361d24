#include "runtime/commands/webhook_body.hpp"

#include "contract/external_json.hpp"
#include "core/lower_case.hpp"
#include "core/strict_json.hpp"
#include "core/text_file.hpp"
#include "http/routes.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

/// Clients such as `curl -d` send JSON with the content type of a form, so the body decides too.
bool has_form(const http::Request& request) {
  const auto first =
      request.body.find_first_not_of(" \t\r\n", request.body.starts_with(utf8_bom) ? utf8_bom.size() : 0);
  return lower_case(request.header("content-type")).starts_with("application/x-www-form-urlencoded") &&
         first != std::string::npos && request.body[first] != '{' && request.body[first] != '[';
}

/// `a[b]=1` and `a.b=1` make a nested object. `a[]=1` and a repeated name make an array.
nlohmann::json parse_form(std::string_view body) {
  constexpr std::ptrdiff_t max_depth = 20;
  if (body.starts_with(utf8_bom)) body.remove_prefix(utf8_bom.size());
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

/// A form cannot tell a list of one from a single value, and sends an unset number as an empty text.
void fit_form(nlohmann::json& object, const google::protobuf::Descriptor& type) {
  for (int i = 0; object.is_object() && i < type.field_count(); ++i) {
    const auto& field = *type.field(i);
    const auto value =
        object.find(std::string(object.contains(std::string(field.name())) ? field.name() : field.json_name()));
    if (value == object.end()) continue;
    if (*value == "" && field.type() != google::protobuf::FieldDescriptor::TYPE_STRING)
      object.erase(value);
    else if (field.is_repeated() && value->is_string())
      *value = nlohmann::json::array({*value});
    else if (field.message_type() != nullptr && !field.is_repeated())
      fit_form(*value, *field.message_type());
  }
}

}  // namespace

WebhookBody::WebhookBody(const http::Request& request)
    : request_(request),
      is_form_(has_form(request)),
      document_(is_form_ ? parse_form(request.body) : contract::parse_external_json(request.body)) {}

std::string WebhookBody::text_at(const std::string& place) const {
  const auto* value = contract::find_member(document_, place);
  return value != nullptr && value->is_boolean() ? value->dump()
                                                 : contract::value_at(place, document_, request_.headers);
}

std::optional<std::size_t> WebhookBody::size_at(const std::string& path) const {
  const auto* value = contract::find_member(document_, path);
  if (value != nullptr && !value->is_array()) return std::nullopt;
  return value == nullptr ? 0 : value->size();
}

void WebhookBody::read(const std::string& path, google::protobuf::Message& command) const {
  const auto* data = is_form_ ? contract::find_member(document_, path) : nullptr;
  if (data == nullptr) return contract::read_external_json(document_, path, command);
  auto object = *data;
  fit_form(object, *command.GetDescriptor());
  try {
    contract::read_external_json(object, "", command);
  } catch (const nlohmann::json::type_error&) {
    throw JsonError("a value in the form is not UTF-8; set the provider to that encoding");
  }
}

}  // namespace quadrille::runtime
