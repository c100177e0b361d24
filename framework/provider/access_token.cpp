#include "provider/access_token.hpp"

#include "core/base64.hpp"
#include "core/json_member.hpp"
#include "provider/masking.hpp"
#include "provider/outcome.hpp"

#include <algorithm>
#include <charconv>

namespace quadrille::provider {
namespace {

/// Some servers send the number as a string, and some omit it.
std::chrono::seconds lifetime_in(const nlohmann::json& answer) {
  std::int32_t seconds = 3600;
  const auto* member = find_member(answer, "expires_in");
  const auto text = member == nullptr ? "" : scalar_text(*member);
  std::from_chars(text.data(), text.data() + text.size(), seconds);
  return std::chrono::seconds(std::max(seconds, 0));
}

}  // namespace

std::string AccessToken::get(const std::string& credentials, const std::string& rejected, const Send& send) {
  const auto fetches_before = fetches_.load();
  const std::scoped_lock lock(mutex_);
  const bool is_usable = !token_.empty() && token_ != rejected && credentials_ == credentials;
  if (is_usable && std::chrono::steady_clock::now() < renew_at_) return token_;
  // A thread that has waited for a failed fetch shares its failure, or each one would wait for its own timeout.
  if (fetches_ == fetches_before || failure_.empty()) {
    failure_ = take_token(send(request_for(credentials)), credentials);
    ++fetches_;
  }
  if (failure_.empty()) return token_;
  throw Error(Disposition::retry,
              provider_ + " has issued no access token: " + failure_ + "; check --" + provider_ + "-token-url and --" +
                  provider_ + "-token-file, which contains client_id:client_secret",
              ReasonClass::configuration);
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
    return "status " + std::to_string(exchange.status) + code_in(masked(exchange.body, std::span(&credentials, 1)));
  const auto answer = parse_body(exchange.body).value_or(nlohmann::json());
  const auto* member = find_member(answer, "access_token");
  const auto token = member != nullptr && member->is_string() ? member->get<std::string>() : "";
  if (token.empty() || !is_header("authorization", token)) return "the response has no usable access_token";
  const std::chrono::milliseconds lifetime = lifetime_in(answer);
  token_ = token;
  credentials_ = credentials;
  renew_at_ = std::chrono::steady_clock::now() + lifetime -
              std::min<std::chrono::milliseconds>(lifetime / 4, std::chrono::minutes(1));
  return {};
}

}  // namespace quadrille::provider
