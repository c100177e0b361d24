#include "operations/saga/tracker_client.hpp"

#include "core/percent_encoding.hpp"
#include "core/text_file.hpp"
#include "http/http_server.hpp"

#include <httplib.h>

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

std::string path_below(const std::string& url, const std::string& path) {
  return url.substr(origin_of(url).size()) + path;
}

/// Drops the fragment and the trailing slash of an address that was copied from the console.
std::string base_url(std::string url) {
  url = url.substr(0, url.find_first_of("?#"));
  return url.substr(0, url.find_last_not_of('/') + 1);
}

httplib::Client client_for(const std::string& url, const std::string& token, const std::string& tls_ca) {
  httplib::Client client(origin_of(url));
  if (!client.is_valid()) throw std::runtime_error("--tracker: '" + url + "' is not like http://127.0.0.1:8080");
  client.set_connection_timeout(5);
  client.set_read_timeout(30);
  if (!tls_ca.empty()) client.set_ca_cert_path(tls_ca);
  if (!token.empty()) client.set_bearer_token_auth(token);
  return client;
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

Json read(const httplib::Result& answer, const std::string& url, const std::string& path) {
  if (!answer)
    throw std::runtime_error("the tracker at " + url + " does not respond (" + httplib::to_string(answer.error()) +
                             "); start quadrille-tracker, or name another by --tracker");
  auto body = Json::parse(answer->body, nullptr, false);
  if (answer->status / 100 == 2 && !body.is_discarded()) return body;
  const std::string title = body.is_object() ? body.value("title", "") : "";
  const std::string detail = body.is_object() ? body.value("detail", "") : "";
  const auto why = title.empty()
                       ? "the tracker at " + url + " answers " + std::to_string(answer->status) + " to " + path
                       : title + ": " + detail;
  constexpr int not_found = 404;
  if (answer->status == not_found) throw NotThere(why);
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

std::string TrackerClient::segment(const std::string& text) {
  return percent_encode(text, R"("#$&+,/:;<=>?@[\]^`{|})");
}

TrackerClient::TrackerClient(const std::string& url, std::string token, const std::string& tls_ca)
    : url_(base_url(url)), token_(std::move(token)), tls_ca_(tls_ca) {
  refuse_plain_text(origin_of(url_), token_, tls_ca_);
}

Json TrackerClient::get(const std::string& path, const Query& query) const {
  auto client = client_for(url_, token_, tls_ca_);
  return read(client.Get(path_below(url_, path), httplib::Params(query.begin(), query.end()), httplib::Headers{}), url_,
              path);
}

Json TrackerClient::post(const std::string& path, const Json& body) const {
  auto client = client_for(url_, token_, tls_ca_);
  return read(client.Post(path_below(url_, path), body.dump(), "application/json"), url_, path);
}

}  // namespace quadrille::saga
