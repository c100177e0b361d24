#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <memory>
#include <mutex>

namespace quadrille::runtime {

/// A number of places that are taken and left. Not std::counting_semaphore: with the standard library of GCC 12 its
/// waiters can sleep on although a place is free. Thread-safe.
class Places {
 public:
  explicit Places(std::ptrdiff_t number) : free_(number) {}

  struct Leave {
    void operator()(Places* places) const {
      const std::lock_guard lock(places->mutex_);
      ++places->free_;
      places->left_.notify_one();
    }
  };
  using Place = std::unique_ptr<Places, Leave>;
  /// A place until it is destroyed. Null where none becomes free in time.
  [[nodiscard]] Place take(std::chrono::milliseconds longest) {
    std::unique_lock lock(mutex_);
    if (!left_.wait_for(lock, longest, [this] { return free_ > 0; })) return nullptr;
    --free_;
    return Place(this);
  }

 private:
  std::mutex mutex_;
  std::condition_variable left_;
  std::ptrdiff_t free_;
};

}  // namespace quadrille::runtime
