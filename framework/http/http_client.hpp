#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

namespace quadrille::http {

struct Url {
  bool tls = false;
  std::string authority;
  std::string host;
  std::string port;
  std::string path;   ///< begins with a slash
  std::string query;  ///< empty, or begins with the question mark

  /// Accepts http(s)://HOST[:PORT][/PATH][?QUERY][#FRAGMENT].
  [[nodiscard]] static std::optional<Url> parse(const std::string& text);
};

/// PEM files, each of which may be empty.
struct TlsFiles {
  std::string authorities;  ///< replaces the system's CA certificates
  std::string certificate;  ///< the client's, with its chain
  std::string key;
};

/// Sends requests to one URL, and keeps its connection open between requests. Used by one thread at a time.
class PostClient {
 public:
  struct Reply {
    unsigned status = 0;
    std::chrono::seconds retry_after{0};
    std::string body;  ///< empty if it exceeds the limit
  };

  /// Does not connect yet. Throws std::runtime_error if an HTTPS URL has files that cannot be loaded.
  PostClient(Url url, const TlsFiles& files, std::size_t max_body_bytes = 4U << 20U);
  ~PostClient();
  PostClient(const PostClient&) = delete;
  PostClient& operator=(const PostClient&) = delete;

  /// Throws std::runtime_error if the request fails, or `expired` becomes true first.
  [[nodiscard]] Reply post(const std::map<std::string, std::string>& headers, const std::string& body,
                           const std::function<bool()>& expired) {
    return send("POST", headers, body, expired);
  }
  [[nodiscard]] Reply send(const std::string& method, const std::map<std::string, std::string>& headers,
                           const std::string& body, const std::function<bool()>& expired);

 private:
  class Connection;
  struct Tls;

  Url url_;
  TlsFiles files_;  ///< read for each connection
  std::size_t max_body_bytes_;
  std::unique_ptr<Connection> connection_;
};

/// The bytes for `Content-Encoding: gzip`.
[[nodiscard]] std::string gzip(const std::string& bytes);

}  // namespace quadrille::http
