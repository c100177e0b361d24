#pragma once

#include <string>
#include <vector>

namespace quadrille::jetstream {

/// One entry of the setting nats_url. It is parsed here because nats.c ignores the scheme, and only its newer versions
/// decode percent escapes.
struct ServerUrl {
  bool tls = false;
  std::string user;      ///< decoded; a token if there is no password
  std::string password;  ///< decoded
  std::string address;   ///< host:port

  bool operator==(const ServerUrl&) const = default;
};

/// Parses a comma-separated list of at least one URL. Throws Error(stop) without quoting the text, which may contain a
/// password.
[[nodiscard]] std::vector<ServerUrl> parse_server_urls(const std::string& list);

}  // namespace quadrille::jetstream
