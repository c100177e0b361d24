#include "checker/asyncapi/observe/sample.hpp"

#include "checker/asyncapi/message_name.hpp"
#include "core/percent_encoding.hpp"
#include "core/strict_json.hpp"
#include "core/utf8.hpp"

#include <nlohmann/json.hpp>

#include <map>
#include <sstream>

namespace quadrille::observe {
namespace {

/// By name without case, punctuation and the prefix X-. The attributes of a CloudEvent have the prefix ce.
using Attributes = std::map<std::string, std::string>;

void add_headers(std::string_view block, Attributes& attributes) {
  std::istringstream lines{std::string(block)};
  for (std::string line; std::getline(lines, line);) {
    const auto colon = line.find(':');
    const auto first = colon == std::string::npos ? colon : line.find_first_not_of(" \t\r", colon + 1);
    if (first == std::string::npos) continue;
    const std::size_t start = line.starts_with("X-") || line.starts_with("x-") ? 2 : 0;
    const auto name = asyncapi::comparable(line.substr(start, colon - start));
    const auto value = line.substr(first, line.find_last_not_of(" \t\r") + 1 - first);
    attributes.emplace(name, name.starts_with("ce") ? percent_decode(value).value_or(value) : value);
  }
}

void add_cloud_event(std::string_view payload, Attributes& attributes) {
  if (payload.find("\"specversion\"") == std::string_view::npos) return;
  try {
    const auto event = parse_strict_json(payload);
    if (!event.is_object() || !event.contains("specversion")) return;
    for (const auto* name : {"type", "source", "id", "causationid"})
      if (const auto value = event.find(name); value != event.end() && value->is_string())
        attributes.emplace(std::string("ce") + name, value->get<std::string>());
  } catch (const JsonError&) {
    return;  // any payload may contain the word
  }
}

std::string first_attribute(const Attributes& attributes, std::initializer_list<const char*> names) {
  constexpr std::size_t max_bytes = 200;
  for (const auto* name : names)
    if (const auto found = attributes.find(name); found != attributes.end())
      return to_text(found->second.substr(0, max_bytes));
  return "";
}

}  // namespace

Sample read_sample(std::string subject, std::string_view headers, std::string_view payload) {
  Attributes attributes;
  add_headers(headers, attributes);
  if (!attributes.contains("cetype")) add_cloud_event(payload, attributes);
  return {std::move(subject), first_attribute(attributes, {"cetype", "eventtype", "messagetype", "type"}),
          first_attribute(attributes, {"cesource", "source", "producer", "service"}),
          first_attribute(attributes, {"ceid", "eventid", "messageid", "id", "natsmsgid"}),
          first_attribute(attributes, {"cecausationid", "causationid"})};
}

}  // namespace quadrille::observe
