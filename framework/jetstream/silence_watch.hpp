#pragma once

#include "core/recurring.hpp"
#include "jetstream/handles.hpp"

#include <atomic>
#include <chrono>
#include <functional>
#include <shared_mutex>

namespace quadrille::jetstream {

/// Detects a server that is connected but does not answer, by the monotonic clock.
///
/// The pings of nats.c normally detect it sooner. They run by the wall clock, though, and pause for as long as that is
/// set back. Close the connection before destroying the watch, because that ends its wait for an answer.
class SilenceWatch {
 public:
  /// `silent` runs at most once, in the background, and has to close the connection.
  SilenceWatch(natsConnection* connection, std::function<void()> silent,
               std::chrono::milliseconds between_probes = std::chrono::seconds(10));

  /// Writes what nats.c has buffered, without waiting for the server. During a probe, that happens when the probe ends.
  void flush() const;

 private:
  void probe();

  natsConnection* const connection_;
  /// In nats.c, a flush that times out can take the answer to a concurrent one. A probe therefore runs alone.
  mutable std::shared_mutex flushing_;
  std::atomic<int> unanswered_seconds_ = -1;  ///< -1 between probes
  Recurring probes_;
  Recurring timeout_;  ///< that of nats.c runs by the wall clock too
};

}  // namespace quadrille::jetstream
