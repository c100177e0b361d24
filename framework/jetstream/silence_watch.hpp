#pragma once

#include "jetstream/handles.hpp"

#include <chrono>
#include <functional>
#include <future>
#include <shared_mutex>
#include <thread>

namespace quadrille::jetstream {

/// Detects a server that is connected but does not answer, by the monotonic clock.
///
/// The pings of nats.c normally detect it sooner. They run by the wall clock, though, and pause for as long as that is
/// set back. Close the connection before destroying the watch, because that ends its wait for an answer.
class SilenceWatch {
 public:
  /// `silent` runs at most once, on the watch's thread, and has to close the connection.
  SilenceWatch(natsConnection* connection, std::function<void()> silent,
               std::chrono::milliseconds between_probes = std::chrono::seconds(10));

  /// Writes what nats.c has buffered, without waiting for the server. During a probe, that happens when the probe ends.
  void flush() const;

 private:
  [[nodiscard]] std::future<void> start_probe() const;
  void probe_until_silent(const std::function<void()>& silent, std::chrono::milliseconds between_probes,
                          const std::stop_token& stopping) const;

  natsConnection* const connection_;
  /// In nats.c, a flush that times out can take the answer to a concurrent one. A probe therefore runs alone.
  mutable std::shared_mutex flushing_;
  std::jthread thread_;
};

}  // namespace quadrille::jetstream
