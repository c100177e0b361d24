#include "jetstream/silence_watch.hpp"

#include <cstdint>
#include <mutex>
#include <utility>

namespace quadrille::jetstream {
namespace {

/// nats.c reconnects after 30 seconds at most, which ends the probe.
constexpr std::chrono::seconds probe_limit{40};

}  // namespace

SilenceWatch::SilenceWatch(natsConnection* connection, std::function<void()> silent,
                           std::chrono::milliseconds between_probes)
    : connection_(connection) {
  probes_.start(
      [this, between_probes] {
        probe();
        return between_probes;
      },
      between_probes);
  // Counts single seconds, so that the time for which this process was frozen counts as one.
  timeout_.start([this, silent = std::move(silent)]() -> std::optional<Recurring::Pause> {
    auto seconds = unanswered_seconds_.load();
    if (seconds >= 0) unanswered_seconds_.compare_exchange_strong(seconds, seconds + 1);
    if (seconds < probe_limit.count()) return std::chrono::seconds(1);
    silent();
    return std::nullopt;
  });
}

void SilenceWatch::flush() const {
  constexpr std::int64_t shortest_timeout_ms = 1;
  if (const std::shared_lock lock(flushing_, std::try_to_lock); lock)
    static_cast<void>(natsConnection_FlushTimeout(connection_, shortest_timeout_ms));
}

void SilenceWatch::probe() {
  if (natsConnection_Status(connection_) != NATS_CONN_STATUS_CONNECTED) return;
  unanswered_seconds_ = 0;
  {
    const std::scoped_lock lock(flushing_);
    static_cast<void>(natsConnection_FlushTimeout(connection_, std::chrono::milliseconds(2 * probe_limit).count()));
  }
  unanswered_seconds_ = -1;
  flush();  // for the calls that the probe has held back
}

}  // namespace quadrille::jetstream
