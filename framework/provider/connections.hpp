#pragma once

#include "provider/request.hpp"

#include <chrono>
#include <cstddef>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace quadrille::provider {

/// A provider's address, to which the path of a request is appended.
struct BaseUrl {
  /// Empty unless it is an http or https URL without a login, a query or a fragment.
  [[nodiscard]] static std::optional<BaseUrl> parse(const std::string& url);

  std::string text;  ///< without a final slash
  bool has_tls = false;
  bool is_loopback = false;
};

struct Target {
  BaseUrl url;
  std::chrono::milliseconds timeout{};
  std::string tls_ca;  ///< files; each may be empty
  std::string tls_certificate;
  std::string tls_key;
  std::size_t max_body_bytes = 0;
};

/// What has come of one attempt to send a request.
struct Exchange {
  bool may_have_arrived = false;
  std::string failure{};          ///< why the response is missing or incomplete
  bool is_misconfigured = false;  ///< the failure will not pass by itself
  int status = 0;                 ///< 0 without a status line
  std::string body{};
  Headers headers{};  ///< with lower-case names
  bool is_oversized = false;
};

/// A date counts from the response's own Date, so that the two clocks need not agree.
[[nodiscard]] std::optional<std::chrono::seconds> retry_after_in(const Headers& headers);

/// Sends requests with libcurl, and keeps their connections for the next ones. Thread-safe.
class Connections {
 public:
  /// Sends a request that changes something at most once. `headers` have lower-case names.
  [[nodiscard]] Exchange send(const Target& target, const Request& request, const Headers& headers);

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

}  // namespace quadrille::provider
