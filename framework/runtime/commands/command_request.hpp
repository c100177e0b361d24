#pragma once

#include "core/trace_context.hpp"
#include "http/http_message.hpp"
#include "quadrille/edge.hpp"
#include "runtime/commands/callers.hpp"

#include <optional>
#include <string>
#include <variant>

namespace quadrille::runtime {

/// The metadata of a valid command request.
struct CommandRequest {
  std::string idempotency_key;  ///< without quotes, prefixed with the caller if callers are identified
  std::string hash;             ///< of route and command, independent of the JSON spelling
  std::string trace_context;
  bool webhook = false;
  std::string caller_traceparent = {};
  bool key_is_generated = false;  ///< the command came with an empty key field
  std::string saga_id = {};       ///< for a rerun: the id that the saga had, instead of a new one
  /// How much longer it may wait for its key or its step limit.
  std::chrono::milliseconds patience = std::chrono::seconds(10);
  std::function<bool()> is_abandoned = {};  ///< see http::Request; may be empty
  Access access = {};
  /// A notice has no caller who could send it again. One that is `overdue` is stored, and waits no longer for a saga.
  enum class Notice : std::uint8_t { no, arriving, stored, overdue } notice = Notice::no;
  std::optional<std::string> if_match = {};  ///< the header
};

/// The ETag of an aggregate with this version.
[[nodiscard]] inline std::string entity_tag(std::uint64_t version) { return '"' + std::to_string(version) + '"'; }
/// Whether an If-Match header (RFC 9110) admits this version. An aggregate without events matches nothing.
[[nodiscard]] bool matches_version(const std::string& if_match, std::uint64_t version);

/// The hash of a notice, whose idempotency key already depends on its command.
inline constexpr const char* webhook_hash = "webhook";
/// Stands for the provider's id. A notice's idempotency key is this, followed by the hash of its command.
[[nodiscard]] std::string webhook_key(const std::string& path, const std::string& delivery_id);
/// Whether it begins with a webhook_key().
[[nodiscard]] bool is_delivery_id(std::string_view idempotency_key);

/// For a command that the program itself submits.
[[nodiscard]] CommandRequest library_request(const google::protobuf::Message& command,
                                             const std::string& idempotency_key, const TraceHeaders& caller = {});

/// The `wait` preference of a Prefer header (RFC 7240), at most 30 seconds; 0 if there is none.
[[nodiscard]] std::chrono::seconds preferred_wait(std::string_view header);

/// Validates the headers and reads the body into `command`. Returns a problem document for an invalid request.
[[nodiscard]] std::variant<CommandRequest, http::Response> parse_command_request(const Edge::CommandRoute& route,
                                                                                 const http::Request& request,
                                                                                 const Callers& callers,
                                                                                 google::protobuf::Message& command);

}  // namespace quadrille::runtime
