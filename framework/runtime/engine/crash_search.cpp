#include "runtime/engine/crash_search.hpp"

#include "core/random.hpp"

namespace quadrille::runtime {

using namespace std::chrono_literals;

std::chrono::milliseconds restart_delay(std::uint32_t starts) {
  if (starts < 2) return 0s;
  const auto range = 1s * (1U << (2 * std::min(starts - 1, 5U)));
  return std::chrono::floor<std::chrono::milliseconds>(range * random_fraction());
}

std::chrono::seconds CrashSearch::pause_for(const Job& job) const {
  const auto next = job.state.interruptions + 1;
  if (job.state.blame != KeyLocks::Blame::unknown || next < max_crashes_) return 0s;
  return 4s * (1U << std::min(next - max_crashes_, 16U));
}

bool CrashSearch::may_start(const Job& job, Instant now) {
  if (!exclusive_has_started_ && (now >= pause_end_ || has_timed_out_threads_)) exclusive_ = nullptr;
  if (exclusive_ == nullptr) {
    if (std::exchange(was_paused_, false)) next_pause_ = pause_start_ + 2 * (std::min(now, pause_end_) - pause_start_);
    const auto pause = pause_for(job);
    // A step that has already run for that long is unlikely to end within the pause.
    const auto is_long = [&](const auto& other) { return now >= other.second + pause; };
    if (pause == 0s || has_timed_out_threads_ || std::ranges::any_of(running_, is_long)) return true;
    if (now > next_pause_) {
      pause_start_ = now;
      pause_end_ = now + pause;
    }
    if (now >= pause_end_) return true;
    exclusive_ = &job;
    was_paused_ = true;
  }
  return exclusive_ == &job && readers_.use_count() == 1 && running_.empty();
}

void CrashSearch::started(Job& job, Instant now) {
  job.state.is_exclusive = exclusive_has_started_ = exclusive_ == &job;
  running_[&job] = now;
}

void CrashSearch::returned(const Job& job, bool has_left) {
  running_.erase(&job);
  // Until its attempt has ended, another job's crash would be charged to it.
  if (has_left || !job.state.has_attempt) release(job);
}

void CrashSearch::release(const Job& job) {
  if (exclusive_ != &job) return;
  exclusive_ = nullptr;
  exclusive_has_started_ = false;
}

}  // namespace quadrille::runtime
