#include "local_servers/embedded/reserve_port.hpp"

#include <arpa/inet.h>
#include <cerrno>
#include <cstdint>
#include <initializer_list>
#include <sys/socket.h>
#include <unistd.h>

namespace quadrille::embedded {

std::optional<int> reserve_port(int port) {
  const int listening = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const int leaving = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons(static_cast<std::uint16_t>(port));
  socklen_t size = sizeof address;
  auto* const place = reinterpret_cast<sockaddr*>(&address);
  const int yes = 1;
  const bool connected = setsockopt(listening, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes) == 0 &&
                         bind(listening, place, size) == 0 && getsockname(listening, place, &size) == 0 &&
                         listen(listening, 1) == 0 && connect(leaving, place, size) == 0;
  const int arrived = connected ? accept4(listening, nullptr, nullptr, SOCK_CLOEXEC) : -1;
  const int error = errno;
  // Closing the accepted socket first leaves the port in TIME_WAIT.
  for (const int one : {arrived, leaving, listening})
    if (one >= 0) close(one);
  errno = error;
  if (arrived < 0) return std::nullopt;
  return ntohs(address.sin_port);
}

}  // namespace quadrille::embedded
