#include "tracker/access.hpp"

#include "http/body.hpp"
#include "quadrille/error.hpp"
#include "tracker/token.hpp"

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
    : tokens_(std::move(tokens)), address_(address), loopback_(http::is_loopback(address)), tls_(tls.wanted()) {}

void Access::check_start() const {
  if (!tokens_.acting.empty() && tokens_.acting == tokens_.reading)
    throw Error(
        Disposition::stop,
        "settings token-file and read-token-file hold the same token: whoever may read could act; make another");
  if (loopback_ || (tls_ && !tokens_.acting.empty())) return;
  throw Error(Disposition::stop, "setting http: " + address_ + " can be reached from other machines; set " +
                                     (tls_ ? "" : "http-certificate and http-key") +
                                     (tls_ || !tokens_.acting.empty() ? "" : ", and ") +
                                     (tokens_.acting.empty() ? "token-file" : "") + ", or listen on 127.0.0.1");
}

std::optional<http::Response> Access::refused(const http::Request& request) const {
  // A name that somebody has pointed at this machine would make a foreign page one of ours.
  if (loopback_ && !http::is_loopback(request.header("host")))
    return http::problem(421, "Host not allowed", "ask for http://" + address_);
  if (is_public(request.path)) return std::nullopt;
  if (comes_from_elsewhere(request))
    return http::problem(403, "Cross-site request refused", "this can be asked by the console's own page only");
  const bool reads = !tokens_.reading.empty() && same_secret(request.header("authorization"), bearer + tokens_.reading);
  return loopback_ || reads ? std::nullopt : refused_without_token(request, "Every request");
}

std::optional<http::Response> Access::refused_without_token(const http::Request& request,
                                                            const std::string& wish) const {
  if (tokens_.acting.empty())
    return http::problem(403, wish + " requires a configured token", "the tracker was started without a token-file");
  if (same_secret(request.header("authorization"), bearer + tokens_.acting)) return std::nullopt;
  auto refusal = http::problem(401, wish + " requires a valid token", "send Authorization: Bearer TOKEN");
  refusal.headers["WWW-Authenticate"] = "Bearer";
  return refusal;
}

}  // namespace quadrille::tracker
