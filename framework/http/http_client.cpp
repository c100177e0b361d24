#include "http/http_client.hpp"

#include "core/lower_case.hpp"

#include <algorithm>
#include <boost/asio/connect.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http.hpp>
#include <boost/beast/zlib/deflate_stream.hpp>
#include <boost/crc.hpp>
#include <ctime>
#include <iomanip>
#include <sstream>
#include <utility>

namespace quadrille::http {
namespace {

namespace asio = boost::asio;
namespace wire = boost::beast::http;
using asio::ip::tcp;
using Post = wire::request<wire::string_body>;
using Expired = std::function<bool()>;

bool is_number(const std::string& text, std::size_t max_digits) {
  return !text.empty() && text.size() <= max_digits && text.find_first_not_of("0123456789") == std::string::npos;
}

/// Retry-After is a number of seconds or a date.
std::chrono::seconds delay_in(const std::string& retry_after) {
  if (is_number(retry_after, 18)) return std::chrono::seconds(std::stoll(retry_after));
  std::istringstream text(retry_after);
  text.imbue(std::locale::classic());
  std::tm date{};
  if (!(text >> std::get_time(&date, "%a, %d %b %Y %H:%M:%S GMT"))) return {};
  return std::chrono::seconds(std::max<std::time_t>(0, timegm(&date) - std::time(nullptr)));
}

}  // namespace

struct PostClient::Tls {
  explicit Tls(const TlsFiles& files) {
    const auto load = [](const std::string& file, const auto& read) {
      try {
        read();
      } catch (const boost::system::system_error& error) {
        throw std::runtime_error("cannot load " + file + ": " + error.code().message());
      }
    };
    context.set_verify_mode(asio::ssl::verify_peer);
    context.set_password_callback([](auto, auto) { return std::string(); });  // never asks on the terminal
    if (files.authorities.empty())
      context.set_default_verify_paths();
    else
      load(files.authorities, [&] { context.load_verify_file(files.authorities); });
    if (files.certificate.empty() != files.key.empty())
      throw std::runtime_error("a client certificate and its key must be given together");
    if (files.key.empty()) return;
    load(files.certificate, [&] { context.use_certificate_chain_file(files.certificate); });
    load(files.key, [&] { context.use_private_key_file(files.key, asio::ssl::context::pem); });
  }

  asio::ssl::context context{asio::ssl::context::tls_client};
};

/// Runs asynchronous operations one after another, so that each can be given up.
class PostClient::Connection {
 public:
  Connection(const Url& url, const TlsFiles& files, std::size_t max_body, const Expired& expired)
      : max_body_(max_body) {
    asio::async_connect(socket_, tcp::resolver(context_).resolve(url.host, url.port), Handler{error_});
    wait(expired);
    socket_.set_option(tcp::no_delay(true));
    if (!url.tls) return;
    auto& stream = tls_.emplace(socket_, credentials_.emplace(files).context);
    SSL_set_tlsext_host_name(stream.native_handle(), url.host.c_str());
    stream.set_verify_callback(asio::ssl::host_name_verification(url.host));
    stream.async_handshake(asio::ssl::stream_base::client, Handler{error_});
    wait(expired);
  }

  Reply exchange(const Post& request, const Expired& expired) {
    return tls_ ? round_trip(*tls_, request, expired) : round_trip(socket_, request, expired);
  }
  [[nodiscard]] bool reusable() const { return reusable_; }

 private:
  struct Handler {
    boost::system::error_code& result;
    void operator()(const boost::system::error_code& error, const auto&...) const { result = error; }
  };

  template <class Stream>
  Reply round_trip(Stream& stream, const Post& request, const Expired& expired) {
    constexpr std::size_t max_buffered = 64U << 10U;  // Beast has no limit for trailers and chunk lines
    wire::async_write(stream, request, Handler{error_});
    wait(expired);
    for (boost::beast::flat_buffer buffer(max_buffered);;) {
      wire::response_parser<wire::string_body> parser;
      parser.body_limit(max_body_);
      wire::async_read_header(stream, buffer, parser, Handler{error_});
      wait(expired, wire::error::body_limit);
      if (!error_ && !parser.is_done()) {
        wire::async_read(stream, buffer, parser, Handler{error_});
        wait(expired, wire::error::body_limit);
      }
      auto& response = parser.get();
      if (response.result_int() / 100 == 1 && !expired()) continue;  // an interim response
      reusable_ = !error_ && parser.keep_alive();
      return {response.result_int(), delay_in(std::string(response[wire::field::retry_after])),
              error_ ? "" : std::move(response.body())};
    }
  }

