#pragma once

#include "core/worker_pool.hpp"

#include <chrono>
#include <cstddef>
#include <deque>
#include <functional>
#include <mutex>
#include <optional>
#include <vector>

namespace quadrille::http {

/// Runs a limited number of requests at a time. The others wait without a thread, and are refused when the queue is
/// full or their time is over. Thread-safe.
class RequestQueue {
 public:
  using Time = std::chrono::steady_clock::time_point;
  struct Capacity {
    std::size_t workers = 0;
    std::size_t requests = 0;  ///< that wait
    std::size_t bytes = 0;     ///< of the requests that wait
  };
  enum class Turn { at_once, after_waiting, refused };
  struct Entry {
    Time deadline;
    std::size_t bytes = 0;
    /// Called once, on any thread. Only a worker gets a turn other than `refused`.
    std::function<void(Turn)> finish;
    std::function<bool()> is_abandoned = [] { return false; };
  };

  /// The pool is destroyed first, so that no task outlives this object.
  RequestQueue(WorkerPool& pool, const Capacity& capacity) : pool_(pool), capacity_(capacity) {}

  /// Returns true if the request has to wait. The caller then calls expire() at its deadline.
  [[nodiscard]] bool add(Entry entry);
  /// Refuses the requests whose deadline has come, and the oldest ones that exceed the capacity.
  void expire(Time now);

 private:
  void work(Entry first);
  /// Returns nothing, and frees the worker's place, if no request waits. `has_refused` is about the previous one.
  [[nodiscard]] std::optional<Entry> take_next(bool has_refused);

  WorkerPool& pool_;
  const Capacity capacity_;
  std::mutex mutex_;
  std::size_t running_ = 0;
  std::deque<Entry> waiting_;  ///< the oldest first
  std::size_t bytes_ = 0;
  std::optional<Time> refused_at_;
};

}  // namespace quadrille::http
