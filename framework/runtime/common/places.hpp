#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <mutex>

namespace quadrille::runtime {

/// A semaphore that serves its waiters in order. Thread-safe.
class Places {
 public:
  explicit Places(std::ptrdiff_t number) : free_(number) {}

  struct Leave {
    void operator()(Places* places) const { places->leave(); }
  };
  using Place = std::unique_ptr<Places, Leave>;
  /// A place until it is destroyed. Null if none is free.
  [[nodiscard]] Place try_to_take() {
    const std::scoped_lock lock(mutex_);
    if (free_ == 0) return nullptr;
    --free_;
    return Place(this);
  }
  /// Waits for a place. Asks `gives_up` each second, and returns null if it does. That function must not throw.
  [[nodiscard]] Place take(const std::function<bool()>& gives_up) {
    std::unique_lock lock(mutex_);
    if (free_ > 0) {
      --free_;
      return Place(this);
    }
    Waiter waiter;
    const auto entry = waiters_.insert(waiters_.end(), &waiter);
    while (!waiter.served.wait_for(lock, std::chrono::seconds(1), [&] { return waiter.has_place; })) {
      lock.unlock();
      const bool leaves = gives_up();
      lock.lock();
      if (!leaves || waiter.has_place) continue;
      waiters_.erase(entry);
      return nullptr;
    }
    return Place(this);
  }
  [[nodiscard]] bool has_waiters() {
    const std::scoped_lock lock(mutex_);
    return !waiters_.empty();
  }

 private:
  struct Waiter {
    std::condition_variable served;
    bool has_place = false;
  };

  void leave() {
    const std::scoped_lock lock(mutex_);
    if (waiters_.empty()) {
      ++free_;
      return;
    }
    waiters_.front()->has_place = true;
    waiters_.front()->served.notify_one();
    waiters_.pop_front();
  }

  std::mutex mutex_;
  std::list<Waiter*> waiters_;
  std::ptrdiff_t free_;
};

}  // namespace quadrille::runtime
