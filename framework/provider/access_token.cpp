#include "provider/access_token.hpp"

#include "core/base64.hpp"
#include "core/json_member.hpp"
#include "core/percent_encoding.hpp"
#include "provider/masking.hpp"
#include "provider/outcome.hpp"

#include <algorithm>
#include <array>
#include <charconv>

namespace quadrille::provider {
namespace {

constexpr std::chrono::seconds min_token_pause{2};
constexpr std::chrono::seconds max_token_pause{900};

/// Some servers send the number as a string, and some omit it.
std::chrono::seconds lifetime_in(const nlohmann::json& answer) {
  std::int32_t seconds = 3600;
  const auto* member = find_member(answer, "expires_in");
  const auto text = member == nullptr ? "" : scalar_text(*member);
  std::from_chars(text.data(), text.data() + text.size(), seconds);
  return std::chrono::seconds(std::max(seconds, 0));
}

/// RFC 6749, section 2.3.1.
std::string form_encoded(const std::string& credentials) {
  const auto colon = credentials.find(':');
  if (colon == std::string::npos) return credentials;
  return percent_encode(credentials.substr(0, colon)) + ":" + percent_encode(credentials.substr(colon + 1));
}

}  // namespace

std::string AccessToken::get(const std::string& credentials, const std::string& rejected, const Send& send) {
  const auto fetches_before = fetches_.load();
  const std::scoped_lock lock(mutex_);
  if (login_.credentials != credentials) login_ = {.credentials = credentials};
  const auto now = clock_.steady();
  const bool is_current = !login_.token.empty() && now < login_.renew_at;
  if (is_current && (login_.token != rejected || now < login_.replace_at)) return login_.token;
  // A thread that has waited for a failed fetch shares its failure, or each one would wait for its own timeout.
  if (now >= login_.retry_at && (fetches_ == fetches_before || failure_.empty())) fetch(send);
  if (failure_.empty() && is_current) {
    login_.pause = std::clamp(login_.pause * 2, min_token_pause, max_token_pause);
    login_.replace_at = clock_.steady() + login_.pause;
  }
  if (failure_.empty()) return login_.token;
  if (login_.token != rejected && clock_.steady() < login_.expires_at) {
    postpone_renewal();
    return login_.token;
  }
  const auto text = provider_ + " has issued no access token: " + failure_;
  if (now < login_.retry_at) throw RetryAfter(login_.retry_at - now, text);
  throw Error(Disposition::retry,
              text + "; check --" + provider_ + "-token-url and --" + provider_ +
                  "-token-file, which contains client_id:client_secret",
              ReasonClass::configuration);
}

/// The next try comes after half of the time that is left, so that few requests wait for an endpoint that is away.
void AccessToken::postpone_renewal() {
  const auto now = clock_.steady();
  const auto pause = std::max<Instant::duration>((login_.expires_at - now) / 2, min_token_pause);
  login_.renew_at = std::min(now + pause, login_.expires_at);
}

void AccessToken::note_cure() {
  const std::scoped_lock lock(mutex_);
  login_.pause = {};
  login_.replace_at = {};
}

/// Some servers decode the two parts of a Basic login and others do not, so a refused login is tried in the other form.
void AccessToken::fetch(const Send& send) {
  const auto encoded = grant_.credentials_in_body ? login_.credentials : form_encoded(login_.credentials);
  for (const bool encodes : {login_.is_encoded, !login_.is_encoded}) {
    const auto& credentials = encodes ? encoded : login_.credentials;
    const auto exchange = send(request_for(credentials));
    failure_ = take_token(exchange, credentials);
    const auto delay = retry_after_in(exchange.headers);
    if (failure_.empty())
      login_.is_encoded = encodes;
    else if (delay && delay->count() > 0)
      login_.retry_at = clock_.steady() + std::min<std::chrono::seconds>(*delay, std::chrono::days(1));
    // A server that cannot decode a percent sign may answer 500.
    const bool is_away = delay || !exchange.failure.empty() || exchange.status == 429 || exchange.status > 500;
    if (failure_.empty() || is_away || encoded == login_.credentials) break;
  }
  ++fetches_;
}

Request AccessToken::request_for(const std::string& credentials) const {
  nlohmann::json form = grant_.parameters;
  form["grant_type"] = "client_credentials";
  Request request;
  request.method = "POST";
  request.headers = {{"accept", "application/json"},
                     {"content-type", "application/x-www-form-urlencoded"},
                     {"user-agent", "quadrille"}};
  if (const auto colon = credentials.find(':'); grant_.credentials_in_body) {
    form["client_id"] = credentials.substr(0, colon);
    if (colon != std::string::npos) form["client_secret"] = credentials.substr(colon + 1);
  } else {
    request.headers["authorization"] = "Basic " + to_base64(credentials);
  }
  request.body = form_of(form, false);
  return request;
}

std::string AccessToken::take_token(const Exchange& exchange, const std::string& credentials) {
  if (!exchange.failure.empty()) return exchange.failure;
  if (exchange.status / 100 != 2)
    return "status " + std::to_string(exchange.status) +
           code_in(masked(exchange.body, std::array{credentials, login_.credentials}));
  const auto answer = parse_body(exchange.body).value_or(nlohmann::json());
  const auto* member = find_member(answer, "access_token");
  const auto token = member != nullptr && member->is_string() ? member->get<std::string>() : "";
  if (token.empty() || !is_header("authorization", token)) return "the response has no usable access_token";
  const std::chrono::milliseconds lifetime = lifetime_in(answer);
  login_.token = token;
  login_.expires_at = clock_.steady() + lifetime;
  login_.renew_at = login_.expires_at - std::min<std::chrono::milliseconds>(lifetime / 4, std::chrono::minutes(1));
  return {};
}

}  // namespace quadrille::provider
