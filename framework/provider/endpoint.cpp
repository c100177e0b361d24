#include "provider/endpoint.hpp"

#include "core/base64.hpp"
#include "core/lower_case.hpp"

#include <algorithm>
#include <fstream>

namespace quadrille::provider {
namespace {

std::string check_readable(const std::string& file) {
  return file.empty() || std::ifstream(file) ? "" : "cannot read " + file + "; check the path and its permissions";
}

std::string check_timeout(std::chrono::milliseconds limit) {
  return limit.count() > 0 && limit <= std::chrono::hours(1) ? "" : "use a time from 1ms to 1h";
}

std::string check_response_limit(std::size_t bytes) {
  return bytes > 0 && bytes <= (64U << 20U) ? "" : "use a number of bytes from 1 to 67108864";
}

std::optional<std::string> unless_empty(const std::string& text) {
  return text.empty() ? std::nullopt : std::optional(text);
}

/// The address without a final slash, so that the path of a request can be appended.
std::optional<Url> base_url(const std::string& address) {
  auto url = address.find_first_of("?#") == std::string::npos ? Url::parse_http(address) : std::nullopt;
  if (url) url->path.erase(url->path.find_last_not_of('/') + 1);
  return url;
}

}  // namespace

Endpoint::OAuth::OAuth(const Endpoint& endpoint, const ProviderOAuth& grant)
    : url(endpoint.name_ + "-token-url", "OAuth token endpoint: a URL, or a path below the base URL",
          unless_empty(grant.url),
          [&endpoint](const std::string& address) {
            return address.starts_with('/') ? "" : endpoint.problem_with(address, endpoint.token_.get());
          }),
      token(endpoint.name_, grant) {}

Endpoint::Endpoint(const void* owner, std::string name, const ProviderOptions& options)
    : name_(std::move(name)),
      options_(options),
      url_(name_ + "-url", "Base URL of the provider " + name_, unless_empty(options.url),
           [this](const std::string& address) { return problem_with(address, token_.get()); }),
      token_(name_ + "-token", options.oauth ? "OAuth client_id:client_secret" : "API token", Secret::Need::optional),
      timeout_(name_ + "-timeout", "Time limit of one request", std::chrono::seconds(30), check_timeout),
      response_limit_(name_ + "-response-limit", "Largest response, in bytes", 8U << 20U, check_response_limit),
      tls_ca_(name_ + "-tls-ca", "CA certificates that verify the provider; default: the system's", "", check_readable),
      tls_certificate_(name_ + "-tls-certificate", "Client certificate", "", check_readable),
      tls_key_(name_ + "-tls-key", "Private key of the client certificate", "", check_readable),
      allows_http_(name_ + "-allow-http", "Send the token over plain HTTP to a host other than loopback", false) {
  detail::SettingAccess::place_in(owner, url_, token_, timeout_, response_limit_, tls_ca_, tls_certificate_, tls_key_,
                                  allows_http_);
  if (!options.oauth) return;
  oauth_ = std::make_unique<OAuth>(*this, *options.oauth);
  detail::SettingAccess::place_in(owner, oauth_->url);
}

void Endpoint::connect_to(const std::string& url, const std::string& token) {
  url_.set(url);
  token_.set(token);
  is_connected_ = true;
  // A test must not send its credentials to the real token endpoint.
  if (const auto& grant = options_.oauth; grant && !grant->url.starts_with('/')) {
    const auto path = grant->url.find('/', grant->url.find("//") + 2);
    oauth_->url.set(path == std::string::npos ? "/token" : grant->url.substr(path));
  }
}

std::string Endpoint::problem_with(const std::string& address, const std::string& secret) const {
  const auto base = base_url(address);
  if (!base) return "use an https or http URL without a login or a query, such as https://api.example.com/v1";
  if (!secret.empty() && !base->is_https() && !base->is_loopback() && !allows_http_.get())
    return "the token would travel unencrypted; use https, or set --" + name_ + "-allow-http true";
  if (!is_header(options_.token_header, secret))
    return "the token cannot be sent in a header; the file of --" + name_ + "-token-file must have one line";
  auto headers = options_.headers;
  if (!options_.key_header.empty()) headers.emplace(options_.key_header, "");
  const auto is_valid = [](const auto& header) { return is_header(header.first, header.second); };
  if (!std::ranges::all_of(headers, is_valid) || !is_header("scheme", options_.token_scheme))
    return "a header in the ProviderOptions has a reserved or invalid name, or a control character";
  return {};
}

http::ClientRequest Endpoint::target_of(const std::string& address, const std::string& what) const {
  const auto base = base_url(address);
  if (const auto problem = problem_with(address, token_.get()); !base || !problem.empty())
    throw Error(Disposition::park, what + ": " + problem, ReasonClass::configuration);
  return {.url = *base,
          .peer = http::Peer::provider,
          .tls = {.authorities = tls_ca_.get(), .certificate = tls_certificate_.get(), .key = tls_key_.get()},
          .timeout = timeout_.get(),
          .max_body_bytes = response_limit_.get()};
}

Exchange Endpoint::send_to(http::ClientRequest target, const Request& request, Headers headers) {
  const auto query = std::min(request.target.find('?'), request.target.size());
  target.method = request.method;
  target.url.path += request.target.substr(0, query);
  target.url.query = request.target.substr(query);
  target.headers = std::move(headers);
  target.body = request.body;
  target.may_resend = request.is_read;
  return client_.send(target);
}

Headers Endpoint::headers_of(const Request& request, const std::string& key, const std::string& token) const {
  Headers headers{{"accept", options_.requires_json ? "application/json" : "*/*"}, {"user-agent", "quadrille"}};
  for (const auto& [header, value] : request.headers) headers[header] = value;
  for (const auto& [header, value] : options_.headers)
    if (const auto lower = lower_case(header); lower == "content-type" || !request.headers.contains(lower))
      headers[lower] = value;
  if (!key.empty() && !options_.key_header.empty()) headers[lower_case(options_.key_header)] = key;
  if (const auto& scheme = options_.token_scheme; !token.empty())
    headers[lower_case(options_.token_header)] =
        (scheme.empty() ? "" : scheme + " ") + (scheme == "Basic" ? to_base64(token) : token);
  return headers;
}

std::string Endpoint::current_token(const std::string& rejected, std::vector<std::string>& secrets) {
  auto secret = token_.get();
  if (!secret.empty()) secrets.push_back(secret);
  if (!oauth_) return secret;
  return secrets.emplace_back(oauth_->token.get(secret, rejected, [this](Request request) {
    const auto address = oauth_->url.get();
    const bool is_path = address.starts_with('/');
    request.target = is_path ? address : address.ends_with('/') ? "/" : "";
    const auto target = target_of(is_path ? url_.get() : address, "--" + name_ + "-token-url");
    return send_to(target, request, request.headers);
  }));
}

Exchange Endpoint::send(Request request, const std::string& key, std::vector<std::string>& secrets) {
  const auto target = target_of(url_.get(), request.name + " was not sent: --" + name_ + "-url");
  if (!key.empty() && !options_.key_member.empty() && request.headers.contains("content-type"))
    request.body = body_with_key(request, options_, key);
  const auto token = current_token("", secrets);
  auto exchange = send_to(target, request, headers_of(request, key, token));
  if (exchange.status != 401) return exchange;
  const auto fresh = current_token(token, secrets);
  if (fresh == token || !is_header(options_.token_header, fresh)) return exchange;
  exchange = send_to(target, request, headers_of(request, key, fresh));
  if (oauth_ && exchange.status != 401) oauth_->token.note_cure();
  return exchange;
}

}  // namespace quadrille::provider
