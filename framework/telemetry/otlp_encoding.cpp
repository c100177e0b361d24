#include "telemetry/otlp_encoding.hpp"

#include "core/hex.hpp"
#include "core/utf8.hpp"

#include <google/protobuf/unknown_field_set.h>

#include <algorithm>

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
constexpr int trace_state = 3;
constexpr int parent_span_id = 4;
constexpr int name = 5;
constexpr int kind = 6;
constexpr int start_time = 7;
constexpr int end_time = 8;
constexpr int attributes = 9;
constexpr int dropped_attributes = 10;
constexpr int links = 13;
constexpr int dropped_links = 14;
constexpr int status = 15;
constexpr int status_message = 2;
constexpr int status_code = 3;
constexpr int key = 1;
constexpr int value = 2;
constexpr int string_value = 1;
constexpr int partial_success = 1;
constexpr int rejected_spans = 1;
constexpr int error_message = 2;  // also of google.rpc.Status
}  // namespace otlp

void add_nested(WireMessage& parent, int field, const std::function<void(WireMessage&)>& fill) {
  WireMessage nested;
  fill(nested);
  std::string bytes;
  static_cast<void>(nested.SerializeToString(&bytes));  // fails only above 2 GB
  parent.AddLengthDelimited(field, bytes);
}

void add_hex_id(WireMessage& message, int field, const std::string& hex) {
  message.AddLengthDelimited(field, hex_decode(hex).value_or(""));
}

/// Valid UTF-8 of at most `length` characters.
std::string first_characters(std::string_view bytes, std::size_t length) {
  auto text = to_text(bytes);
  for (std::size_t i = 0; i < text.size(); ++i)
    if ((static_cast<unsigned char>(text[i]) & 0xC0U) != 0x80U && length-- == 0) text.resize(i);
  return text;
}

void add_attributes(WireMessage& message, int field, std::span<const Attributes::value_type> attributes,
                    std::size_t value_length) {
  for (const auto& attribute : attributes)
    add_nested(message, field, [&](WireMessage& pair) {
      pair.AddLengthDelimited(otlp::key, to_text(attribute.first));
      add_nested(pair, otlp::value, [&](WireMessage& value) {
        value.AddLengthDelimited(otlp::string_value, first_characters(attribute.second, value_length));
      });
    });
}

void encode_span(const Span& span, const SpanLimits& limits, WireMessage& message) {
  const auto nanoseconds = [](auto time) {
    return static_cast<std::uint64_t>(std::chrono::nanoseconds(time.time_since_epoch()).count());
  };
  add_hex_id(message, otlp::trace_id, span.trace_id);
  add_hex_id(message, otlp::span_id, span.span_id);
  if (!span.trace_state.empty()) message.AddLengthDelimited(otlp::trace_state, to_text(span.trace_state));
  add_hex_id(message, otlp::parent_span_id, span.parent_id);
  message.AddLengthDelimited(otlp::name, to_text(span.name));
  message.AddVarint(otlp::kind, static_cast<std::uint64_t>(span.kind));
  message.AddFixed64(otlp::start_time, nanoseconds(span.began));
  message.AddFixed64(otlp::end_time, nanoseconds(span.ended));
  const auto kept = std::min(span.attributes.size(), limits.attributes);
  add_attributes(message, otlp::attributes, std::span(span.attributes).first(kept), limits.value_length);
  if (kept < span.attributes.size()) message.AddVarint(otlp::dropped_attributes, span.attributes.size() - kept);
  // The messaging conventions ask for a link to the message's creation context, even if that is the parent.
  const bool has_link = span.kind == Span::Kind::consumer && !span.parent_id.empty();
  if (has_link && limits.links == 0)
    message.AddVarint(otlp::dropped_links, 1);
  else if (has_link)
    add_nested(message, otlp::links, [&](WireMessage& link) {
      add_hex_id(link, otlp::trace_id, span.trace_id);
      add_hex_id(link, otlp::span_id, span.parent_id);
    });
  if (!span.error.empty())
    add_nested(message, otlp::status, [&](WireMessage& status) {
      constexpr int code_error = 2;
      status.AddLengthDelimited(otlp::status_message, to_text(span.error));
      status.AddVarint(otlp::status_code, code_error);
    });
}

struct WireField {
  std::uint64_t number = 0;
  std::string bytes;
};

WireField read_field(const std::string& encoded, int number) {
  WireField found;
  WireMessage message;
  if (!message.ParseFromString(encoded)) return found;
  for (int i = 0; i < message.field_count(); ++i) {
    const auto& field = message.field(i);
    if (field.number() != number) continue;
    if (field.type() == google::protobuf::UnknownField::TYPE_VARINT) found.number = field.varint();
    if (field.type() == google::protobuf::UnknownField::TYPE_LENGTH_DELIMITED) found.bytes = field.length_delimited();
  }
  return found;
}

}  // namespace

std::string decode_status_message(const std::string& status) {
  constexpr std::size_t longest = 300;
  return first_characters(read_field(status, otlp::error_message).bytes, longest);
}

PartialSuccess decode_partial_success(const std::string& response) {
  const auto partial = read_field(response, otlp::partial_success).bytes;
  return {read_field(partial, otlp::rejected_spans).number, decode_status_message(partial)};
}

std::string encode_otlp(const Attributes& resource, std::span<const Span> spans, const SpanLimits& limits) {
  WireMessage request;
  add_nested(request, otlp::request_resource_spans, [&](WireMessage& all) {
    add_nested(all, otlp::resource, [&](WireMessage& message) {
      add_attributes(message, otlp::resource_attributes, resource, std::string::npos);
    });
    add_nested(all, otlp::scope_spans, [&](WireMessage& scoped) {
      add_nested(scoped, otlp::scope,
                 [](WireMessage& scope) { scope.AddLengthDelimited(otlp::scope_name, std::string("quadrille")); });
      for (const auto& span : spans)
        add_nested(scoped, otlp::spans, [&](WireMessage& message) { encode_span(span, limits, message); });
    });
  });
  std::string bytes;
  static_cast<void>(request.SerializeToString(&bytes));
  return bytes;
}

}  // namespace quadrille::telemetry
