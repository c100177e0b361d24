#pragma once

#include "core/url.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quadrille::http {

using Headers = std::map<std::string, std::string>;  ///< with lower-case names

/// PEM files, each of which may be empty. They are read for each connection.
struct TlsFiles {
  std::string authorities{};  ///< replaces the system's CA certificates
  std::string certificate{};  ///< the client's, with its chain
  std::string key{};
};

/// Decides which environment variables apply.
enum class Peer : std::uint8_t {
  own_service,  ///< reached without a proxy, and verified with SSL_CERT_FILE and SSL_CERT_DIR, as NATS is
  provider,     ///< reached through https_proxy
};

struct ClientRequest {
  std::string method = "POST";
  Url url;
  Headers headers{};
  std::string_view body{};
  Peer peer = Peer::own_service;
  TlsFiles tls{};
  std::chrono::milliseconds timeout{};
  std::function<bool()> is_cancelled{};  ///< asked about once a second
  std::size_t max_body_bytes = 4U << 20U;
  bool may_resend = false;  ///< if a reused connection ends without a response
};

/// What has come of one attempt to send a request.
struct Exchange {
  bool may_have_arrived = false;
  std::string failure{};          ///< why the response is missing or incomplete
  bool is_misconfigured = false;  ///< the failure will not pass by itself
  int status = 0;                 ///< 0 without a status line
  std::string body{};
  Headers headers{};
  bool is_oversized = false;
};

/// A date counts from the response's own Date, so that the two clocks need not agree.
[[nodiscard]] std::optional<std::chrono::seconds> retry_after_in(const Headers& headers);

/// Sends requests with libcurl, and keeps their connections for the next ones. It follows no redirect. Thread-safe.
class HttpClient {
 public:
  [[nodiscard]] Exchange send(const ClientRequest& request);
  /// Throws std::runtime_error in place of a failure. A body above the limit is no failure here, but empty.
  [[nodiscard]] Exchange send_or_throw(const ClientRequest& request);

 private:
  struct Cleanup {
    void operator()(void* handle) const;
  };
  /// It owns its connection. libcurl does not support a cache of connections that threads use at the same time.
  using Handle = std::unique_ptr<void, Cleanup>;
  [[nodiscard]] Handle take_handle();

  std::mutex mutex_;
  std::vector<Handle> idle_;
};

}  // namespace quadrille::http