  /// Waits for the operation that was started with a Handler.
  void wait(const Expired& expired, const boost::system::error_code& tolerated = {}) {
    for (context_.restart(); !context_.stopped();) {
      context_.run_for(std::chrono::milliseconds(50));
      if (context_.stopped() || !expired()) continue;
      socket_.close();
      context_.run();
      throw std::runtime_error("the request timed out");
    }
    if (error_ && error_ != tolerated) throw std::runtime_error(error_.message());
  }

  std::size_t max_body_;
  std::optional<Tls> credentials_;
  asio::io_context context_;
  tcp::socket socket_{context_};
  std::optional<asio::ssl::stream<tcp::socket&>> tls_;
  boost::system::error_code error_;
  bool reusable_ = false;
};

std::optional<Url> Url::parse(const std::string& text) {
  const auto scheme_end = text.find("://");
  const auto scheme = lower_case(text.substr(0, scheme_end));
  if (scheme_end == std::string::npos || (scheme != "http" && scheme != "https") ||
      std::ranges::any_of(text, [](unsigned char c) { return c <= ' ' || c == 0x7F; }))
    return std::nullopt;
  Url url;
  url.tls = scheme == "https";
  auto rest = text.substr(0, text.find('#')).substr(scheme_end + 3);
  if (const auto mark = rest.find('?'); mark != std::string::npos) {
    url.query = rest.substr(mark);
    rest.resize(mark);
  }
  url.host = url.authority = rest.substr(0, rest.find('/'));
  url.path = rest == url.authority ? "/" : rest.substr(url.authority.size());
  if (const auto colon = url.host.rfind(':'); colon != std::string::npos && !url.host.ends_with(']')) {
    url.port = url.host.substr(colon + 1);
    url.host.resize(colon);
  }
  if (url.port.empty()) url.port = url.tls ? "443" : "80";
  if (url.host.starts_with('[') && url.host.ends_with(']')) url.host = url.host.substr(1, url.host.size() - 2);
  if (url.host.empty() || url.authority.find('@') != std::string::npos || !is_number(url.port, 5) ||
      std::stoi(url.port) > 65535)
    return std::nullopt;
  return url;
}

PostClient::PostClient(Url url, const TlsFiles& files, std::size_t max_body_bytes)
    : url_(std::move(url)), files_(files), max_body_bytes_(max_body_bytes) {
  if (url_.tls) static_cast<void>(Tls(files));
}

PostClient::~PostClient() = default;

PostClient::Reply PostClient::send(const std::string& method, const std::map<std::string, std::string>& headers,
                                   const std::string& body, const Expired& expired) {
  constexpr unsigned http_1_1 = 11;
  Post request(wire::string_to_verb(method), url_.path + url_.query, http_1_1, body);
  request.set(wire::field::host, url_.authority);
  for (const auto& [name, value] : headers) request.set(name, value);
  request.prepare_payload();
  const auto exchange_on = [&](std::unique_ptr<Connection> connection) {
    auto reply = connection->exchange(request, expired);
    if (connection->reusable()) connection_ = std::move(connection);
    return reply;
  };
  try {
    if (connection_) return exchange_on(std::move(connection_));
  } catch (const std::runtime_error&) {
    if (expired()) throw;  // otherwise the server has probably closed the idle connection
  }
  return exchange_on(std::make_unique<Connection>(url_, files_, max_body_bytes_, expired));
}

// Beast's deflate keeps zlib out of the libraries that a participant links.
std::string gzip(const std::string& bytes) {
  namespace zlib = boost::beast::zlib;
  // RFC 1952: the magic number, the method deflate, no flags, no time, and an unknown operating system.
  std::string packed("\x1f\x8b\x08\0\0\0\0\0\0\xff", 10);
  const auto header = packed.size();
  packed.resize(header + zlib::deflate_upper_bound(bytes.size()));
  zlib::z_params buffers;
  buffers.next_in = bytes.data();
  buffers.avail_in = bytes.size();
  buffers.next_out = packed.data() + header;
  buffers.avail_out = packed.size() - header;
  boost::system::error_code error;
  zlib::deflate_stream().write(buffers, zlib::Flush::finish, error);
  if (error != zlib::error::end_of_stream) throw std::runtime_error("cannot compress the request");
  packed.resize(header + buffers.total_out);
  boost::crc_32_type checksum;
  checksum.process_bytes(bytes.data(), bytes.size());
  for (const auto word : {static_cast<std::uint32_t>(checksum.checksum()), static_cast<std::uint32_t>(bytes.size())})
    for (unsigned shift = 0; shift < 32; shift += 8) packed += static_cast<char>((word >> shift) & 0xFFU);
  return packed;
}

}  // namespace quadrille::http
