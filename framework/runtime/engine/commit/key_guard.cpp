#include "runtime/engine/commit/key_guard.hpp"

#include "core/key.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

using Attempt = KeyLocks::Attempt;

std::vector<std::string> lock_names(const Job& job) {
  std::vector<std::string> names;
  if (!job.about.request_key.empty()) names.push_back(job.about.request_key);
  for (const auto key : job.keys()) names.push_back(index_key(key));
  return names;
}

/// Also the name of its counting attempt, if it can have run before.
std::vector<std::string> attempt_names(const Job& job) {
  auto names = lock_names(job);
  if (job.about.isolate && job.is_durable()) names.push_back(counting_attempt(job, "").key);
  return names;
}

/// A row without starts only reserves its key for an open call; see KeyGuard::end_attempt().
bool is_reservation(const Attempt& attempt) { return attempt.starts == 0; }

/// The row counts crashes of this job that the job does not know yet.
bool has_new_crashes(const Attempt& attempt, const Job& job) {
  if (attempt.job != job.about.id || !job.needs_run()) return false;
  return CrashCount::of(attempt).total() > job.attempt.crashes().total();
}

/// How long the interrupted job still pauses. Jobs that ended together restart one by one, to find the cause.
TimePoint::duration restart_delay(const Attempt& attempt, TimePoint now) {
  const bool cause_is_unknown = attempt.blame == KeyLocks::Blame::unknown || attempt.blame == KeyLocks::Blame::shared;
  if (!cause_is_unknown || CrashCount::of(attempt).unknown >= CrashCount::max_unknown) return {};
  return attempt.restart_at - now;
}

}  // namespace

KeyLocks::Attempt counting_attempt(const Job& job, const std::string& owner) {
  return {job.is_durable() ? "job\x1f" + job.about.id : job.about.request_key, job.about.id, owner};
}

bool Orphans::grace_is_over(const KeyLocks::Attempt& attempt, Instant now) {
  const auto name = attempt.owner + "\n" + attempt.job;
  const std::scoped_lock lock(mutex_);
  if (const auto* since = seen_.find(name)) return now >= *since + grace;
  seen_.put(name, now);
  return false;
}

std::map<std::string, KeyLocks::Attempt> attempts_of(const Job& job, const std::string& owner) {
  std::map<std::string, KeyLocks::Attempt> attempts;
  for (const auto& name : lock_names(job))
    attempts[name] = {.key = name, .job = job.about.id, .owner = owner, .starts = 1, .owner_is_alive = true};
  return attempts;
}

KeyGuard::KeyGuard(BatchOpening& opening, Orphans& orphans, std::span<const JobPtr> jobs, std::string owner,
                   std::uint32_t max_crashes)
    : opening_(opening), orphans_(orphans), owner_(std::move(owner)), max_crashes_(max_crashes) {
  std::vector<std::string> keys;
  for (const auto& job : jobs)
    for (auto& name : attempt_names(*job)) keys.push_back(std::move(name));
  found_ = opening.lock(keys);
}

const KeyLocks::Attempt* KeyGuard::find(const std::string& key) const {
  const auto found = found_.attempts.find(key);
  return found == found_.attempts.end() ? nullptr : &found->second;
}

bool KeyGuard::owns_attempts_of(const Job& job) const {
  return std::ranges::all_of(lock_names(job), [this](const std::string& name) {
    const auto* attempt = find(name);
    if (attempt == nullptr || is_reservation(*attempt)) return false;
    return attempt->owner == owner_;
  });
}

bool KeyGuard::admit(Job& job, const Clock& clock) {
  if (job.result.is_cancelled()) return true;
  if (job.attempt.exists()) {
    // The owner of an attempt needs no lock: a transaction that holds it sees the attempt and leaves the key alone.
    if (owns_attempts_of(job)) return true;
    job.attempt.lose();
  }
  if (found_.busy.empty() && found_.attempts.empty()) return true;
  for (const auto& name : attempt_names(job))
    if (!admit_to(name, job, clock)) return false;
  return true;
}

bool KeyGuard::admit_to(const std::string& key, Job& job, const Clock& clock) {
  if (found_.busy.contains(key)) {
    job.attempt.block("");
    return false;
  }
  const auto* attempt = find(key);
  if (attempt == nullptr || is_reservation(*attempt)) return true;
  if (attempt->owner == owner_) {  // this instance's scheduler keeps its own jobs apart
    // The row may carry crashes from before it was taken over. They are read while this instance has its lease.
    if (attempt->owner_is_alive && has_new_crashes(*attempt, job)) job.attempt.note_crashes(CrashCount::of(*attempt));
    return true;
  }
  if (attempt->running) {  // another instance has it, is alive, and is within the attempt's time
    // A caller learns at once that its request is in progress.
    if (key == job.about.request_key && !job.is_durable()) job.result.cancel();
    job.attempt.block(attempt->job);
    return false;
  }
  // The attempt's instance is dead, and the job that it has interrupted goes first.
  if (attempt->job == job.about.id) return resume_interrupted(*attempt, job, clock);
  if (may_replace_orphan(*attempt, clock)) return true;
  job.attempt.block(attempt->job);
  return false;
}

