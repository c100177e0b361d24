#include "migrate/connect.hpp"

#include "core/contained.hpp"
#include "postgres/answer_deadline.hpp"

#include <condition_variable>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

namespace quadrille::migrate {
namespace {

/// A Unix socket does not tell, and counts as silent.
bool has_received_within(int socket, std::chrono::milliseconds time) {
  tcp_info info{};
  socklen_t size = sizeof info;
  return ::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size) == 0 && info.tcpi_last_data_recv < time.count();
}

}  // namespace

Connection::Connection(const std::string& conninfo, std::chrono::milliseconds silence) : connection_(conninfo) {
  // libpq may close its own descriptor at any time.
  watch_ = contained_thread([conninfo, silence, process = connection_.backendpid(),
                             socket =
                                 ::fcntl(connection_.sock(), F_DUPFD_CLOEXEC, 0)](const std::stop_token& stopping) {
    const postgres::AnswerDeadline deadline(conninfo, silence);
    std::mutex mutex;
    std::condition_variable_any timer;
    std::unique_lock lock(mutex);
    using Activity = postgres::AnswerDeadline::Activity;
    while (!timer.wait_for(lock, stopping, silence, [&] { return stopping.stop_requested(); })) {
      if (has_received_within(socket, silence)) continue;
      // Hours of work may be lost, so neither doubt nor a single failed login is a reason.
      auto activity = deadline.activity_of(process, silence);
      if (activity == Activity::unreachable) {
        std::this_thread::sleep_for(std::chrono::seconds(2));
        activity = deadline.activity_of(process, silence);
      }
      if ((activity == Activity::idle || activity == Activity::unreachable) && !has_received_within(socket, silence))
        ::shutdown(socket, SHUT_RDWR);
    }
    ::close(socket);
  });
}

}  // namespace quadrille::migrate
