#pragma once

#include "provider/access_token.hpp"
#include "provider/outcome.hpp"
#include "quadrille/setting.hpp"

namespace quadrille::provider {

/// The settings of a provider, and the requests that go to it with a login. Thread-safe.
class Endpoint {
 public:
  /// The settings count as members of the participant that contains `owner`. The options outlive this object.
  Endpoint(const void* owner, std::string name, const ProviderOptions& options);

  void connect_to(const std::string& url, const std::string& token);
  /// A test has named a server.
  [[nodiscard]] bool is_connected() const { return is_connected_; }
  [[nodiscard]] bool is_configured() const { return is_connected_ || detail::SettingAccess::is_configured(url_); }

  /// After a 401, sends the request once more if there is a newer token. Adds what it has sent to `secrets`. Throws
  /// Error if the request was not sent. The key of a read is empty.
  [[nodiscard]] Exchange send(Request request, const std::string& key, std::vector<std::string>& secrets);

 private:
  /// Returns what is wrong with the address, or with sending the credentials to it.
  [[nodiscard]] std::string problem_with(const std::string& address, const std::string& secret) const;
  /// Throws Error(park), whose text begins with `what`, if the address cannot be used.
  [[nodiscard]] http::ClientRequest target_of(const std::string& address, const std::string& what) const;
  /// Sends a request that changes something at most once.
  [[nodiscard]] Exchange send_to(http::ClientRequest target, const Request& request, Headers headers);
  [[nodiscard]] Headers headers_of(const Request& request, const std::string& key, const std::string& token) const;
  [[nodiscard]] std::string current_token(const std::string& rejected, std::vector<std::string>& secrets);

  const std::string name_;
  const ProviderOptions& options_;
  Setting<std::string> url_;
  Secret token_;
  Setting<std::chrono::milliseconds> timeout_;
  Setting<std::size_t> response_limit_;
  Setting<std::string> tls_ca_;
  Setting<std::string> tls_certificate_;
  Setting<std::string> tls_key_;
  Setting<bool> allows_http_;
  struct OAuth {
    OAuth(const Endpoint& endpoint, const ProviderOAuth& grant);
    Setting<std::string> url;
    AccessToken token;
  };
  std::unique_ptr<OAuth> oauth_;  ///< may be null
  bool is_connected_ = false;
  http::HttpClient client_;
};

}  // namespace quadrille::provider
