#include "core/stop_signals.hpp"

#include <atomic>
#include <ctime>
#include <initializer_list>

namespace quadrille {
namespace {

std::atomic<bool> taken_by_older_thread = false;

}  // namespace

StopSignals::StopSignals() {
  sigemptyset(&signals_);
  sigaddset(&signals_, SIGTERM);
  sigaddset(&signals_, SIGINT);
  pthread_sigmask(SIG_BLOCK, &signals_, nullptr);
  struct sigaction action {};
  action.sa_handler = [](int) { taken_by_older_thread = true; };
  action.sa_flags = SA_RESTART;
  for (const int number : {SIGTERM, SIGINT}) ::sigaction(number, &action, nullptr);
  ::signal(SIGPIPE, SIG_IGN);
}

bool StopSignals::came(std::chrono::milliseconds longest) const {
  const auto seconds = std::chrono::floor<std::chrono::seconds>(longest);
  const timespec within{seconds.count(), std::chrono::nanoseconds(longest - seconds).count()};
  return sigtimedwait(&signals_, nullptr, &within) > 0 || taken_by_older_thread.exchange(false);
}

}  // namespace quadrille
