#pragma once

#include "local_servers/embedded/probe.hpp"

#include <httplib.h>

#include <memory>
#include <mutex>
#include <thread>
#include <vector>

namespace quadrille::support {

/// An OTLP/HTTP collector on a free loopback port that keeps its requests.
class MockCollector {
 public:
  struct Received {
    std::string target;
    httplib::Headers headers;
    std::string body;  ///< decompressed
    int client_port = 0;
    std::chrono::steady_clock::time_point at;
  };
  /// Answers the request with this number, counted from 0.
  using Respond = std::function<void(std::size_t, httplib::Response&)>;

  explicit MockCollector(Respond respond = {},
                         std::unique_ptr<httplib::Server> server = std::make_unique<httplib::Server>())
      : server_(std::move(server)), port_(server_->bind_to_any_port("127.0.0.1")) {
    server_->set_read_timeout(60);
    server_->set_write_timeout(60);
    server_->set_keep_alive_timeout(60);
    server_->Post(".*", [this, respond = std::move(respond)](const auto& request, httplib::Response& response) {
      const std::scoped_lock lock(mutex_);
      if (respond) respond(received_.size(), response);
      received_.push_back(
          {request.target, request.headers, request.body, request.remote_port, std::chrono::steady_clock::now()});
    });
    thread_ = std::jthread([this] { server_->listen_after_bind(); });
    while (!server_->is_running()) std::this_thread::yield();
  }
  /// Waits for open connections, so destroy the exporter first.
  ~MockCollector() { server_->stop(); }
  MockCollector(const MockCollector&) = delete;
  MockCollector& operator=(const MockCollector&) = delete;

  [[nodiscard]] std::string url(const std::string& scheme = "http") const {
    return scheme + "://127.0.0.1:" + std::to_string(port_);
  }
  [[nodiscard]] std::vector<Received> received() const {
    const std::scoped_lock lock(mutex_);
    return received_;
  }
  /// The number of requests that contain these bytes.
  [[nodiscard]] std::size_t count(const std::string& bytes) const {
    std::size_t found = 0;
    for (const auto& request : received()) found += request.body.find(bytes) == std::string::npos ? 0U : 1U;
    return found;
  }
  [[nodiscard]] bool await(const std::string& bytes, std::size_t requests = 1) const {
    return embedded::await([&] { return count(bytes) >= requests; }, std::chrono::seconds(50));
  }

 private:
  std::unique_ptr<httplib::Server> server_;
  int port_;
  mutable std::mutex mutex_;
  std::vector<Received> received_;
  std::jthread thread_;
};

}  // namespace quadrille::support
