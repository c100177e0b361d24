#include "runtime/engine/crash_search.hpp"

namespace quadrille::runtime {

bool CrashSearch::is_suspect(const Job& job) const {
  return job.state.blame == KeyLocks::Blame::unknown && job.state.interruptions >= std::min(2U, max_crashes_ - 1);
}

std::chrono::seconds CrashSearch::patience(const Job& job) const {
  // Only a whole run alone tells a slow step from one that ends the process late, but it holds up the instance.
  constexpr std::uint32_t short_solos = 5;
  return job.state.interruptions + 1 < max_crashes_ + short_solos ? std::chrono::seconds(4) : std::chrono::years(1);
}

bool CrashSearch::may_start(const Job& job, Instant now) {
  if (solo_ == nullptr) {
    if (const auto since = std::exchange(solo_since_, std::nullopt))  // other jobs get as much time as they have waited
      next_solo_ = now + std::min<Instant::duration>(now - *since, hanging_after);
    if (!is_suspect(job)) return true;
    if (suspect_ != nullptr && now < suspect_until_) return false;
    if (job.state.interruptions + 1 < max_crashes_) return true;
    if (now < next_solo_) return false;
    solo_ = &job;
    solo_since_ = now;
    solo_until_ = Instant::max();
  }
  return solo_ == &job && readers_.use_count() == 1 &&
         std::ranges::all_of(running_, [&](const auto& other) { return now >= other.second + patience(job); });
}

void CrashSearch::started(Job& job, Instant now) {
  if (is_suspect(job)) {
    suspect_ = &job;
    // One that hangs lets the next one start, until that has cost it a solo.
    suspect_until_ = job.state.interruptions < max_crashes_ ? now + hanging_after : Instant::max();
  }
  if (!running_.empty()) end_solo(job);
  job.state.is_solo = solo_ == &job;
  if (job.state.is_solo) solo_until_ = std::min(solo_until_, now + patience(job));
  running_[&job] = now;
}

void CrashSearch::returned(const Job& job, bool has_left) {
  running_.erase(&job);
  // Until its attempt has ended, another job's crash would be charged to it.
  if (suspect_ == &job && (has_left || job.needs_run())) suspect_ = nullptr;
  if (has_left || !job.state.has_attempt) end_solo(job);
}

void CrashSearch::end_solo(const Job& job) {
  if (solo_ == &job) solo_ = nullptr;
}

}  // namespace quadrille::runtime
