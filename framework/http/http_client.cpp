#include "http/http_client.hpp"

#include <algorithm>
#include <boost/asio/connect.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http.hpp>
#include <utility>

namespace quadrille::http {
namespace {

namespace asio = boost::asio;
namespace wire = boost::beast::http;
using asio::ip::tcp;

/// Runs asynchronous operations one after another, under one deadline.
class TimedIo {
 public:
  explicit TimedIo(std::chrono::milliseconds timeout) : deadline_(std::chrono::steady_clock::now() + timeout) {}

  tcp::socket& socket() { return socket_; }

  auto handler() {
    return [this](const boost::system::error_code& error, const auto&...) { error_ = error; };
  }

  /// Waits for the operation that was started with handler().
  void wait() {
    context_.restart();
    context_.run_until(deadline_);
    if (!context_.stopped()) {
      socket_.close();
      context_.run();
      throw std::runtime_error("the request timed out");
    }
    if (error_) throw std::runtime_error(error_.message());
  }

 private:
  std::chrono::steady_clock::time_point deadline_;
  asio::io_context context_;
  tcp::socket socket_{context_};
  boost::system::error_code error_;
};

template <class Stream>
unsigned round_trip(TimedIo& io, Stream& stream, const wire::request<wire::string_body>& request) {
  wire::async_write(stream, request, io.handler());
  io.wait();
  boost::beast::flat_buffer buffer;
  wire::response_parser<wire::string_body> response;
  wire::async_read(stream, buffer, response, io.handler());
  io.wait();
  return response.get().result_int();
}

asio::ssl::context verifying_context() {
  asio::ssl::context context(asio::ssl::context::tls_client);
  context.set_default_verify_paths();
  context.set_verify_mode(asio::ssl::verify_peer);
  return context;
}

}  // namespace

std::optional<Url> Url::parse(const std::string& text) {
  Url url;
  url.tls = text.starts_with("https://");
  if ((!url.tls && !text.starts_with("http://")) || text.find_first_of("@?# \t\r\n") != std::string::npos)
    return std::nullopt;
  const auto rest = text.substr(text.find("//") + 2);
  url.host = url.authority = rest.substr(0, rest.find('/'));
  url.path = rest.substr(url.authority.size());
  if (url.path.ends_with('/')) url.path.pop_back();
  url.port = url.tls ? "443" : "80";
  if (const auto colon = url.host.rfind(':'); colon != std::string::npos && !url.host.ends_with(']')) {
    url.port = url.host.substr(colon + 1);
    url.host.resize(colon);
  }
  if (url.host.starts_with('[') && url.host.ends_with(']')) url.host = url.host.substr(1, url.host.size() - 2);
  const bool numeric =
      !url.port.empty() && url.port.size() <= 5 && url.port.find_first_not_of("0123456789") == std::string::npos;
  if (url.host.empty() || !numeric || std::stoi(url.port) > 65535) return std::nullopt;
  return url;
}

unsigned post(const Url& url, const std::map<std::string, std::string>& headers, const std::string& body,
              std::chrono::milliseconds timeout) {
  constexpr unsigned http_1_1 = 11;
  wire::request<wire::string_body> request(wire::verb::post, url.path.empty() ? "/" : url.path, http_1_1, body);
  request.set(wire::field::host, url.authority);
  for (const auto& [name, value] : headers) request.set(name, value);
  request.keep_alive(false);
  request.prepare_payload();

  TimedIo io(timeout);
  asio::async_connect(io.socket(), tcp::resolver(io.socket().get_executor()).resolve(url.host, url.port), io.handler());
  io.wait();
  if (!url.tls) return round_trip(io, io.socket(), request);

  static auto context = verifying_context();
  asio::ssl::stream<tcp::socket&> stream(io.socket(), context);
  SSL_set_tlsext_host_name(stream.native_handle(), url.host.c_str());
  stream.set_verify_callback(asio::ssl::host_name_verification(url.host));
  stream.async_handshake(asio::ssl::stream_base::client, io.handler());
  io.wait();
  return round_trip(io, stream, request);
}

}  // namespace quadrille::http
