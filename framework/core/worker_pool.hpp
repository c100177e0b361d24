#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <list>
#include <mutex>
#include <thread>

namespace quadrille {

/// Runs each task at once, on an idle thread or a new one. Threads end after some idle time. Thread-safe.
class WorkerPool {
 public:
  WorkerPool() = default;
  /// Tasks beyond this many wait for their turn. One thread always remains, so post() does not throw.
  explicit WorkerPool(std::size_t max_threads);
  /// Waits for all tasks.
  ~WorkerPool();
  /// If the system refuses another thread, the task waits for a free one.
  void post(std::function<void()> task);
  /// True while tasks wait because the system refuses another thread. Tries again to start one.
  [[nodiscard]] bool is_starved();

 private:
  using Threads = std::list<std::jthread>;
  void work(Threads::iterator self);
  void grow();
  /// Threads are woken one after the other, so that those that are awake finish a burst of short tasks.
  [[nodiscard]] bool needs_waking();

  const std::size_t max_threads_ = 0;  ///< 0: no limit
  std::mutex mutex_;
  std::condition_variable posted_;
  std::condition_variable ended_;
  std::deque<std::function<void()>> tasks_;
  std::size_t idle_ = 0;
  std::size_t asleep_ = 0;
  bool is_waking_ = false;
  std::chrono::steady_clock::time_point all_busy_at_;
  bool closing_ = false;
  Threads threads_;
  Threads retired_;
};

}  // namespace quadrille
