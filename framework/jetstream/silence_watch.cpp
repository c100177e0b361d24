#include "jetstream/silence_watch.hpp"

#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <utility>

namespace quadrille::jetstream {
namespace {

/// nats.c reconnects after 30 seconds at most, which ends the probe.
constexpr std::chrono::seconds probe_limit{40};

/// Counts single seconds, so that the time for which this process was frozen counts as one.
bool ends_in_time(const std::future<void>& probe) {
  for (auto left = probe_limit.count(); left > 0; --left)
    if (probe.wait_for(std::chrono::seconds(1)) == std::future_status::ready) return true;
  return false;
}

}  // namespace

SilenceWatch::SilenceWatch(natsConnection* connection, std::function<void()> silent,
                           std::chrono::milliseconds between_probes)
    : connection_(connection),
      thread_([this, silent = std::move(silent), between_probes](const std::stop_token& stopping) {
        probe_until_silent(silent, between_probes, stopping);
        nats_ReleaseThreadMemory();
      }) {}

void SilenceWatch::flush() const {
  constexpr std::int64_t shortest_timeout_ms = 1;
  if (const std::shared_lock lock(flushing_, std::try_to_lock); lock)
    static_cast<void>(natsConnection_FlushTimeout(connection_, shortest_timeout_ms));
}

/// The timeout of nats.c runs by the wall clock too, so the probe gets a thread of its own.
std::future<void> SilenceWatch::start_probe() const {
  return std::async(std::launch::async, [this] {
    {
      const std::scoped_lock lock(flushing_);
      static_cast<void>(natsConnection_FlushTimeout(connection_, std::chrono::milliseconds(2 * probe_limit).count()));
    }
    flush();  // for the calls that the probe has held back
    nats_ReleaseThreadMemory();
  });
}

void SilenceWatch::probe_until_silent(const std::function<void()>& silent, std::chrono::milliseconds between_probes,
                                      const std::stop_token& stopping) const {
  std::mutex mutex;
  std::condition_variable_any timer;
  std::unique_lock lock(mutex);
  while (!timer.wait_for(lock, stopping, between_probes, [&] { return stopping.stop_requested(); })) {
    if (natsConnection_Status(connection_) != NATS_CONN_STATUS_CONNECTED) continue;
    if (const auto probe = start_probe(); !ends_in_time(probe)) return silent();
  }
}

}  // namespace quadrille::jetstream
