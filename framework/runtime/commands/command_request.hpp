#pragma once

#include "http/http_message.hpp"
#include "quadrille/edge.hpp"

#include <string>
#include <variant>

namespace quadrille::runtime {

/// The metadata of a valid command request.
struct CommandRequest {
  std::string idempotency_key;  ///< without quotes, prefixed with the caller if callers are identified
  std::string legacy_key;       ///< the key with its quotes, as release 0.1.0 stored it; empty for an unquoted key
  std::string hash;             ///< of route and command, independent of the JSON spelling
  std::string trace_context;
  std::string caller_traceparent = {};
};

/// Validates the headers and reads the body into `command`. Returns a problem document for an invalid request.
[[nodiscard]] std::variant<CommandRequest, http::Response> parse_command_request(const Edge::CommandRoute& route,
                                                                                 const http::Request& request,
                                                                                 const std::string& caller_header,
                                                                                 google::protobuf::Message& command);

}  // namespace quadrille::runtime
