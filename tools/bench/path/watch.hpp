#pragma once

#include <nats/nats.h>

#include <atomic>
#include <chrono>
#include <cstddef>
#include <string>

namespace quadrille::bench {

/// Sees what is published on a subject of the broker, without a consumer. Thread-safe.
class Watch {
 public:
  Watch(const std::string& url, const std::string& subject);
  ~Watch();
  Watch(const Watch&) = delete;
  Watch& operator=(const Watch&) = delete;

  [[nodiscard]] std::size_t seen() const { return seen_; }
  /// Waits until that many were seen. Throws std::runtime_error when nothing new comes for a minute.
  void await(std::size_t messages) const;

 private:
  static void on_message(natsConnection* connection, natsSubscription* subscription, natsMsg* message, void* self);

  std::atomic<std::size_t> seen_{0};
  natsConnection* connection_ = nullptr;
  natsSubscription* subscription_ = nullptr;
};

}  // namespace quadrille::bench
