#pragma once

#include <httplib.h>

#include <algorithm>
#include <chrono>
#include <mutex>
#include <thread>
#include <vector>

namespace quadrille {

/// A load balancer for POST requests, which learns about its backends only from /ready and never retries. While no
/// backend is ready, it keeps the last one.
class ReadyProxy {
 public:
  ReadyProxy() {
    server_.Post(".*", [this](const httplib::Request& request, httplib::Response& response) {
      const auto answer = client_of(next()).Post(
          request.path, {{"Idempotency-Key", request.get_header_value("Idempotency-Key")}, {"X-User", "ada"}},
          request.body, "application/json");
      response.status = answer ? answer->status : 502;
      response.body = answer ? answer->body : to_string(answer.error());
    });
    serving_ = std::jthread([this] { server_.listen_after_bind(); });
    while (!server_.is_running()) std::this_thread::yield();
  }
  ~ReadyProxy() { server_.stop(); }
  ReadyProxy(const ReadyProxy&) = delete;
  ReadyProxy& operator=(const ReadyProxy&) = delete;

  [[nodiscard]] httplib::Client client() const { return client_of(port_); }
  [[nodiscard]] bool uses(int backend) {
    const std::scoped_lock lock(mutex_);
    return std::ranges::count(ready_, backend) > 0;
  }
  void add(int backend) {
    probes_.emplace_back([this, backend](const std::stop_token& stopping) {
      while (!stopping.stop_requested() && probe(backend)) std::this_thread::sleep_for(std::chrono::milliseconds(300));
    });
  }

 private:
  static httplib::Client client_of(int port) {
    httplib::Client client("127.0.0.1", port);
    client.set_read_timeout(120);
    return client;
  }
  /// Returns false once the backend is gone, because another test may get its port.
  bool probe(int backend) {
    const auto answer = client_of(backend).Get("/ready");
    const std::scoped_lock lock(mutex_);
    std::erase(ready_, backend);
    if (ready_.empty() || (answer && answer->status == 200)) ready_.push_back(backend);
    return static_cast<bool>(answer);
  }
  int next() {
    const std::scoped_lock lock(mutex_);
    return ready_.at(requests_++ % ready_.size());
  }

  std::mutex mutex_;
  std::vector<int> ready_;
  std::size_t requests_ = 0;
  httplib::Server server_;
  const int port_ = server_.bind_to_any_port("127.0.0.1");
  std::jthread serving_;
  std::vector<std::jthread> probes_;
};

}  // namespace quadrille
