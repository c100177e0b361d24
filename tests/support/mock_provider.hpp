#pragma once

#include <arpa/inet.h>
#include <functional>
#include <mutex>
#include <netinet/in.h>
#include <stdexcept>
#include <string>
#include <sys/socket.h>
#include <thread>
#include <unistd.h>
#include <vector>

namespace quadrille::support {

/// An HTTP server on loopback that sends exactly the bytes that a test gives it, also broken ones.
class MockProvider {
 public:
  struct Request {
    std::string head;  ///< the request line and the headers
    std::string body;

    [[nodiscard]] std::string line() const { return head.substr(0, head.find(" HTTP/")); }
    /// The provider client sends its names in lower case.
    [[nodiscard]] std::string header(const std::string& name) const {
      const auto at = head.find("\r\n" + name + ": ");
      if (at == std::string::npos) return {};
      const auto begin = at + name.size() + 4;
      return head.substr(begin, head.find("\r\n", begin) - begin);
    }
  };
  struct Reply {
    std::string bytes{};
    bool closes = false;
  };
  using Handler = std::function<Reply(const Request&)>;

  /// `headers` each end with CR LF.
  static Reply reply(int status, const std::string& body = "{}", const std::string& headers = {}) {
    return {"HTTP/1.1 " + std::to_string(status) + " X\r\n" + headers +
            "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body};
  }

  MockProvider() {
    sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof address;
    auto* generic = reinterpret_cast<sockaddr*>(&address);
    if (::bind(listener_, generic, size) != 0 || ::listen(listener_, SOMAXCONN) != 0 ||
        ::getsockname(listener_, generic, &size) != 0)
      throw std::runtime_error("the mock provider cannot listen");
    url_ = "http://127.0.0.1:" + std::to_string(ntohs(address.sin_port));
    acceptor_ = std::thread([this] {
      for (int peer = 0; (peer = ::accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC)) >= 0;) {
        const std::scoped_lock lock(mutex_);
        peers_.emplace_back(peer, [this, peer] { serve(peer); });
      }
    });
  }
  ~MockProvider() {
    refuse_connections();
    acceptor_.join();
    for (auto& [peer, thread] : peers_) {
      ::shutdown(peer, SHUT_RDWR);
      thread.join();
      ::close(peer);
    }
    ::close(listener_);
  }
  MockProvider(const MockProvider&) = delete;
  MockProvider& operator=(const MockProvider&) = delete;

  /// The handler runs for one request at a time.
  void answer_with(Handler handler) {
    const std::scoped_lock lock(mutex_);
    handler_ = std::move(handler);
  }
  void answer_with(const Reply& always) {
    answer_with([always](const Request&) { return always; });
  }
  /// Open connections stay.
  void refuse_connections() const { ::shutdown(listener_, SHUT_RDWR); }

  [[nodiscard]] const std::string& url() const { return url_; }
  [[nodiscard]] std::vector<Request> requests() const {
    const std::scoped_lock lock(mutex_);
    return requests_;
  }
  [[nodiscard]] std::size_t connections() const {
    const std::scoped_lock lock(mutex_);
    return peers_.size();
  }

 private:
  void serve(int peer) {
    std::string input;
    const auto read_until = [&](const auto& is_enough) {
      std::string block(4096, '\0');
      for (ssize_t count = 0; !is_enough(); input.append(block, 0, static_cast<std::size_t>(count)))
        if (count = ::recv(peer, block.data(), block.size(), 0); count <= 0) return false;
      return true;
    };
    while (read_until([&] { return input.find("\r\n\r\n") != std::string::npos; })) {
      Request request{.head = input.substr(0, input.find("\r\n\r\n") + 4), .body = {}};
      const auto end = request.head.size() + std::stoul("0" + request.header("Content-Length"));
      if (!read_until([&] { return input.size() >= end; })) return;
      request.body = input.substr(request.head.size(), end - request.head.size());
      input.erase(0, end);
      const auto answer = [&] {
        const std::scoped_lock lock(mutex_);
        return handler_(requests_.emplace_back(request));
      }();
      ::send(peer, answer.bytes.data(), answer.bytes.size(), MSG_NOSIGNAL);
      if (answer.closes) ::shutdown(peer, SHUT_RDWR);
    }
  }

  const int listener_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  std::string url_;
  mutable std::mutex mutex_;
  Handler handler_ = [](const Request&) { return reply(200, R"({"id":"ch_1"})"); };
  std::vector<Request> requests_;
  std::vector<std::pair<int, std::thread>> peers_;
  std::thread acceptor_;
};

}  // namespace quadrille::support
