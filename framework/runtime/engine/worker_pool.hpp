#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <list>
#include <mutex>
#include <thread>

namespace quadrille::runtime {

/// Runs each task at once, on an idle thread or a new one. Threads end after some idle time. Thread-safe.
class WorkerPool {
 public:
  /// Waits for all tasks.
  ~WorkerPool();
  /// If the system refuses another thread, the task waits for a free one.
  void post(std::function<void()> task);

 private:
  using Threads = std::list<std::jthread>;
  void work(Threads::iterator self);
  void grow();

  std::mutex mutex_;
  std::condition_variable posted_;
  std::condition_variable ended_;
  std::deque<std::function<void()>> tasks_;
  std::size_t idle_ = 0;
  bool closing_ = false;
  Threads threads_;
  Threads retired_;
};

}  // namespace quadrille::runtime
