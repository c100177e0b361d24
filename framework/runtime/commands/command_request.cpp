#include "runtime/commands/command_request.hpp"

#include "contract/json_message.hpp"
#include "contract/message_value.hpp"
#include "core/lower_case.hpp"
#include "core/sha256.hpp"
#include "core/strict_json.hpp"
#include "core/trace_context.hpp"
#include "http/body.hpp"
#include "runtime/commands/responses.hpp"
#include "runtime/commands/webhook_body.hpp"
#include "telemetry/sampler.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>

namespace quadrille::runtime {
namespace {

constexpr std::string_view delivery_prefix = "\nwebhook ";

/// The content of an RFC 8941 string, without its parameters. Empty for a list. Any other value is a key as it stands.
std::string unquote_idempotency_key(const std::string& value) {
  if (!value.starts_with('"')) return value;
  std::string key;
  for (std::size_t at = 1; at < value.size(); ++at) {
    if (value[at] == '"') {
      if (value[at + 1] == ',') return "";  // a list, or the header was sent twice
      const bool ends = at + 1 == value.size() || value[at + 1] == ';';
      return ends ? key : value;
    }
    if (value[at] == '\\') {
      ++at;
      if (value[at] != '"' && value[at] != '\\') break;
    }
    key += value[at];
  }
  return value;
}

}  // namespace

std::string webhook_key(const std::string& path, const std::string& delivery_id) {
  return std::string(delivery_prefix) + sha256(path + "\n" + delivery_id);
}

bool is_delivery_id(std::string_view idempotency_key) { return idempotency_key.starts_with(delivery_prefix); }

CommandRequest library_request(const google::protobuf::Message& command, const std::string& idempotency_key,
                               const TraceHeaders& caller) {
  if (idempotency_key.empty())
    throw Error(Disposition::park, "submit needs an idempotency key that is unique to the request");
  return {.idempotency_key = "\nlibrary " + sha256(idempotency_key),
          .hash = sha256(contract::canonical_bytes(command)),
          .trace_context = telemetry::sampler().next(join_trace_context(caller.traceparent, caller.tracestate)),
          .caller_traceparent = std::string(caller.traceparent)};
}

bool matches_version(const std::string& if_match, std::uint64_t version) {
  auto list = "," + if_match + ",";
  std::ranges::replace_if(list, [](char c) { return c == ' ' || c == '\t'; }, ',');
  return version > 0 && (if_match == "*" || list.contains("," + entity_tag(version) + ","));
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

std::variant<CommandRequest, http::Response> parse_command_request(const Edge::CommandRoute& route,
                                                                   const http::Request& request, const Callers& callers,
                                                                   google::protobuf::Message& command) {
  const auto key = unquote_idempotency_key(request.header("idempotency-key"));
  if (!is_short_ascii(key))
    return http::problem(
        400, "Idempotency-Key header missing or malformed",
        "Send a new unique value (a UUID; at most 255 printable ASCII characters) with each new request and the "
        "same one when repeating it.");
  if (auto refusal = callers.check(request)) return *refusal;
  auto error = contract::read_json_message(request.body, command);
  // Neither caller nor key contains a line break.
  const auto caller = callers.of(request, command);
  const auto scope = caller.empty() ? "" : caller + "\n";
  if (!error) error = callers.fill(caller, command);
  if (!error) error = route.complaint(command);
  if (error)
    return http::problem(400, "The body is not a valid " + std::string(command.GetDescriptor()->name()), *error);
  auto if_match = request.headers.contains("if-match") ? std::optional(request.header("if-match")) : std::nullopt;
  return CommandRequest{.idempotency_key = scope + key,
                        .hash = sha256(route.path + "\n" + contract::canonical_bytes(command)),
                        .trace_context = telemetry::sampler().next(
                            join_trace_context(request.header("traceparent"), request.header("tracestate"))),
                        .caller_traceparent = request.header("traceparent"),
                        .if_match = std::move(if_match)};
}

}  // namespace quadrille::runtime
