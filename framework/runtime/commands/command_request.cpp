#include "runtime/commands/command_request.hpp"

#include "contract/external_json.hpp"
#include "contract/json_message.hpp"
#include "core/lower_case.hpp"
#include "core/sha256.hpp"
#include "core/strict_json.hpp"
#include "core/trace_context.hpp"
#include "http/body.hpp"
#include "telemetry/sampler.hpp"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <nlohmann/json.hpp>

#include <algorithm>

namespace quadrille::runtime {
namespace {

/// Keys and caller names must fit into a database index.
bool is_short_ascii(const std::string& name) {
  constexpr std::size_t max_length = 255;
  return !name.empty() && name.size() <= max_length &&
         std::ranges::all_of(name, [](char c) { return c >= 0x20 && c < 0x7f; });
}

/// The content of an RFC 8941 string, without its parameters. Empty for a list. Any other value is a key as it stands.
std::string unquote_idempotency_key(const std::string& value) {
  if (!value.starts_with('"')) return value;
  std::string key;
  for (std::size_t at = 1; at < value.size(); ++at) {
    if (value[at] == '"') {
      if (value[at + 1] == ',') return "";  // a list, or the header was sent twice
      const bool ends = at + 1 == value.size() || value[at + 1] == ';';
      // Content that is itself quoted would collide with the legacy form of another key.
      return ends && !key.starts_with('"') ? key : value;
    }
    if (value[at] == '\\') {
      ++at;
      if (value[at] != '"' && value[at] != '\\') break;
    }
    key += value[at];
  }
  return value;
}

/// Equal messages give equal bytes, even if they contain maps.
std::string deterministic_bytes(const google::protobuf::Message& message) {
  std::string bytes;
  google::protobuf::io::StringOutputStream text(&bytes);
  google::protobuf::io::CodedOutputStream output(&text);
  output.SetSerializationDeterministic(true);
  static_cast<void>(message.SerializeToCodedStream(&output));
  output.Trim();
  return bytes;
}

/// A provider may change the body of a repeated delivery, so only its id is compared.
std::variant<CommandRequest, http::Response> parse_webhook(const std::string& path, const Webhook& webhook,
                                                           const http::Request& request,
                                                           google::protobuf::Message& command) {
  if (!webhook.verify({request.headers, request.body}))
    return http::problem(401, "Invalid signature", "The request's signature or token was not accepted.");
  try {
    const auto body = contract::parse_external_json(request.body);
    const auto id = contract::value_at(webhook.id, body, request.headers);
    if (id.empty())
      return http::problem(400, "Delivery id missing", "The request has no string or integer at " + webhook.id + ".");
    contract::read_external_json(body, webhook.data, command);
    return CommandRequest{.idempotency_key = "\nwebhook " + sha256(path + "\n" + id),
                          .hash = "webhook",
                          .trace_context = telemetry::sampler().next(""),
                          .webhook = true};
  } catch (const JsonError& error) {
    return http::problem(400, "The body is not a valid " + std::string(command.GetDescriptor()->name()), error.what());
  }
}

}  // namespace

CommandRequest library_request(const google::protobuf::Message& command, const std::string& idempotency_key) {
  if (idempotency_key.empty())
    throw Error(Disposition::park, "submit needs an idempotency key that is unique to the request");
  return {.idempotency_key = "\nlibrary " + sha256(idempotency_key),
          .hash = sha256(deterministic_bytes(command)),
          .trace_context = telemetry::sampler().next("")};
}

std::chrono::seconds preferred_wait(std::string_view header) {
  constexpr int max_seconds = 30;
  std::vector<std::string> preferences(1);  // without quotes and spaces
  bool quoted = false;
  for (std::size_t at = 0; at < header.size(); ++at) {
    const char c = header[at];
    if (c == '"')
      quoted = !quoted;
    else if (quoted && c == '\\')
      ++at;
    else if (!quoted && c == ',')
      preferences.emplace_back();
    else if (c != ' ' && c != '\t')
      preferences.back() += c;
  }
  for (const auto& preference : preferences) {
    if (!lower_case(preference).starts_with("wait=")) continue;
    int seconds = 0;
    for (const char digit : preference.substr(0, preference.find(';')).substr(5)) {
      if (digit < '0' || digit > '9') return {};
      seconds = std::min(max_seconds, seconds * 10 + (digit - '0'));
    }
    return std::chrono::seconds(seconds);
  }
  return {};
}

std::optional<http::Response> check_caller(const http::Request& request, const std::string& caller_header) {
  if (caller_header.empty() || is_short_ascii(request.header(lower_case(caller_header)))) return std::nullopt;
  return http::problem(401, "Caller not identified",
                       "The reverse proxy must name the caller in the header " + caller_header +
                           " (at most 255 printable ASCII characters).");
}

std::variant<CommandRequest, http::Response> parse_command_request(const Edge::CommandRoute& route,
                                                                   const http::Request& request,
                                                                   const std::string& caller_header,
                                                                   google::protobuf::Message& command) {
  if (route.webhook) return parse_webhook(route.path, *route.webhook, request, command);
  const auto sent_key = request.header("idempotency-key");
  const auto key = unquote_idempotency_key(sent_key);
  if (!is_short_ascii(key))
    return http::problem(
        400, "Idempotency-Key header missing or malformed",
        "Send a new unique value (a UUID; at most 255 printable ASCII characters) with each new request and the "
        "same one when repeating it.");
  if (auto refusal = check_caller(request, caller_header)) return *refusal;
  // Neither caller nor key contains a line break.
  const auto scope = caller_header.empty() ? "" : request.header(lower_case(caller_header)) + "\n";
  auto error = contract::read_json_message(request.body, command);
  if (!error) error = route.complaint(command);
  if (error)
    return http::problem(400, "The body is not a valid " + std::string(command.GetDescriptor()->name()), *error);
  return CommandRequest{.idempotency_key = scope + key,
                        .legacy_key = sent_key != key && is_short_ascii(sent_key) ? scope + sent_key : "",
                        .hash = sha256(route.path + "\n" + deterministic_bytes(command)),
                        .trace_context = telemetry::sampler().next(
                            join_trace_context(request.header("traceparent"), request.header("tracestate"))),
                        .caller_traceparent = request.header("traceparent")};
}

}  // namespace quadrille::runtime
