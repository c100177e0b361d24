#include "http/http_server.hpp"

#include "core/contained.hpp"
#include "core/reloaded.hpp"
#include "http/connection.hpp"
#include "quadrille/error.hpp"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl/context.hpp>
#include <charconv>
#include <sys/resource.h>
#include <thread>

namespace quadrille::http {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using Code = boost::system::error_code;

/// TLS 1.2 and newer, with our certificate. Says what is wrong with it.
bool prepare(SSL_CTX& context, const Tls& tls, std::string& complaint) {
  SSL_CTX_set_min_proto_version(&context, TLS1_2_VERSION);
  if (SSL_CTX_use_certificate_chain_file(&context, tls.certificate_file.c_str()) != 1)
    complaint = "the certificate " + tls.certificate_file;
  else if (SSL_CTX_use_PrivateKey_file(&context, tls.key_file.c_str(), SSL_FILETYPE_PEM) != 1)
    complaint = "the key " + tls.key_file;
  else if (SSL_CTX_check_private_key(&context) != 1)
    complaint = "the key " + tls.key_file + " with the certificate " + tls.certificate_file;
  else
    return true;
  const char* reason = ERR_reason_error_string(ERR_get_error());
  ERR_clear_error();
  complaint += std::string(" cannot be used: ") + (reason == nullptr ? "no reason given" : reason);
  return false;
}

asio::ssl::context context_of(const Tls& tls) {
  asio::ssl::context context(asio::ssl::context::tls_server);
  std::string complaint;
  if (!prepare(*context.native_handle(), tls, complaint)) throw Error(Disposition::stop, "TLS: " + complaint);
  return context;
}

/// As many as the limits say, and half of the descriptors that the process has at most. The usual limit of 1,024 is for
/// select(), which neither we nor what we stand on use, so it is raised as far as is allowed.
std::size_t most_clients(const Limits& limits, const Tls& tls) {
  const auto wished = tls.wanted() ? limits.most_tls_connections : limits.most_connections;
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) != 0) return wished;
  if (files.rlim_cur < 4 * wished) {
    const rlimit raised{std::min<rlim_t>(files.rlim_max, 4 * wished), files.rlim_max};
    if (::setrlimit(RLIMIT_NOFILE, &raised) == 0) files = raised;
  }
  return std::min<std::size_t>(wished, files.rlim_cur / 2);
}

}  // namespace

struct HttpServer::Impl {
  Impl(const Tls& tls, const Limits& limits) : site(limits, most_clients(limits, tls)) {
    if (tls.wanted())
      context.emplace(std::vector{tls.certificate_file, tls.key_file}, [tls] { return context_of(tls); }, tls.warn);
  }

  void add(Route route, const Queue& queue) {
    const auto& limits = site.limits;
    // A request in a queue keeps its connection, so one queue gets only a part of the connections and the memory.
    const RequestQueue::Capacity capacity{.workers = queue.workers > 0 ? queue.workers : limits.workers,
                                          .requests = std::min(limits.max_queued, site.crowd.max_clients() / 4),
                                          .bytes = limits.most_bytes / 8};
    auto& pool = route.is_probe ? site.probe_pool : site.pool;
    route.queue = &site.queues.try_emplace(queue.name, pool, capacity).first->second;
    site.routes.add(std::move(route));
  }

  /// An exception destroys the handler that it leaves, and with it the connection that this handler has kept alive.
  void contain_errors(const std::function<void()>& work) const {
    run_contained(work, [this](const std::string& reason) {
      on_error("an HTTP connection was closed after an error: " + reason);
    });
  }

  void accept() {
    acceptor.async_accept([this](const Code& error, tcp::socket socket) {
      if (!acceptor.is_open()) return;
      if (error) return accept_later();
      contain_errors([&] {
        begin(std::move(socket));
        accept_backlog();
      });
      accept();
    });
  }

  /// With one connection for each round of a busy loop, new clients would wait unseen in the kernel's backlog.
  void accept_backlog() {
    constexpr int max_at_once = 64;
    for (int i = 0; i < max_at_once; ++i) {
      Code error;
      auto socket = acceptor.accept(error);
      if (error) return;
      begin(std::move(socket));
    }
  }

  /// Somebody else has taken the last descriptors.
  void accept_later() {
    pause.expires_after(std::chrono::milliseconds(100));
    pause.async_wait([this](const Code& error) {
      if (!error) accept();
    });
  }

