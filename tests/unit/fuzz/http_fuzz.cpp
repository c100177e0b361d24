// The bytes that a client sends to the HTTP server's socket. Two marks let a short input reach the server's limits:
// `|` ends a packet, and `*` repeats the rest of its packet up to 70 kB, or up to 24 MiB if it is doubled.
#include "http/http_server.hpp"
#include "unit/fuzz/promise.hpp"

#include <arpa/inet.h>
#include <array>
#include <cstdint>
#include <malloc.h>
#include <netinet/tcp.h>
#include <sstream>
#include <thread>
#include <unistd.h>

// NOLINTNEXTLINE(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp,readability-identifier-naming)
extern "C" [[gnu::weak]] std::size_t __sanitizer_get_current_allocated_bytes();

using namespace quadrille;

namespace {

constexpr std::size_t memory_cap = 12U << 20U;  ///< for one connection

std::size_t allocated_bytes() {
  if (__sanitizer_get_current_allocated_bytes != nullptr) return __sanitizer_get_current_allocated_bytes();
  const auto heap = ::mallinfo2();
  return heap.uordblks + heap.hblkhd;
}

int start_server() {
  static http::HttpServer server;
  const auto echo = [](const http::Request& request) {
    fuzz::expect(request.body.size() <= http::Limits{}.largest_body, "a body is within its limit");
    return http::Response{.body = request.rest + request.body};
  };
  server.post("/echo", echo);
  server.get_below("/keys", echo);
  server.on_error([](const std::string& error) { fuzz::expect(false, error.c_str()); });
  return server.start("127.0.0.1:0", "http");
}

/// A connection to the server, which discards the responses.
class Peer {
 public:
  explicit Peer(int port) {
    const sockaddr_in address{.sin_family = AF_INET,
                              .sin_port = htons(static_cast<std::uint16_t>(port)),
                              .sin_addr = {htonl(INADDR_LOOPBACK)}};
    const int on = 1;
    ::setsockopt(socket_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    fuzz::expect(::connect(socket_, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0,
                 "the server accepts connections");
  }
  ~Peer() { ::close(socket_); }
  Peer(const Peer&) = delete;
  Peer& operator=(const Peer&) = delete;

  [[nodiscard]] bool is_open() { return receive(MSG_DONTWAIT); }

  void send(std::string_view bytes) {
    while (!bytes.empty() && is_open()) {
      const auto count = ::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
      if (count > 0) bytes.remove_prefix(static_cast<std::size_t>(count));
      std::this_thread::sleep_for(std::chrono::microseconds(100));  // lets the server read this packet alone
    }
  }

  void await_end() {
    ::shutdown(socket_, SHUT_WR);
    while (receive(0)) continue;
  }

 private:
  /// Returns false once the server has closed the connection, or has sent enough responses to a repeated request.
  bool receive(int flags) {
    constexpr ssize_t max_received = 20'000;
    fuzz::expect(allocated_bytes() < allocated_before_ + memory_cap, "a connection stays below the memory cap");
    std::array<char, 16'384> block{};
    const auto count = ::recv(socket_, block.data(), block.size(), flags);
    if (count < 0) return (errno == EAGAIN || errno == EINTR) && received_ < max_received;
    received_ += count;
    return count > 0 && received_ < max_received;
  }

  const int socket_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const std::size_t allocated_before_ = allocated_bytes();
  ssize_t received_ = 0;
};

void send_packet(Peer& peer, const std::string& packet) {
  const auto star = packet.find('*');
  peer.send(packet.substr(0, star));
  const auto start = packet.find_first_not_of('*', star);
  if (start == std::string::npos) return;
  std::string block;
  while (block.size() < 70'000) block.append(packet, start);
  const std::size_t total = start - star > 1 ? 2 * memory_cap : block.size();
  for (std::size_t sent = 0; sent < total && peer.is_open(); sent += block.size()) peer.send(block);
}

}  // namespace

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer's name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const int port = start_server();
  Peer peer(port);
  std::istringstream input(std::string(reinterpret_cast<const char*>(data), size));
  for (std::string packet; peer.is_open() && std::getline(input, packet, '|');) send_packet(peer, packet);
  peer.await_end();
  return 0;
}
