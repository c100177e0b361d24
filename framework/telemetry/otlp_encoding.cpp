#include "telemetry/otlp_encoding.hpp"

#include "core/utf8.hpp"

#include <google/protobuf/unknown_field_set.h>

namespace quadrille::telemetry {
namespace {

using WireMessage = google::protobuf::UnknownFieldSet;

/// Field numbers of opentelemetry.proto.trace.v1 and the messages that it uses.
namespace otlp {
constexpr int request_resource_spans = 1;
constexpr int resource = 1;
constexpr int resource_attributes = 1;
constexpr int scope_spans = 2;
constexpr int scope = 1;
constexpr int scope_name = 1;
constexpr int spans = 2;
constexpr int trace_id = 1;
constexpr int span_id = 2;
constexpr int parent_span_id = 4;
constexpr int name = 5;
constexpr int kind = 6;
constexpr int start_time = 7;
constexpr int end_time = 8;
constexpr int attributes = 9;
constexpr int links = 13;
constexpr int status = 15;
constexpr int status_message = 2;
constexpr int status_code = 3;
constexpr int key = 1;
constexpr int value = 2;
constexpr int string_value = 1;
}  // namespace otlp

void add_nested(WireMessage& parent, int field, const std::function<void(WireMessage&)>& fill) {
  WireMessage nested;
  fill(nested);
  std::string bytes;
  static_cast<void>(nested.SerializeToString(&bytes));  // fails only above 2 GB
  parent.AddLengthDelimited(field, bytes);
}

void add_hex_id(WireMessage& message, int field, const std::string& hex) {
  std::string bytes;
  for (std::size_t i = 0; i + 1 < hex.size(); i += 2)
    bytes += static_cast<char>(std::stoi(hex.substr(i, 2), nullptr, 16));
  message.AddLengthDelimited(field, bytes);
}

void add_attributes(WireMessage& message, int field, const Attributes& attributes) {
  for (const auto& attribute : attributes)
    add_nested(message, field, [&](WireMessage& pair) {
      pair.AddLengthDelimited(otlp::key, attribute.first);
      add_nested(pair, otlp::value,
                 [&](WireMessage& value) { value.AddLengthDelimited(otlp::string_value, to_text(attribute.second)); });
    });
}

void encode_span(const Span& span, WireMessage& message) {
  const auto nanoseconds = [](auto time) {
    return static_cast<std::uint64_t>(std::chrono::nanoseconds(time.time_since_epoch()).count());
  };
  add_hex_id(message, otlp::trace_id, span.trace_id);
  add_hex_id(message, otlp::span_id, span.span_id);
  add_hex_id(message, otlp::parent_span_id, span.parent_id);
  message.AddLengthDelimited(otlp::name, span.name);
  message.AddVarint(otlp::kind, static_cast<std::uint64_t>(span.kind));
  message.AddFixed64(otlp::start_time, nanoseconds(span.began));
  message.AddFixed64(otlp::end_time, nanoseconds(span.ended));
  add_attributes(message, otlp::attributes, span.attributes);
  // The messaging conventions ask for a link to the message's creation context, even if that is the parent.
  if (span.kind == Span::Kind::consumer && !span.parent_id.empty())
    add_nested(message, otlp::links, [&](WireMessage& link) {
      add_hex_id(link, otlp::trace_id, span.trace_id);
      add_hex_id(link, otlp::span_id, span.parent_id);
    });
  if (!span.error.empty())
    add_nested(message, otlp::status, [&](WireMessage& status) {
      constexpr int code_error = 2;
      status.AddLengthDelimited(otlp::status_message, span.error);
      status.AddVarint(otlp::status_code, code_error);
    });
}

}  // namespace

std::string encode_otlp(const Attributes& resource, const std::vector<Span>& spans) {
  WireMessage request;
  add_nested(request, otlp::request_resource_spans, [&](WireMessage& all) {
    add_nested(all, otlp::resource,
               [&](WireMessage& message) { add_attributes(message, otlp::resource_attributes, resource); });
    add_nested(all, otlp::scope_spans, [&](WireMessage& scoped) {
      add_nested(scoped, otlp::scope,
                 [](WireMessage& scope) { scope.AddLengthDelimited(otlp::scope_name, std::string("quadrille")); });
      for (const auto& span : spans)
        add_nested(scoped, otlp::spans, [&](WireMessage& message) { encode_span(span, message); });
    });
  });
  std::string bytes;
  static_cast<void>(request.SerializeToString(&bytes));
  return bytes;
}

}  // namespace quadrille::telemetry
