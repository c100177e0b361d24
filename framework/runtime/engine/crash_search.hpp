#pragma once

#include "runtime/engine/job.hpp"

namespace quadrille::runtime {

/// A step that runs longer than this is reported as hanging.
inline constexpr std::chrono::seconds hanging_after{10};

/// Finds the job that ends the process without a trace, as by exhausting its memory. Such an end parks a job only if
/// no other was running. Suspects therefore run one at a time, and one that is due to be parked gets a *solo*, during
/// which no other step starts. Not thread-safe.
class CrashSearch {
 public:
  explicit CrashSearch(std::uint32_t max_crashes) : max_crashes_(max_crashes) {}

  /// Whether the job's steps may start. A solo begins here, and first waits for the steps that are running.
  [[nodiscard]] bool may_start(const Job& job, Instant now);
  /// Sets the job's `is_solo`.
  void started(Job& job, Instant now);
  /// The job is back in its queue, or has left it.
  void returned(const Job& job, bool has_left);

  /// True if the job's solo has used up its time. It goes on until the attempt is excused and end_solo() is called.
  [[nodiscard]] bool is_overdue(const Job& job, Instant now) const { return solo_ == &job && now >= solo_until_; }
  void end_solo(const Job& job);
  [[nodiscard]] bool has_solo() const { return solo_ != nullptr; }
  [[nodiscard]] bool has_solo_since(Instant since) const { return has_solo() && solo_since_ <= since; }
  /// Reading runs upcasters, so a solo waits while the result is kept. Null during a solo.
  [[nodiscard]] std::shared_ptr<void> begin_reading() { return has_solo() ? nullptr : readers_; }

 private:
  [[nodiscard]] bool is_suspect(const Job& job) const;
  /// How long a solo waits for a running step, and how long it then keeps other steps waiting.
  [[nodiscard]] std::chrono::seconds patience(const Job& job) const;

  const std::uint32_t max_crashes_;
  std::map<const Job*, Instant> running_;  ///< with their starts
  const std::shared_ptr<void> readers_ = std::make_shared<bool>();
  const Job* suspect_ = nullptr;
  Instant suspect_until_{};
  const Job* solo_ = nullptr;
  std::optional<Instant> solo_since_;
  Instant solo_until_{};
  Instant next_solo_{};
};

}  // namespace quadrille::runtime
