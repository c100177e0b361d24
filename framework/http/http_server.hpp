#pragma once

#include "http/limits.hpp"
#include "http/routes.hpp"

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

namespace quadrille::http {

/// Files in PEM: the certificate with those it is derived from, and its private key. Both empty: no TLS.
struct Tls {
  std::string certificate_file;
  std::string key_file;
  /// The files are read for each connection. This reports a change that has made them unusable.
  std::function<void(const std::string&)> warn = {};
  [[nodiscard]] bool wanted() const { return !certificate_file.empty() || !key_file.empty(); }
};

/// host:port or host, where only programs of this machine reach it.
[[nodiscard]] bool is_loopback(const std::string& address);

/// Where the requests of a route wait for a worker.
struct Queue {
  std::string name{};
  std::size_t workers = 0;  ///< 0: Limits::workers
};

/// A small HTTP/1.1 server over Boost.Beast. Handlers run in its worker threads; one that throws gives 500. What it
/// refuses itself has a problem body that names the limit (limits.hpp). A slow or silent client holds no thread, and
/// goes where others need its place.
class HttpServer {
 public:
  using Handler = http::Handler;

  /// Throws Error(stop) when the certificate or its key cannot be used.
  explicit HttpServer(const Tls& tls = {}, const Limits& limits = {});
  /// Ends as stop() does.
  ~HttpServer();
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

  /// Every answer carries them.
  void always(const std::map<std::string, std::string>& headers);
  /// Asked before every handler and stream; what it returns is the answer then. Set it before start().
  using Guard = std::function<std::optional<Response>(const Request&)>;
  void guard(Guard guard);

  /// Called for each request that a queue refuses. It runs on the thread that serves all connections.
  void on_overload(std::function<void(const Route&)> observer);
  /// Called on the same thread, with a line for the log, when an exception has ended a connection.
  void on_error(std::function<void(const std::string&)> observer);

  /// Routes that name the same queue share its workers.
  void get(const std::string& path, Handler handler, const Queue& queue = {});
  /// Every path below `path` and a slash.
  void get_below(const std::string& path, Handler handler, const Queue& queue = {});
  /// Each POST route has its own queue, because it may wait for another system. 0 workers: Limits::workers.
  void post(const std::string& path, Handler handler, std::size_t workers = 0);
  /// A GET for health checks or metrics. It waits behind no other route, and the rate limit does not apply to it.
  void probe(const std::string& path, Handler handler);
  /// An answer that goes on until the client leaves or the server stops. `chunks` begins one: what it returns is called
  /// again and again for the next piece, and comes back within a second, empty where there is nothing new.
  using Chunks = http::Chunks;
  void stream(const std::string& path, const std::string& content_type, Chunks chunks);

  /// Listens on `address` (host:port; port 0 takes a free one) and serves in threads of its own. Returns the port.
  /// Throws Error(stop) that names `setting` when the address cannot be had.
  int start(const std::string& address, const std::string& setting);
  /// Keeps serving, but closes each connection after its next response, so that clients move to another instance.
  void drain();
  [[nodiscard]] bool is_draining() const;
  /// Takes no more connections and waits for the requests being served.
  void stop();

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace quadrille::http
