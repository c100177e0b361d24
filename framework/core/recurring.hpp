#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>

namespace quadrille {

/// A background task that occupies a thread only while it runs. All tasks of a process share one pool, which grows so
/// that a task that blocks delays no other. Runs of one task never overlap. Thread-safe.
class Recurring {
 public:
  using Pause = std::chrono::milliseconds;
  static constexpr Pause until_woken = std::chrono::hours(24);
  /// Returns the pause before its next run, or nothing after its last. If it throws, it runs again.
  using Task = std::function<std::optional<Pause>()>;

  Recurring() = default;
  ~Recurring() { stop(); }
  Recurring(const Recurring&) = delete;
  Recurring& operator=(const Recurring&) = delete;

  /// Call it once, before other threads use this object.
  void start(Task task, Pause first_pause = {});
  /// Shortens the current pause, or the one after the current run, to end within this time.
  void wake(Pause within = {});
  /// Waits for the current run. The task itself must not call it.
  void stop();
  /// Lets a long run see that stop() waits for it.
  [[nodiscard]] std::stop_token stopping() const { return stop_.get_token(); }

  /// Keeps spare threads for the next seconds. Call it before other work may use up the threads of the process.
  static void reserve_threads();

 private:
  class Pool;

  std::shared_ptr<Pool> pool_;
  Task task_;
  std::stop_source stop_;
  // The pool's mutex guards these.
  std::chrono::steady_clock::time_point due_;
  bool is_running_ = false;
};

}  // namespace quadrille
