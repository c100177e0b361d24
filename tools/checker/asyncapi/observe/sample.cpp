#include "checker/asyncapi/observe/sample.hpp"

#include "checker/asyncapi/message_name.hpp"
#include "core/base64.hpp"
#include "core/envelope.hpp"
#include "core/percent_encoding.hpp"
#include "core/strict_json.hpp"
#include "core/utf8.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <map>

namespace quadrille::observe {
namespace {

/// By name without case, punctuation and the prefix X-. The attributes of a CloudEvent have the prefix ce.
using Attributes = std::map<std::string, std::string>;

std::string attribute_name(const std::string& header) {
  return asyncapi::comparable(header.substr(header.starts_with("X-") || header.starts_with("x-") ? 2 : 0));
}

Attributes header_attributes(const std::map<std::string, std::string>& headers) {
  Attributes attributes;
  for (const auto& [header, value] : headers) {
    const auto name = attribute_name(header);
    attributes.emplace(name, name.starts_with("ce") ? percent_decode(value).value_or(value) : value);
  }
  return attributes;
}

nlohmann::json json_or_discarded(std::string_view payload) {
  try {
    return parse_strict_json(payload);
  } catch (const JsonError&) {
    return nlohmann::json::value_t::discarded;
  }
}

std::string scalar_text(const nlohmann::json& value) {
  if (value.is_string()) return value.get<std::string>();
  const auto text = value.is_number() || value.is_boolean() ? value.dump() : "";
  return text.substr(0, text.size() - (text.ends_with(".0") ? 2 : 0));
}

void add_cloud_event(std::string_view payload, Attributes& attributes) {
  if (payload.find("\"specversion\"") == std::string_view::npos) return;
  const auto event = json_or_discarded(payload);
  if (!event.contains("specversion")) return;
  for (const auto& member : event.items())
    attributes.emplace("ce" + asyncapi::comparable(member.key()), scalar_text(member.value()));
}

std::string first_attribute(const Attributes& attributes, std::initializer_list<const char*> names,
                            std::size_t max_bytes = 200) {
  for (const auto* name : names)
    if (const auto found = attributes.find(name); found != attributes.end() && !found->second.empty())
      return to_text(found->second.substr(0, max_bytes));
  return "";
}

std::string member_text(const nlohmann::json& document, std::string path) {
  if (document.contains(path)) return scalar_text(document[path]);
  if (!path.starts_with('/')) std::ranges::replace(path.insert(0, "/"), '.', '/');
  try {
    const nlohmann::json::json_pointer pointer(path);
    return document.contains(pointer) ? scalar_text(document.at(pointer)) : "";
  } catch (const nlohmann::json::exception&) {
    return "";  // the name of a header need not be a valid path
  }
}

}  // namespace

Sample read_sample(const Message& message) {
  auto attributes = header_attributes(message.headers);
  if (!attributes.contains("cetype")) add_cloud_event(message.payload, attributes);
  return {message.subject,
          first_attribute(attributes, {"cetype", "eventtype", "messagetype", "type"}),
          first_attribute(attributes, {"cesource", "source", "producer", "service"}),
          first_attribute(attributes, {"ceid", "eventid", "messageid", "id", "natsmsgid"}),
          first_attribute(attributes, {"cecausationid", "causationid"}),
          first_attribute(attributes, {"cesubject"}, longest_header),
          first_attribute(attributes, {"cesagaid", "cecorrelationid", "correlationid"}, longest_header)};
}

nlohmann::json read_content(std::string_view payload) {
  auto document = json_or_discarded(payload);
  if (!document.contains("specversion")) return document;
  if (document.contains("data")) return std::move(document["data"]);
  auto data = json_or_discarded(from_base64(member_text(document, "data_base64")).value_or(""));
  return data.is_discarded() ? document : data;
}

std::string read_value(const std::map<std::string, std::string>& headers, std::string_view payload,
                       const std::string& name) {
  const auto attributes = header_attributes(headers);
  const auto header = attribute_name(name);
  auto value = first_attribute(attributes, {header.c_str()}, std::string::npos);
  if (value.empty()) value = member_text(read_content(payload), name);
  // Both modes of a CloudEvent answer to the same names.
  if (value.empty()) value = member_text(json_or_discarded(payload), name.substr(name.starts_with("ce-") ? 3 : 0));
  if (value.empty() && name.starts_with("data.")) value = member_text(read_content(payload), name.substr(5));
  if (value.empty()) value = first_attribute(attributes, {("ce" + header).c_str()}, std::string::npos);
  return to_text(value);
}

}  // namespace quadrille::observe
