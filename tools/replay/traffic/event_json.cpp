#include "replay/traffic/event_json.hpp"

#include "core/base64.hpp"
#include "core/lower_case.hpp"
#include "core/strict_json.hpp"
#include "core/time_text.hpp"
#include "core/trace_context.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <charconv>
#include <limits>

namespace quadrille::traffic {
namespace {

/// Typed access to the members of an event. A null member counts as missing.
class EventFields {
 public:
  explicit EventFields(std::string_view line) : object_(parse_strict_json(line)) {
    if (!object_.is_object())
      throw JsonError(std::string("expected a JSON object, found a JSON ") + object_.type_name());
    // Unknown members are ignored, so "Cause" would be lost without this step.
    for (const auto& member : object_.items()) {
      auto name = lower_case(member.key());
      std::erase(name, ' ');
      if (name != member.key() && !object_.contains(name)) misspelt_[name] = member.key();
    }
  }

  [[nodiscard]] bool has(const std::string& name) const {
    if (const auto other = misspelt_.find(name); other != misspelt_.end())
      throw JsonError("field \"" + other->second + "\" must be spelt \"" + name + "\"");
    const auto found = object_.find(name);
    return found != object_.end() && !found->is_null();
  }

  [[nodiscard]] std::string text(const std::string& name) const {
    const auto& value = required(name);
    if (value.is_number_integer()) return value.dump();
    if (!value.is_string()) throw JsonError(name + " must be a string, not a JSON " + value.type_name());
    return value.get<std::string>();
  }
  [[nodiscard]] std::string optional_text(const std::string& name) const { return has(name) ? text(name) : ""; }

  /// Accepts 3, 3.0 and "3".
  template <class Number>
  [[nodiscard]] Number count(const std::string& name) const {
    const auto& value = required(name);
    auto digits = value.is_string() ? value.get<std::string>() : value.dump();
    if (value.is_number_float() && digits.ends_with(".0")) digits.resize(digits.size() - 2);
    Number number = 0;
    const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), number);
    if (error != std::errc{} || end != digits.data() + digits.size())
      throw JsonError(name + " is not a whole number from 0 to " + std::to_string(std::numeric_limits<Number>::max()) +
                      ": " + excerpt(value));
    return number;
  }

  [[nodiscard]] TimePoint time(const std::string& name) const {
    const auto& value = required(name);
    const auto time = value.is_string() ? from_rfc3339(value.get_ref<const std::string&>()) : std::nullopt;
    if (!time)
      throw JsonError(name + " " + excerpt(value) +
                      " is not an RFC 3339 time with Z or an offset, such as 2026-12-01T11:48:11+01:00");
    return *time;
  }

  /// Accepts the standard and the URL-safe alphabet, with or without padding and line breaks.
  [[nodiscard]] std::string bytes(const std::string& name) const {
    auto encoded = optional_text(name);
    std::erase_if(encoded, [](char c) { return c == '\r' || c == '\n'; });
    std::ranges::replace(encoded, '-', '+');
    std::ranges::replace(encoded, '_', '/');
    encoded.erase(encoded.find_last_not_of('=') + 1);
    const bool well_formed = encoded.size() % 4 != 1 && encoded.find_first_of("= \t") == std::string::npos;
    encoded.append((4 - encoded.size() % 4) % 4, '=');
    auto decoded = well_formed ? from_base64(encoded) : std::nullopt;
    if (!decoded) throw JsonError(name + " is not base64; encode the Protobuf bytes of the event, or omit the field");
    return std::move(*decoded);
  }

 private:
  static std::string excerpt(const nlohmann::json& value) { return value.dump(-1, ' ', true).substr(0, 60); }

  [[nodiscard]] const nlohmann::json& required(const std::string& name) const {
    if (!has(name))
      throw JsonError(name + " is missing; an event needs id, type, source, stream, version, saga and time");
    return object_[name];
  }

  const nlohmann::json object_;
  std::map<std::string, std::string> misspelt_;
};

}  // namespace

Event event_from_json(std::string_view line) {
  if (line.starts_with('['))
    throw JsonError("found a JSON array; write one object on each line, for example with jq -c '.[]'");
  if (line == "{") throw JsonError("the object spans several lines; write each on one line, for example with jq -c .");
  const EventFields fields(line);
  Event event;
  event.id = fields.text("id");
  event.type = fields.text("type");
  event.source = fields.text("source");
  event.subject = fields.optional_text("subject");
  event.stream = StreamName::parse(fields.text("stream"));
  event.version = fields.count<std::uint64_t>("version");
  event.saga_id = fields.text("saga");
  event.causation_id = fields.optional_text("cause");
  if (fields.has("hops")) event.hops = fields.count<std::uint32_t>("hops");
  event.contract = fields.optional_text("contract");
  event.traceparent = join_trace_context(fields.optional_text("traceparent"), fields.optional_text("tracestate"));
  event.recorded_at = fields.time("time");
  if (fields.has("attempt")) event.attempt = std::max(fields.count<std::uint32_t>("attempt"), 1U);
  if (fields.has("published")) event.published_at = fields.time("published");
  event.payload = fields.bytes("payload");
  return event;
}

}  // namespace quadrille::traffic
