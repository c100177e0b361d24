#include "core/envelope.hpp"

#include "core/percent_encoding.hpp"
#include "core/time_text.hpp"
#include "core/trace_context.hpp"
#include "core/utf8.hpp"
#include "quadrille/error.hpp"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <limits>

namespace quadrille {
namespace {

/// Release 0.1.0 published literal values, in which "%41" means these three characters. Only a marker can tell the two
/// forms apart.
constexpr const char* encoding_header = "ce-encoding";
constexpr std::string_view percent_encoded = "percent";

bool is_encoded(const HeaderOf& header_of, const std::string& name, std::string_view value) {
  return value.find('%') != std::string_view::npos && name.starts_with("ce-") &&
         header_of(encoding_header) == percent_encoded;
}

void encode_attributes(Message& message) {
  const auto is_literal = [](char c) { return c > 0x20 && c < 0x7f && c != '%' && c != '"'; };
  bool encoded = false;
  for (auto& [name, value] : message.headers) {
    if (!name.starts_with("ce-") || std::ranges::all_of(value, is_literal)) continue;
    value = percent_encode(value, "\"");
    encoded = true;
  }
  if (encoded) message.headers[encoding_header] = percent_encoded;
}

HeaderOf header_lookup(const Message& message) {
  return [&message](const std::string& name) -> std::optional<std::string_view> {
    const auto header = message.headers.find(name);
    return header == message.headers.end() ? std::nullopt : std::optional<std::string_view>(header->second);
  };
}

void optional(const HeaderOf& header_of, const std::string& name, std::string& into) {
  auto value = header_of(name);
  std::string decoded;
  if (value && is_encoded(header_of, name, *value)) {
    if (has_stray_percent(*value))
      throw Error(Disposition::park, "header " + name + " has invalid percent-encoding; write a percent sign as %25",
                  ReasonClass::contract);
    decoded = percent_decode(*value);
    value = decoded;
  }
  if (value && !is_text(*value))
    throw Error(Disposition::park, "header " + name + " is not UTF-8 text", ReasonClass::contract);
  if (value && value->size() > longest_header)
    throw Error(Disposition::park,
                "header " + name + " has " + std::to_string(value->size()) + " bytes, more than " +
                    std::to_string(longest_header),
                ReasonClass::contract);
  into = value.value_or(std::string_view());
}

void required(const HeaderOf& header_of, const std::string& name, std::string& into) {
  optional(header_of, name, into);
  if (into.empty()) throw Error(Disposition::park, "header " + name + " is missing", ReasonClass::contract);
}

/// Far more than any choreography takes, and with those that follow still a number that databases hold.
constexpr std::uint64_t most_hops = 1'000'000'000;

std::uint64_t counted(const HeaderOf& header_of, const std::string& name, std::uint64_t most) {
  std::string text;
  required(header_of, name, text);
  std::uint64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc{} || end != text.data() + text.size() || value > most)
    throw Error(Disposition::park,
                "header " + name + " is not a number from 0 to " + std::to_string(most) + ": '" + text + "'",
                ReasonClass::contract);
  return value;
}

}  // namespace

Message to_message(const Event& event) {
  Message message{event.subject, {}, event.payload};
  // In the order of the names, each insertion takes one comparison.
  const auto add = [&headers = message.headers](std::string_view name, auto&& value) {
    headers.emplace_hint(headers.end(), name, std::forward<decltype(value)>(value));
  };
  add("Nats-Msg-Id", event.id);
  if (event.attempt > 1) add("ce-attempt", std::to_string(event.attempt));
  if (!event.causation_id.empty()) add("ce-causationid", event.causation_id);
  add("ce-contract", event.contract);
  add("ce-datacontenttype", "application/protobuf");
  add("ce-hops", std::to_string(event.hops));
  add("ce-id", event.id);
  add("ce-sagaid", event.saga_id);
  add("ce-source", event.source);
  add("ce-specversion", "1.0");
  add("ce-stream", event.stream.text());
  add("ce-subject", event.stream.key);
  add("ce-time", to_rfc3339(event.recorded_at));
  add("ce-type", event.type);
  add("ce-version", std::to_string(event.version));
  const auto trace = split_trace_context(event.traceparent);
  if (!trace.traceparent.empty()) add("traceparent", trace.traceparent);
  if (!trace.tracestate.empty()) add("tracestate", trace.tracestate);
  encode_attributes(message);
  return message;
}

Event to_event(const Message& message) {
  Event event;
  read_event(message.subject, message.payload, header_lookup(message), event);
  return event;
}

std::string decoded_header(const Message& message, const std::string& name) {
  const auto header_of = header_lookup(message);
  const std::string value(header_of(name).value_or(""));
  return to_text(is_encoded(header_of, name, value) ? percent_decode(value) : value);
}

void read_event(std::string_view subject, std::string_view payload, const HeaderOf& header_of, Event& event) {
  static const std::string id = "ce-id";
  static const std::string type = "ce-type";
  static const std::string source = "ce-source";
  static const std::string stream = "ce-stream";
  static const std::string version = "ce-version";
  static const std::string saga_id = "ce-sagaid";
  static const std::string causation_id = "ce-causationid";
  static const std::string hops = "ce-hops";
  static const std::string contract = "ce-contract";
  static const std::string traceparent = "traceparent";
  static const std::string tracestate = "tracestate";
  static const std::string time = "ce-time";
  static const std::string attempt = "ce-attempt";
  std::string text;
  required(header_of, id, event.id);
  required(header_of, type, event.type);
  required(header_of, source, event.source);
  event.subject = subject;
  if (!is_text(subject)) event.subject = to_text(subject);
  required(header_of, stream, text);
  event.stream = StreamName::parse(text);
  event.version = counted(header_of, version, std::numeric_limits<std::int64_t>::max());
  if (event.version == 0)
    throw Error(Disposition::park, "header ce-version is 0; versions begin at 1", ReasonClass::contract);
  required(header_of, saga_id, event.saga_id);
  optional(header_of, causation_id, event.causation_id);
  event.hops = static_cast<std::uint32_t>(counted(header_of, hops, most_hops));
  optional(header_of, contract, event.contract);
  optional(header_of, traceparent, text);
  event.traceparent = join_trace_context(text, header_of(tracestate).value_or(""));
  required(header_of, time, text);
  const auto recorded_at = from_rfc3339(text);
  if (!recorded_at)
    throw Error(Disposition::park, "header ce-time is not an RFC 3339 time with Z or an offset: '" + text + "'",
                ReasonClass::contract);
  event.recorded_at = *recorded_at;
  event.attempt = 1;
  if (const auto said = header_of(attempt))  // only told to people: nobody refuses an event for it
    std::from_chars(said->data(), said->data() + said->size(), event.attempt);
  event.attempt = std::max(event.attempt, 1U);
  event.published_at = {};
  event.payload = payload;
}

std::size_t wire_bytes(const Message& message) {
  constexpr std::size_t first_line_and_end = 14;  // "NATS/1.0\r\n" and the blank line, rounded up
  constexpr std::size_t colon_and_line_end = 4;
  std::size_t bytes = message.payload.size() + first_line_and_end;
  for (const auto& [name, value] : message.headers) bytes += name.size() + value.size() + colon_and_line_end;
  return bytes;
}

}  // namespace quadrille