bool KeyGuard::may_replace_orphan(const KeyLocks::Attempt& attempt, const Clock& clock) {
  if (restart_delay(attempt, clock.now()).count() > 0) return false;
  return orphans_.grace_is_over(attempt, clock.steady());
}

bool KeyGuard::resume_interrupted(const KeyLocks::Attempt& attempt, Job& job, const Clock& clock) {
  if (!job.needs_run()) return true;
  const bool is_news = has_new_crashes(attempt, job);
  if (job.attempt.was_interrupted() && !is_news) return true;

  job.attempt.note_interruption();
  const auto crashes = CrashCount::of(attempt);
  if (is_news) job.attempt.note_crashes(crashes);
  if (auto failure = job.attempt.crashes().failure(max_crashes_, "step " + job.step_name())) {
    failure->step = job.step_name();
    job.result.set_failure(std::move(*failure));
  } else if (attempt.blame == KeyLocks::Blame::own && crashes.own > 1) {
    // It has crashed more than once, and is likely to again. The jobs that it has interrupted get a head start.
    job.retries.wait_until(clock.steady() + std::chrono::seconds(3));
  } else if (const auto delay = restart_delay(attempt, clock.now()); delay.count() > 0) {
    job.retries.wait_until(clock.steady() + delay);
  }
  return false;
}

void KeyGuard::begin_attempt(Job& job, TimePoint now, std::chrono::milliseconds timeout) {
  job.attempt.begin();
  const Attempt blank{.job = job.about.id, .owner = owner_, .expires_at = now + timeout + Orphans::grace};
  auto attempt = job.attempt.crashes().into(blank, now);
  // A command may never come again, and its key would wait for nothing.
  if (!job.is_durable()) attempt.restart_at = now;
  for (auto& name : lock_names(job)) {
    attempt.key = std::move(name);
    begun_.push_back(attempt);
  }
}

void KeyGuard::end_attempt(const Job& job, TimePoint now) {
  constexpr std::chrono::hours longest_retry_delay{2};
  // The abandoned thread may still end the process. This row counts that against the job, without reserving its keys.
  if (job.attempt.has_timed_out()) {
    auto counting = job.attempt.crashes().into(counting_attempt(job, owner_), now);
    counting.expires_at = now + Orphans::grace;
    begun_.push_back(std::move(counting));
  }
  const bool has_failed = job.result.is_admitted() && job.result.failure() != nullptr;
  if (has_failed && job.has_open_call())
    for (auto& name : lock_names(job))
      begun_.push_back({std::move(name), job.about.id, owner_, 0, now + longest_retry_delay});
  if (found_.attempts.empty()) return;
  for (const auto& name : attempt_names(job))
    if (const auto* attempt = find(name); attempt != nullptr && ends_with_job(*attempt, job))
      ended_.push_back(*attempt);
}

bool KeyGuard::ends_with_job(const KeyLocks::Attempt& attempt, const Job& job) const {
  const bool is_its_own = attempt.job == job.about.id;
  if (is_reservation(attempt)) return is_its_own && job.result.is_admitted();
  // admit() has let the job replace the attempt of a dead instance, unless the job is cancelled.
  if (attempt.owner != owner_) return !job.result.is_cancelled();
  if (!is_its_own) return false;
  // A command without an attempt leaves the row under its request key, which counts an earlier run that timed out.
  return job.attempt.exists() || attempt.key != job.about.request_key;
}

void KeyGuard::share_blame_for_crashes() {
  std::set<std::string> crashed;
  for (const auto& [key, attempt] : found_.attempts) {
    if (attempt.owner_is_alive || is_reservation(attempt)) continue;
    if (attempt.blame != KeyLocks::Blame::unknown || crashed.contains(attempt.owner)) continue;
    crashed.insert(attempt.owner);
    opening_.locks().share_blame(attempt.owner);
  }
}

void KeyGuard::write() {
  share_blame_for_crashes();
  opening_.end_attempts(ended_);
  // A statement cannot write one key twice. The later job's row counts.
  std::set<std::string> written;
  std::ranges::reverse(begun_);
  std::erase_if(begun_, [&](const auto& attempt) { return !written.insert(attempt.key).second; });
  if (!begun_.empty()) opening_.locks().begin(begun_);
}

}  // namespace quadrille::runtime
