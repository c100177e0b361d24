#include "operations/saga/tracker_client.hpp"

#include "core/percent_encoding.hpp"
#include "core/text_file.hpp"
#include "http/http_client.hpp"
#include "http/http_server.hpp"

#include <sstream>
#include <stdexcept>

namespace quadrille::saga {
namespace {

using Json = TrackerClient::Json;

/// The URL without its path.
std::string origin_of(const std::string& url) {
  const auto scheme = url.find("://");
  return url.substr(0, url.find('/', scheme == std::string::npos ? 0 : scheme + 3));
}

/// Drops the fragment and the trailing slash of an address that was copied from the console.
std::string base_url(std::string url) {
  url = url.substr(0, url.find_first_of("?#"));
  return url.substr(0, url.find_last_not_of('/') + 1);
}

/// Nothing that was to be secret goes where others can read it.
void refuse_plain_text(const std::string& url, const std::string& token, const std::string& tls_ca) {
  if (url.starts_with("https://")) return;
  if (!tls_ca.empty())
    throw std::runtime_error("--tracker: '" + url +
                             "' is accessed without TLS, and --tracker-tls-ca is for TLS; write https://");
  const auto scheme = url.find("://");
  if (!token.empty() && !http::is_loopback(scheme == std::string::npos ? url : url.substr(scheme + 3)))
    throw std::runtime_error("--tracker: '" + url +
                             "' is accessed without TLS, so that others could read the token of --token-file; write "
                             "https://, or leave the token out");
}

Json read(const http::PostClient::Reply& answer, const std::string& url, const std::string& path) {
  auto body = Json::parse(answer.body, nullptr, false);
  if (answer.status / 100 == 2 && !body.is_discarded()) return body;
  if (answer.status / 100 == 2)
    throw std::runtime_error("the answer of " + url + " to " + path +
                             " is not JSON or exceeds 256 MiB; check --tracker");
  const std::string title = body.is_object() ? body.value("title", "") : "";
  const std::string detail = body.is_object() ? body.value("detail", "") : "";
  const auto why = title.empty() ? "the tracker at " + url + " answers " + std::to_string(answer.status) + " to " + path
                                 : title + ": " + detail;
  constexpr unsigned not_found = 404;
  if (answer.status == not_found) throw NotThere(why);
  throw std::runtime_error(why);
}

}  // namespace

std::string read_token_file(const std::string& file) {
  if (file.empty()) return {};
  std::istringstream text(read_text_file(file, 1));
  std::string token;
  std::getline(text >> std::ws, token);
  return token.substr(0, token.find_last_not_of(" \t") + 1);
}

TrackerClient::TrackerClient(const std::string& url, std::string token, const std::string& tls_ca)
    : url_(base_url(url)), token_(std::move(token)), tls_ca_(tls_ca) {
  refuse_plain_text(origin_of(url_), token_, tls_ca_);
}

Json TrackerClient::get(const std::string& path, const Query& query) const { return send("GET", path, query, ""); }

Json TrackerClient::post(const std::string& path, const Json& body) const {
  return send("POST", path, {}, body.dump());
}

Json TrackerClient::send(const std::string& method, const std::string& path, const Query& query,
                         const std::string& body) const {
  constexpr std::size_t max_answer_bytes = 256U << 20U;
  auto url = http::Url::parse((url_.find("://") == std::string::npos ? "http://" : "") + url_ + path);
  if (!url) throw std::runtime_error("--tracker: '" + url_ + "' is not like http://127.0.0.1:8080");
  for (const auto& [name, value] : query) url->query += (url->query.empty() ? "?" : "&") + name + "=" + percent_encode(value);
  std::map<std::string, std::string> headers{{"User-Agent", "quadrille"}};
  if (!body.empty()) headers["Content-Type"] = "application/json";
  if (!token_.empty()) headers["Authorization"] = "Bearer " + token_;
  http::PostClient client(*url, {tls_ca_, "", ""}, max_answer_bytes);
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(35);
  http::PostClient::Reply answer;
  try {
    answer = client.send(method, headers, body, [&] { return std::chrono::steady_clock::now() > deadline; });
  } catch (const std::runtime_error& error) {
    throw std::runtime_error("the tracker at " + url_ + " does not respond (" + error.what() +
                             "); start quadrille-tracker, or name another by --tracker");
  }
  return read(answer, url_, path);
}

}  // namespace quadrille::saga
