#pragma once

#include "jetstream/handles.hpp"

#include <functional>
#include <thread>

namespace quadrille::jetstream {

/// Detects a server that is connected but does not answer, by the monotonic clock.
///
/// The pings of nats.c normally detect it sooner. They run by the wall clock, though, and pause for as long as that is
/// set back. Close the connection before destroying the watch, because that ends its wait for an answer.
class SilenceWatch {
 public:
  /// `silent` runs at most once, on the watch's thread, and has to close the connection.
  SilenceWatch(natsConnection* connection, std::function<void()> silent);

 private:
  std::jthread thread_;
};

}  // namespace quadrille::jetstream
