#pragma once

#include "runtime/engine/job.hpp"

namespace quadrille::runtime {

/// A step that runs longer than this is reported as hanging.
inline constexpr std::chrono::seconds hanging_after{10};

/// A random time from a job's start until it may start again, should the process end meanwhile without naming a job.
/// Its range grows with the starts, so that jobs that were interrupted together stop overlapping.
[[nodiscard]] std::chrono::milliseconds restart_delay(std::uint32_t starts);

/// Finds the job that ends the process without a trace, as by exhausting its memory. Such an end parks a job only if
/// no other was running, so the instance pauses all other steps for a job that the next end would park. A pause is
/// bounded, however many jobs ask for one, and is followed by as much time without one. Not thread-safe.
class CrashSearch {
 public:
  explicit CrashSearch(std::uint32_t max_crashes) : max_crashes_(max_crashes) {}

  /// Whether the job's steps may start. An exclusive run begins here, and first waits for the steps that are running.
  [[nodiscard]] bool may_start(const Job& job, Instant now);
  /// Sets the job's `is_exclusive`.
  void started(Job& job, Instant now);
  /// The job is back in its queue, or has left it.
  void returned(const Job& job, bool has_left);
  /// The thread of a step that has timed out can still end the process, so no run is exclusive beside one.
  void note_timed_out_threads(bool exist) { has_timed_out_threads_ = exist; }

  /// True if the job's exclusive run has outlasted the pause. It stays exclusive until its attempt says otherwise and
  /// release() is called.
  [[nodiscard]] bool is_overdue(const Job& job, Instant now) const { return exclusive_ == &job && now >= pause_end_; }
  void release(const Job& job);
  [[nodiscard]] bool is_paused() const { return exclusive_ != nullptr; }
  /// The job that runs exclusively or waits to, if the pause began no later than `since`.
  [[nodiscard]] const Job* paused_for(Instant since) const { return pause_start_ <= since ? exclusive_ : nullptr; }
  /// Reading runs upcasters, so an exclusive run waits while the result is kept. Null during a pause.
  [[nodiscard]] std::shared_ptr<void> begin_reading() { return is_paused() ? nullptr : readers_; }

 private:
  /// Zero if the job needs no pause. It doubles with each interruption, until it covers a whole run of the step.
  [[nodiscard]] std::chrono::seconds pause_for(const Job& job) const;

  const std::uint32_t max_crashes_;
  std::map<const Job*, Instant> running_;  ///< with their starts
  const std::shared_ptr<void> readers_ = std::make_shared<bool>();
  bool has_timed_out_threads_ = false;
  const Job* exclusive_ = nullptr;
  bool exclusive_has_started_ = false;
  bool was_paused_ = false;  ///< since next_pause_ was set
  Instant pause_start_{};
  Instant pause_end_{};  ///< until then, one exclusive run can follow another
  Instant next_pause_ = Instant::min();
};

}  // namespace quadrille::runtime
