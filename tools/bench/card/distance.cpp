// A proxy on loopback that delays what its clients send, without limiting their rate.
#include <arpa/inet.h>
#include <array>
#include <chrono>
#include <deque>
#include <iostream>
#include <netinet/tcp.h>
#include <poll.h>
#include <string>
#include <thread>
#include <unistd.h>

namespace {

using Steady = std::chrono::steady_clock;

void forward(int from, int to, std::chrono::microseconds delay) {
  const int on = 1;
  setsockopt(to, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  std::deque<std::pair<Steady::time_point, std::string>> held;
  std::array<char, 65'536> bytes{};
  for (pollfd input{from, POLLIN, 0}; input.fd >= 0 || !held.empty();) {
    const timespec wait{0, held.empty() ? 0 : std::chrono::nanoseconds(held.front().first - Steady::now()).count()};
    if (!held.empty() && wait.tv_nsec <= 0) {
      if (send(to, held.front().second.data(), held.front().second.size(), MSG_NOSIGNAL) < 0) break;
      held.pop_front();
    } else if (held.empty() || ppoll(&input, 1, &wait, nullptr) > 0) {
      if (const auto size = read(from, bytes.data(), bytes.size()); size > 0)
        held.emplace_back(Steady::now() + delay, std::string(bytes.data(), size));
      else
        input.fd = -1;
    }
  }
  shutdown(to, SHUT_RDWR);
}

void serve(int client, sockaddr_in target, std::chrono::microseconds delay) {
  const int server = socket(AF_INET, SOCK_STREAM, 0);
  if (connect(server, reinterpret_cast<const sockaddr*>(&target), sizeof target) == 0) {
    const std::jthread answers(forward, server, client, std::chrono::microseconds(0));
    forward(client, server, delay);
  }
  close(client);
  close(server);
}

sockaddr_in on_loopback(const char* port) {
  return {AF_INET, htons(static_cast<std::uint16_t>(std::stoi(port))), {htonl(INADDR_LOOPBACK)}, {}};
}

}  // namespace

int main(int argc, char** argv) try {
  if (argc != 4) throw std::runtime_error("usage: bench-distance PORT TARGET_PORT MICROSECONDS");
  const auto own = on_loopback(argv[1]);
  const int listener = socket(AF_INET, SOCK_STREAM, 0);
  if (bind(listener, reinterpret_cast<const sockaddr*>(&own), sizeof own) != 0 || listen(listener, 128) != 0)
    throw std::runtime_error("the port is in use");
  for (int client = 0; (client = accept(listener, nullptr, nullptr)) >= 0;)
    std::thread(serve, client, on_loopback(argv[2]), std::chrono::microseconds(std::stoi(argv[3]))).detach();
} catch (const std::exception& error) {
  std::cerr << error.what() << "\n";
  return 2;
}
