#include "runtime/http_api/list_request.hpp"

#include "contract/json_message.hpp"
#include "core/percent_encoding.hpp"
#include "core/utf8.hpp"
#include "http/body.hpp"
#include "quadrille/sql.hpp"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/util/time_util.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <limits>
#include <memory>
#include <optional>

namespace quadrille::runtime {
namespace {

using google::protobuf::FieldDescriptor;

http::Response invalid_query(const std::string& detail) {
  return http::problem(400, "Invalid query parameter", detail);
}

template <class Integer>
std::string whole_number(Integer min = std::numeric_limits<Integer>::min(),
                         Integer max = std::numeric_limits<Integer>::max()) {
  return "a whole number from " + std::to_string(min) + " to " + std::to_string(max);
}

std::string expected_value(const FieldDescriptor& field) {
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_INT32:
      return whole_number<std::int32_t>();
    case FieldDescriptor::CPPTYPE_UINT32:
      return whole_number<std::uint32_t>();
    case FieldDescriptor::CPPTYPE_INT64:
      return whole_number<std::int64_t>();
    case FieldDescriptor::CPPTYPE_UINT64:
      return whole_number<std::uint64_t>();
    case FieldDescriptor::CPPTYPE_DOUBLE:
    case FieldDescriptor::CPPTYPE_FLOAT:
      return "a number, such as 12.5";
    case FieldDescriptor::CPPTYPE_BOOL:
      return "true or false";
    case FieldDescriptor::CPPTYPE_STRING:
      return "percent-encoded UTF-8 text without a NUL character";
    case FieldDescriptor::CPPTYPE_MESSAGE:
      return "an RFC 3339 time, such as 2030-01-31T12:00:00Z; write a plus sign as %2B";
    case FieldDescriptor::CPPTYPE_ENUM:
      break;
  }
  std::string names;
  for (int i = 0; i < field.enum_type()->value_count(); ++i)
    names += (i == 0 ? "one of " : ", ") + std::string(field.enum_type()->value(i)->name());
  return names;
}

/// Sets the field if the text is a value of it. PostgreSQL reads every such text as the same value.
bool read_parameter(const FieldDescriptor& field, const std::string& text, google::protobuf::Message& query) {
  if (!is_text(text)) return false;
  nlohmann::json value = text;
  if (field.cpp_type() == FieldDescriptor::CPPTYPE_BOOL) {
    if (text != "true" && text != "false") return false;
    value = text == "true";
  }
  if (field.enum_type() != nullptr && field.enum_type()->FindValueByName(text) == nullptr) return false;
  const std::unique_ptr<google::protobuf::Message> one(query.New());
  if (contract::read_json_message(nlohmann::json{{std::string(field.name()), value}}.dump(), *one)) return false;
  query.MergeFrom(*one);
  return true;
}

/// PostgreSQL ignores the offset of a time that it reads as `timestamp` or `date`, so a time is bound in UTC.
std::string bound_value(const FieldDescriptor& field, const std::string& text, const google::protobuf::Message& query) {
  if (field.message_type() == nullptr) return text;
  google::protobuf::Timestamp time;
  time.CopyFrom(query.GetReflection()->GetMessage(query, &field));
  return google::protobuf::util::TimeUtil::ToString(time);
}

std::optional<http::Response> check_parameter_names(const http::Request& request, std::vector<std::string> known) {
  constexpr std::size_t max_shown = 64;
  known.insert(known.end(), {"limit", "offset"});
  for (const auto& [name, value] : request.query) {
    if (!std::ranges::contains(known, name)) {
      auto detail = "The parameter `" + to_text(name.substr(0, max_shown)) + "` is unknown. This list takes";
      for (const auto& other : known) detail.append(" `").append(other).append(other == known.back() ? "`." : "`,");
      return invalid_query(detail);
    }
    if (request.query.count(name) > 1) return invalid_query("The parameter `" + name + "` is repeated. Give it once.");
  }
  return std::nullopt;
}

std::optional<http::Response> read_page_parameter(const http::Request& request, const std::string& name,
                                                  std::uint32_t min, std::uint32_t max, std::uint32_t& value) {
  if (!request.query.contains(name)) return std::nullopt;
  if (SqlType<std::uint32_t>::read(request.asked(name), value) && value >= min && value <= max) return std::nullopt;
  return invalid_parameter(name, whole_number(min, max));
}

}  // namespace

bool is_optional_parameter(const FieldDescriptor& field) {
  // Every message field has presence, but only an `optional` one is in a oneof of its own.
  return field.message_type() != nullptr ? field.containing_oneof() != nullptr : field.has_presence();
}

void check_query_message(const std::string& path, const google::protobuf::Descriptor& query) {
  for (int i = 0; i < query.field_count(); ++i) {
    const auto& field = *query.field(i);
    const auto start = "list " + path + ": the field " + std::string(field.full_name());
    if (field.name() == "limit" || field.name() == "offset")
      throw Error(Disposition::stop, start + " has the name of a parameter that selects the page; rename or remove it");
    if (field.is_repeated() || field.type() == FieldDescriptor::TYPE_BYTES ||
        (field.message_type() != nullptr && field.message_type()->full_name() != "google.protobuf.Timestamp"))
      throw Error(Disposition::stop,
                  start + " cannot be a query parameter; use a single string, number, bool, enum or Timestamp");
  }
}

http::Response invalid_parameter(const std::string& name, const std::string& expected) {
  return invalid_query("The parameter `" + name + "` must be " + expected + ".");
}

std::variant<ListRequest, http::Response> parse_list_request(const http::Request& request, const Callers& callers,
                                                             google::protobuf::Message* query) {
  std::vector<std::string> names;
  for (int i = 0; query != nullptr && i < query->GetDescriptor()->field_count(); ++i)
    names.emplace_back(query->GetDescriptor()->field(i)->name());
  const auto caller_field = query != nullptr ? callers.field_of(*query->GetDescriptor()) : "";
  const auto caller = callers.of(request, request.asked(caller_field));
  auto parameters = names;
  if (request.asked(caller_field) != caller) std::erase(parameters, caller_field);  // callers may name only themselves
  ListRequest parsed;
  auto problem = check_parameter_names(request, parameters);
  if (!problem) problem = read_page_parameter(request, "limit", 1, ListRequest::max_limit, parsed.limit);
  if (!problem) problem = read_page_parameter(request, "offset", 0, ListRequest::max_offset, parsed.offset);
  if (problem) return *problem;
  if (query == nullptr) return parsed;
  for (const auto& name : names) {
    const auto& field = *query->GetDescriptor()->FindFieldByName(name);
    const bool is_given = name == caller_field || request.query.contains(name);
    if (!is_given && !is_optional_parameter(field))
      return invalid_query("The parameter `" + name + "` is missing. Add it to the address.");
    const auto text = name == caller_field ? caller : request.asked(name);
    if (is_given && !read_parameter(field, text, *query)) return invalid_parameter(name, expected_value(field));
    parsed.values.push_back(is_given ? bound_value(field, text, *query) : std::string(sql_null));
  }
  return parsed;
}

std::string address_at_offset(const http::Request& request, std::uint64_t offset) {
  auto address = percent_encode(request.path, reserved_in_path) + "?";
  for (const auto& [name, value] : request.query)
    if (name != "offset") address.append(name).append("=").append(percent_encode(value)).append("&");
  return address + "offset=" + std::to_string(offset);
}

}  // namespace quadrille::runtime
