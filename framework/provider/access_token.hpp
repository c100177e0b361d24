#pragma once

#include "core/clock.hpp"
#include "provider/request.hpp"
#include "quadrille/error.hpp"

#include <atomic>
#include <functional>
#include <mutex>
#include <optional>
#include <string>

namespace quadrille::provider {

/// The token of an OAuth 2 client (RFC 6749, section 4.4). One thread fetches it while the others wait. Thread-safe.
class AccessToken {
 public:
  /// Sends a request to the token endpoint.
  using Send = std::function<Exchange(Request request)>;

  AccessToken(std::string provider, ProviderOAuth grant, const Clock& clock = system_clock())
      : provider_(std::move(provider)), grant_(std::move(grant)), clock_(clock) {}

  /// `credentials` are `client_id:client_secret`. Fetches a token unless it has a valid one other than `rejected`.
  /// A token is renewed shortly before it expires, and is kept if that fails. Throws RetryAfter or Error(retry) if no
  /// valid token is left. A rejected token is replaced after ever longer pauses, during which it is returned again.
  [[nodiscard]] std::string get(const std::string& credentials, const std::string& rejected, const Send& send);
  /// A new token has cured a rejection, so the next rejected one is replaced at once.
  void note_cure();

 private:
  using Instant = std::chrono::steady_clock::time_point;
  /// What is known about one pair of credentials.
  struct Login {
    std::string credentials{};
    bool is_encoded = false;  ///< the server wants them form-encoded in a Basic login
    std::string token{};
    Instant renew_at{};
    Instant expires_at{};
    Instant retry_at{};    ///< the end of the token endpoint's Retry-After
    Instant replace_at{};  ///< the end of the pause
    std::chrono::seconds pause{};
  };

  void fetch(const Send& send);
  void postpone_renewal();
  [[nodiscard]] Request request_for(const std::string& credentials) const;
  /// Returns why the response has no token, if so.
  [[nodiscard]] std::string take_token(const Exchange& exchange, const std::string& credentials);

  const std::string provider_;
  const ProviderOAuth grant_;
  const Clock& clock_;
  std::mutex mutex_;
  std::atomic<std::uint64_t> fetches_ = 0;
  std::string failure_;  ///< of the last fetch
  Login login_;
};

}  // namespace quadrille::provider
