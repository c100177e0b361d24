#include "jetstream/silence_watch.hpp"

#include <chrono>
#include <condition_variable>
#include <future>
#include <mutex>
#include <utility>

namespace quadrille::jetstream {
namespace {

constexpr std::chrono::seconds between_probes{10};
/// nats.c reconnects after 30 seconds at most, which ends the probe.
constexpr std::chrono::seconds probe_limit{40};

/// The timeout of nats.c runs by the wall clock too, so the probe gets a thread of its own.
std::future<void> start_probe(natsConnection* connection) {
  return std::async(std::launch::async, [connection] {
    static_cast<void>(natsConnection_FlushTimeout(connection, std::chrono::milliseconds(2 * probe_limit).count()));
    nats_ReleaseThreadMemory();
  });
}

void probe_until_silent(natsConnection* connection, const std::function<void()>& silent,
                        const std::stop_token& stopping) {
  std::mutex mutex;
  std::condition_variable_any timer;
  std::unique_lock lock(mutex);
  while (!timer.wait_for(lock, stopping, between_probes, [&] { return stopping.stop_requested(); })) {
    if (natsConnection_Status(connection) != NATS_CONN_STATUS_CONNECTED) continue;
    const auto probe = start_probe(connection);
    if (probe.wait_for(probe_limit) == std::future_status::timeout) return silent();
  }
}

}  // namespace

SilenceWatch::SilenceWatch(natsConnection* connection, std::function<void()> silent)
    : thread_([connection, silent = std::move(silent)](const std::stop_token& stopping) {
        probe_until_silent(connection, silent, stopping);
        nats_ReleaseThreadMemory();
      }) {}

}  // namespace quadrille::jetstream
