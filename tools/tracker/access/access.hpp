#pragma once

#include "http/http_server.hpp"
#include "tracker/access/operators.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace quadrille::tracker {

/// What requests carry. Empty: there is none.
struct Tokens {
  std::string acting;   ///< for acts, personal data and everything else
  std::string reading;  ///< from other machines, for what is free on this one: Prometheus need not be able to act
  std::vector<OperatorEntry> operators = {};  ///< if there are any, reading needs a token on loopback too
  std::string proxy_user_header = "X-Forwarded-User";
};

/// Throws Error(stop) if one token has two roles.
void check_distinct(const Tokens& tokens);

/// Returns the tokens that are valid now.
using CurrentTokens = std::function<std::shared_ptr<const Tokens>()>;

struct Identity {
  std::string name;  ///< empty for a shared token
  Role role = Role::none;
};

/// Who may ask what. Reading is free on the loopback interface, to pages of our own and to programs; anywhere else
/// every request carries the token. Acts and personal data need the token always. It travels in the header
/// Authorization, which no browser adds by itself: a foreign page can read nothing and do nothing.
///
/// Nobody is locked out for wrong tokens. Behind a proxy all have one address, and one who guesses would lock out those
/// who are right; what makes guessing hopeless is the token's length: read_token(). Thread-safe.
class Access {
 public:
  /// `address`: what is listened on.
  Access(Tokens tokens, const std::string& address, const http::Tls& tls);
  Access(const std::string& address, const http::Tls& tls, CurrentTokens tokens);

  /// Throws Error(stop) where others than this machine could listen in or ask without a token.
  void check_start() const;
  /// What is answered instead, to any request.
  [[nodiscard]] std::optional<http::Response> refused(const http::Request& request) const;
  /// What is answered instead of an act or of personal data; `wish` begins the sentence: "An act".
  [[nodiscard]] std::optional<http::Response> refused_without_token(const http::Request& request,
                                                                    const std::string& wish) const;

  [[nodiscard]] Identity identify(const http::Request& request) const;
  [[nodiscard]] bool has_named_operators() const { return !tokens_()->operators.empty(); }

 private:
  [[nodiscard]] Identity proxy_user(const http::Request& request) const;
  [[nodiscard]] bool has_tokens() const { return !tokens_()->acting.empty() || has_named_operators(); }

  const CurrentTokens tokens_;
  const std::string address_;
  const bool loopback_;
  const bool tls_;
};

}  // namespace quadrille::tracker
