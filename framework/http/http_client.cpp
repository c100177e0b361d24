#include "http/http_client.hpp"

#include "core/lower_case.hpp"
#include "quadrille/error.hpp"

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <ctime>
#include <curl/curl.h>
#include <limits>
#include <new>
#include <stdexcept>
#include <utility>

static_assert(CURL_AT_LEAST_VERSION(7, 84, 0), "Quadrille needs libcurl 7.84 or newer");

namespace quadrille::http {
namespace {

constexpr std::chrono::milliseconds connect_timeout = std::chrono::seconds(5);
/// Many servers close an idle connection after five seconds. A request that meets that close has an unknown result.
constexpr long max_idle_seconds = 4;
/// The calls of a batch end together. A smaller pool would close their connections just before the next batch.
constexpr std::size_t max_idle_connections = 256;
constexpr std::size_t max_header_bytes = 300U << 10U;

struct Transfer {
  const ClientRequest& request;
  bool is_resend = false;
  std::size_t header_bytes = 0;
  Exchange exchange{};
};

/// libcurl calls it when it has a connection and is about to send. It sends a request again by itself if a reused
/// connection ends without a response. That would double a call at a provider without keys, and the second result
/// would hide that the first request may have been applied.
int before_sending(void* data, char* /*peer*/, char* /*local*/, int /*peer_port*/, int /*local_port*/) {
  auto& transfer = *static_cast<Transfer*>(data);
  transfer.is_resend = std::exchange(transfer.exchange.may_have_arrived, true) && !transfer.request.may_resend;
  return transfer.is_resend ? CURL_PREREQFUNC_ABORT : CURL_PREREQFUNC_OK;
}

std::size_t receive_body(char* bytes, std::size_t /*size*/, std::size_t count, void* data) {
  auto& transfer = *static_cast<Transfer*>(data);
  transfer.exchange.is_oversized = transfer.exchange.body.size() + count > transfer.request.max_body_bytes;
  if (transfer.exchange.is_oversized) return 0;
  transfer.exchange.body.append(bytes, count);
  return count;
}

/// libcurl stores all headers and trailers, and not every version limits them. A short one also takes memory and time.
std::size_t count_header(char* /*bytes*/, std::size_t /*size*/, std::size_t count, void* data) {
  constexpr std::size_t min_cost = 128;
  auto& total = static_cast<Transfer*>(data)->header_bytes;
  total += std::max(count, min_cost);
  return total > max_header_bytes ? 0 : count;
}

int check_cancellation(void* data, curl_off_t /*to_receive*/, curl_off_t /*received*/, curl_off_t /*to_send*/,
                       curl_off_t /*sent*/) {
  return static_cast<Transfer*>(data)->request.is_cancelled() ? 1 : 0;
}

/// A repeated header keeps its first value.
Headers response_headers(CURL* handle) {
  Headers headers;
  for (curl_header* header = nullptr; (header = curl_easy_nextheader(handle, CURLH_HEADER, -1, header)) != nullptr;)
    headers.emplace(lower_case(header->name), header->value);
  return headers;
}

template <class Value>
void set_option(CURL* handle, CURLoption option, Value value) {
  if (const auto result = curl_easy_setopt(handle, option, value); result != CURLE_OK)
    throw Error(Disposition::park,
                "libcurl refuses option " + std::to_string(option) + ": " + curl_easy_strerror(result),
                ReasonClass::configuration);
}

void set_target(CURL* handle, const ClientRequest& request) {
  set_option(handle, CURLOPT_URL, request.url.text().c_str());
  set_option(handle, CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
  set_option(handle, CURLOPT_NOSIGNAL, 1L);
  set_option(handle, CURLOPT_MAXAGE_CONN, max_idle_seconds);
  set_option(handle, CURLOPT_TIMEOUT_MS, static_cast<long>(request.timeout.count()));
  set_option(handle, CURLOPT_CONNECTTIMEOUT_MS, static_cast<long>(std::min(connect_timeout, request.timeout).count()));
  set_option(handle, CURLOPT_MAXFILESIZE_LARGE, static_cast<curl_off_t>(request.max_body_bytes));
  set_option(handle, CURLOPT_ACCEPT_ENCODING, "");  // the limit applies to the decoded body
  // A proxy from the environment only tunnels TLS, so it never sees a token.
  const bool may_use_proxy = request.peer == Peer::provider && request.url.is_https() && !request.url.is_loopback();
  if (!may_use_proxy) set_option(handle, CURLOPT_PROXY, "");
}

void set_tls(CURL* handle, const ClientRequest& request) {
  const auto& files = request.tls;
  set_option(handle, CURLOPT_SSLVERSION, long{CURL_SSLVERSION_TLSv1_2});
  if (!files.authorities.empty()) {
#if CURL_AT_LEAST_VERSION(7, 87, 0)
    curl_easy_setopt(handle, CURLOPT_CA_CACHE_TIMEOUT, 0L);  // otherwise a renewed file is read only after a day
#endif
    set_option(handle, CURLOPT_CAINFO, files.authorities.c_str());
    curl_easy_setopt(handle, CURLOPT_CAPATH, nullptr);  // fails for a TLS library that has no such folder
  } else if (request.peer == Peer::own_service) {
    if (const auto* file = std::getenv("SSL_CERT_FILE")) set_option(handle, CURLOPT_CAINFO, file);
    if (const auto* folder = std::getenv("SSL_CERT_DIR")) curl_easy_setopt(handle, CURLOPT_CAPATH, folder);
  }
  if (!files.certificate.empty()) {
    set_option(handle, CURLOPT_SSL_SESSIONID_CACHE, 0L);  // a resumed session would keep the previous certificate
    set_option(handle, CURLOPT_SSLCERT, files.certificate.c_str());
    set_option(handle, CURLOPT_KEYPASSWD, "");  // never asks on the terminal
  }
  if (!files.key.empty()) set_option(handle, CURLOPT_SSLKEY, files.key.c_str());
}

using HeaderList = std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)>;

HeaderList header_list(const Headers& headers) {
  HeaderList list(nullptr, curl_slist_free_all);
  const auto append = [&](const std::string& line) {
    auto* longer = curl_slist_append(list.get(), line.c_str());
    if (longer == nullptr) throw std::bad_alloc();
    if (!list) list.reset(longer);
  };
  // In libcurl, "name;" sends an empty header, and "name:" removes one of its own.
  for (const auto& [name, value] : headers) append(value.empty() ? name + ";" : name + ": " + value);
  append("expect:");
  if (!headers.contains("content-type")) append("content-type:");
  return list;
}

}  // namespace

std::optional<std::chrono::seconds> retry_after_in(const Headers& headers) {
  if (!headers.contains("retry-after")) return std::nullopt;
  const auto& text = headers.at("retry-after");
  if (!text.empty() && text.find_first_not_of("0123456789.") == std::string::npos) {
    auto seconds = std::numeric_limits<std::int32_t>::max();  // stays if the number is larger
    if (std::from_chars(text.data(), text.data() + text.size(), seconds).ec == std::errc::invalid_argument) return {};
    return std::chrono::seconds(seconds);
  }
  const auto until = curl_getdate(text.c_str(), nullptr);
  if (until < 0) return std::nullopt;
  const auto sent = headers.contains("date") ? curl_getdate(headers.at("date").c_str(), nullptr) : -1;
  return std::chrono::seconds(until - (sent < 0 ? std::time(nullptr) : sent));
}

void HttpClient::Cleanup::operator()(void* handle) const { curl_easy_cleanup(handle); }

HttpClient::Handle HttpClient::take_handle() {
  static const auto initialised = curl_global_init(CURL_GLOBAL_DEFAULT);
  if (const std::scoped_lock lock(mutex_); !idle_.empty()) {
    auto handle = std::move(idle_.back());
    idle_.pop_back();
    return handle;
  }
  Handle handle(initialised == CURLE_OK ? curl_easy_init() : nullptr);
  if (!handle) throw Error(Disposition::retry, "libcurl cannot start");
  return handle;
}

Exchange HttpClient::send(const ClientRequest& request) {
  Transfer transfer{.request = request};
  const auto list = header_list(request.headers);
  auto owned = take_handle();
  auto* handle = owned.get();
  set_target(handle, request);
  set_tls(handle, request);
  set_option(handle, CURLOPT_HTTPHEADER, list.get());
  set_option(handle, CURLOPT_PREREQFUNCTION, before_sending);
  set_option(handle, CURLOPT_PREREQDATA, &transfer);
  set_option(handle, CURLOPT_HEADERFUNCTION, count_header);
  set_option(handle, CURLOPT_HEADERDATA, &transfer);
  set_option(handle, CURLOPT_WRITEFUNCTION, receive_body);
  set_option(handle, CURLOPT_WRITEDATA, &transfer);
  if (request.is_cancelled) {
    set_option(handle, CURLOPT_NOPROGRESS, 0L);
    set_option(handle, CURLOPT_XFERINFOFUNCTION, check_cancellation);
    set_option(handle, CURLOPT_XFERINFODATA, &transfer);
  }
  if (request.method != "GET") {
    set_option(handle, CURLOPT_CUSTOMREQUEST, request.method.c_str());
    set_option(handle, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
    set_option(handle, CURLOPT_POSTFIELDS, request.body.empty() ? "" : request.body.data());  // null would read stdin
  }

  const auto result = curl_easy_perform(handle);
  auto& exchange = transfer.exchange;
  long status = 0;
  curl_easy_getinfo(handle, CURLINFO_RESPONSE_CODE, &status);
  exchange.status = static_cast<int>(status);
  exchange.headers = response_headers(handle);
  if (result == CURLE_FILESIZE_EXCEEDED) exchange.is_oversized = true;
  // libcurl's detailed messages are not used, because they can quote the URL and the response.
  if (exchange.is_oversized)
    exchange.failure = "the response has more than " + std::to_string(request.max_body_bytes) + " bytes";
  else if (transfer.header_bytes > max_header_bytes)
    exchange.failure = "the headers or trailers of the response are too large";
  else if (transfer.is_resend || (result == CURLE_COULDNT_CONNECT && exchange.may_have_arrived))
    exchange.failure = "the connection was closed";
  else if (result != CURLE_OK)
    exchange.failure = curl_easy_strerror(result == CURLE_ABORTED_BY_CALLBACK ? CURLE_OPERATION_TIMEDOUT : result);
  exchange.is_misconfigured =
      result == CURLE_PEER_FAILED_VERIFICATION || result == CURLE_SSL_CACERT_BADFILE || result == CURLE_SSL_CERTPROBLEM;

  curl_easy_reset(handle);  // keeps the connection
  if (const std::scoped_lock lock(mutex_); idle_.size() < max_idle_connections) idle_.push_back(std::move(owned));
  return std::move(exchange);
}

Exchange HttpClient::send_or_throw(const ClientRequest& request) {
  auto exchange = send(request);
  if (exchange.is_oversized)
    exchange.body.clear();
  else if (!exchange.failure.empty())
    throw std::runtime_error(exchange.failure);
  return exchange;
}

}  // namespace quadrille::http
