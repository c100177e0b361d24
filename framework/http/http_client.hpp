#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>

namespace quadrille::http {

struct Url {
  bool tls = false;
  std::string authority;
  std::string host;
  std::string port;
  std::string path;  ///< without a trailing slash

  /// Accepts http(s)://HOST[:PORT][/PATH].
  [[nodiscard]] static std::optional<Url> parse(const std::string& text);
};

/// Sends one POST on a new connection and returns the status. Verifies an HTTPS server against the system's CA
/// certificates. Throws std::runtime_error if the request fails or exceeds `timeout`.
[[nodiscard]] unsigned post(const Url& url, const std::map<std::string, std::string>& headers, const std::string& body,
                            std::chrono::milliseconds timeout);

}  // namespace quadrille::http
