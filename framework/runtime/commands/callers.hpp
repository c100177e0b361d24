#pragma once

#include "http/http_message.hpp"
#include "quadrille/edge.hpp"
#include "runtime/commands/access.hpp"

#include <optional>
#include <string>

namespace quadrille::runtime {

/// Idempotency keys and caller names must fit into a database index.
[[nodiscard]] bool is_short_ascii(const std::string& name);

/// The value of the setting `http-caller` which states that anybody who can reach the service may use every route.
inline constexpr const char* no_caller = "none";

/// The identity of a request's caller, and what the routes make of it. Thread-safe.
class Callers {
 public:
  /// The arguments are the settings `http-caller` and `http-dev-caller`, and may be empty. The edge outlives this
  /// object.
  Callers(const Edge& edge, const std::string& header, const std::string& dev_caller = {});

  /// Throws Error(stop) if the routes need an identity and no header is set, or if a caller field is wrong.
  void check_declarations() const;
  /// Throws Error(stop) if callers are identified and a route does not say who may use it.
  void require_closed_routes(const Part& part) const;
  /// The 401 for a request that has to name its caller and does not.
  [[nodiscard]] std::optional<http::Response> check(const http::Request& request) const;
  /// Empty if callers are not identified. `claimed` is what the request has in its caller field, and counts only during
  /// development.
  [[nodiscard]] std::string of(const http::Request& request, const std::string& claimed = {}) const;
  /// The same for the request's command.
  [[nodiscard]] std::string of(const http::Request& request, const google::protobuf::Message& command) const;

  /// The name that Edge::caller_field() has for this message; empty if it has none.
  [[nodiscard]] std::string field_of(const google::protobuf::Descriptor& type) const;
  /// Sets that field of a command. Returns an error if the body has given it another value.
  [[nodiscard]] std::optional<std::string> fill(const std::string& caller, google::protobuf::Message& command) const;
  /// The general rule.
  [[nodiscard]] Access access_of(std::string caller) const;
  [[nodiscard]] Access access_of(std::string caller, const Edge::CommandRoute& route, const Part& part) const;

 private:
  const Edge& edge_;
  const std::string dev_caller_;  ///< empty unless it takes the place of a proxy
  const std::string header_;
};

}  // namespace quadrille::runtime