  void begin(tcp::socket socket) {
    Code error;
    const auto peer = socket.remote_endpoint(error);
    if (error) return;  // gone already
    socket.set_option(tcp::no_delay(true), error);
    const auto name = peer.address().to_string();
    if (context)
      std::make_shared<Connection<asio::ssl::stream<tcp::socket>>>(
          site, asio::ssl::stream<tcp::socket>(std::move(socket), *context->get()), name)
          ->start();
    else
      std::make_shared<Connection<tcp::socket>>(site, std::move(socket), name)->start();
  }

  std::optional<Reloaded<asio::ssl::context>> context;
  std::function<void(const std::string&)> on_error = [](const std::string&) {};
  Site site;
  tcp::acceptor acceptor{site.io};
  asio::steady_timer pause{site.io};
  std::thread thread;
};

HttpServer::HttpServer(const Tls& tls, const Limits& limits) : impl_(std::make_unique<Impl>(tls, limits)) {}

HttpServer::~HttpServer() { stop(); }

void HttpServer::always(const std::map<std::string, std::string>& headers) { impl_->site.always = headers; }

void HttpServer::guard(Guard guard) { impl_->site.guard = std::move(guard); }

void HttpServer::on_overload(std::function<void(const Route&)> observer) { impl_->site.on_overload = std::move(observer); }

void HttpServer::on_error(std::function<void(const std::string&)> observer) { impl_->on_error = std::move(observer); }

void HttpServer::get(const std::string& path, Handler handler, const Queue& queue) {
  impl_->add({.method = "GET", .path = path, .handler = std::move(handler)}, queue);
}

void HttpServer::get_below(const std::string& path, Handler handler, const Queue& queue) {
  impl_->add({.method = "GET", .path = path, .below = true, .handler = std::move(handler)}, queue);
}

void HttpServer::post(const std::string& path, Handler handler, std::size_t workers) {
  impl_->add({.method = "POST", .path = path, .handler = std::move(handler)}, {"POST " + path, workers});
}

void HttpServer::probe(const std::string& path, Handler handler) {
  impl_->add({.method = "GET", .path = path, .handler = std::move(handler), .is_probe = true}, {"probe " + path});
}

void HttpServer::stream(const std::string& path, const std::string& content_type, Chunks chunks) {
  impl_->site.routes.add({.method = "GET", .path = path, .chunks = std::move(chunks), .content_type = content_type});
}

bool is_loopback(const std::string& address) {
  const auto host =
      address.starts_with('[') ? address.substr(0, address.find(']') + 1) : address.substr(0, address.rfind(':'));
  // 127.0.0.1.example.org is a name that anybody may point anywhere.
  const bool number = host.find_first_not_of("0123456789.") == std::string::npos;
  return host == "localhost" || host == "::1" || host == "[::1]" || (number && host.starts_with("127."));
}

int HttpServer::start(const std::string& address, const std::string& setting) {
  const auto colon = address.rfind(':');
  int port = -1;
  if (colon != std::string::npos) std::from_chars(address.data() + colon + 1, address.data() + address.size(), port);
  if (port < 0 || port > 65535)
    throw Error(Disposition::stop,
                "setting " + setting + ": '" + address + "' is not host:port, such as 127.0.0.1:8080");
  auto host = address.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  auto& acceptor = impl_->acceptor;
  try {
    const tcp::endpoint where =
        *tcp::resolver(impl_->site.io).resolve(host, std::to_string(port), tcp::resolver::passive).begin();
    acceptor.open(where.protocol());
    acceptor.set_option(tcp::acceptor::reuse_address(true));
    acceptor.bind(where);
    acceptor.listen();
    acceptor.non_blocking(true);
  } catch (const boost::system::system_error& error) {
    throw Error(Disposition::stop,
                "setting " + setting + ": cannot listen on " + address + " (" + error.code().message() +
                    "); is the port taken?",
                // An address or its name may appear later, as while the network starts.
                error.code() == asio::error::access_denied ? ReasonClass::configuration : ReasonClass::technical);
  }
  impl_->accept();
  impl_->thread = std::thread([this] {
    while (!impl_->site.io.stopped()) impl_->contain_errors([this] { impl_->site.io.run(); });
  });
  return acceptor.local_endpoint().port();
}

void HttpServer::drain() { impl_->site.draining = true; }

bool HttpServer::is_draining() const { return impl_->site.draining; }

void HttpServer::stop() {
  if (!impl_->thread.joinable()) return;
  impl_->site.stopping = true;
  asio::post(impl_->site.io, [this] {
    Code ignored;
    impl_->acceptor.close(ignored);
    impl_->pause.cancel();
    impl_->site.crowd.finish();
  });
  impl_->thread.join();  // what is worked on is answered before
}

}  // namespace quadrille::http
