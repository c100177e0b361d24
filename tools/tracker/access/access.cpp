#include "tracker/access/access.hpp"

#include "core/lower_case.hpp"
#include "http/body.hpp"
#include "quadrille/error.hpp"
#include "tracker/access/token.hpp"

namespace quadrille::tracker {
namespace {

constexpr const char* bearer = "Bearer ";

/// What a browser loads before anybody can have typed a token, and what probes ask: none of it tells anything.
bool is_public(const std::string& path) {
  return path == "/" || path.starts_with("/console/") || path == "/live" || path == "/ready";
}

/// A page of another site had it sent. Programs send neither header.
bool comes_from_elsewhere(const http::Request& request) {
  const auto site = request.header("sec-fetch-site");
  // Only the browser can set this header. Behind a reverse proxy, Host names the tracker and differs from Origin.
  if (site == "same-origin") return false;
  if (!site.empty() && site != "none") return true;
  const auto origin = request.header("origin");
  const auto host = request.header("host");
  return !origin.empty() && origin != "http://" + host && origin != "https://" + host;
}

}  // namespace

Access::Access(Tokens tokens, const std::string& address, const http::Tls& tls)
    : Access(address, tls, [fixed = std::make_shared<const Tokens>(std::move(tokens))] { return fixed; }) {}

Access::Access(const std::string& address, const http::Tls& tls, CurrentTokens tokens)
    : tokens_(std::move(tokens)), address_(address), loopback_(http::is_loopback(address)), tls_(tls.wanted()) {}

void check_distinct(const Tokens& tokens) {
  if (!tokens.acting.empty() && tokens.acting == tokens.reading)
    throw Error(Disposition::stop,
                "settings token-file and read-token-file hold the same token: readers could run operator actions; "
                "create a second token");
  for (const auto& entry : tokens.operators)
    if (!entry.token.empty() && (entry.token == tokens.acting || entry.token == tokens.reading))
      throw Error(Disposition::stop, "setting operators-file: " + entry.name + " has a shared token; create a new one");
}

void Access::check_start() const {
  check_distinct(*tokens_());
  if (loopback_ || (tls_ && has_tokens())) return;
  throw Error(Disposition::stop, "setting http: " + address_ + " can be reached from other machines; set " +
                                     (tls_ ? "" : "http-certificate and http-key") +
                                     (tls_ || has_tokens() ? "" : ", and ") + (has_tokens() ? "" : "token-file") +
                                     ", or listen on 127.0.0.1");
}

std::optional<http::Response> Access::refused(const http::Request& request) const {
  // A name that somebody has pointed at this machine would make a foreign page one of ours.
  if (loopback_ && !http::is_loopback(request.header("host")))
    return http::problem(421, "Host not allowed", "use http://" + address_);
  if (is_public(request.path)) return std::nullopt;
  if (comes_from_elsewhere(request))
    return http::problem(403, "Cross-site request refused", "only the console's own page may send this request");
  const bool reads = (loopback_ && !has_named_operators()) || identify(request).role != Role::none;
  return reads ? std::nullopt : refused_without_token(request, "Every request");
}

Identity Access::proxy_user(const http::Request& request) const {
  const auto tokens = tokens_();
  Identity user{request.header(lower_case(tokens->proxy_user_header))};
  // A comma means that the proxy appended to a header from the client.
  if (user.name.empty() || user.name.find(',') != std::string::npos) return {};
  for (const auto& entry : tokens->operators) {
    if (!entry.token.empty()) continue;
    if (entry.name == user.name) return {user.name, entry.role};
    if (entry.name == "*") user.role = entry.role;
  }
  return user;
}

Identity Access::identify(const http::Request& request) const {
  const auto tokens = tokens_();
  const auto carries = [&](const std::string& token) {
    return !token.empty() && same_secret(request.header("authorization"), bearer + token);
  };
  for (const auto& entry : tokens->operators)
    if (carries(entry.token)) return entry.role == Role::proxy ? proxy_user(request) : Identity{entry.name, entry.role};
  if (carries(tokens->acting)) return {"", Role::act};
  return {"", carries(tokens->reading) ? Role::read : Role::none};
}

std::optional<http::Response> Access::refused_without_token(const http::Request& request,
                                                            const std::string& wish) const {
  if (!has_tokens())
    return http::problem(403, wish + " requires a configured token", "the tracker was started without a token-file");
  const auto identity = identify(request);
  if (identity.role == Role::act) return std::nullopt;
  if (!identity.name.empty())
    return http::problem(403, "Permission denied",
                         identity.role == Role::read ? wish + " requires the role act in the operators file"
                                                     : "this user is not in the operators file");
  auto refusal = http::problem(401, wish + " requires a valid token", "send Authorization: Bearer TOKEN");
  refusal.headers["WWW-Authenticate"] = "Bearer";
  return refusal;
}

}  // namespace quadrille::tracker
