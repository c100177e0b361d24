#include "runtime/engine/key_guard.hpp"

#include "core/key.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

std::vector<std::string> lock_names(const Job& job) {
  std::vector<std::string> names;
  if (!job.about.request_key.empty()) names.push_back(job.about.request_key);
  for (const auto key : job.keys()) names.push_back(index_key(key));
  return names;
}

/// Also the name of its counting attempt, if it can have run before.
std::vector<std::string> attempt_names(const Job& job) {
  auto names = lock_names(job);
  if (job.about.isolate && job.source.traits.durable) names.push_back(counting_attempt(job, "").key);
  return names;
}

}  // namespace

KeyLocks::Attempt counting_attempt(const Job& job, const std::string& owner) {
  return {job.source.traits.durable ? "job\x1f" + job.about.id : job.about.request_key, job.about.id, owner};
}

bool Orphans::grace_is_over(const KeyLocks::Attempt& attempt, Instant now) {
  const auto name = attempt.owner + "\n" + attempt.job;
  const std::scoped_lock lock(mutex_);
  if (const auto* since = seen_.find(name)) return now >= *since + grace;
  seen_.put(name, now);
  return false;
}

KeyGuard::KeyGuard(KeyLocks& locks, Orphans& orphans, std::span<const JobPtr> jobs, std::string owner,
                   std::uint32_t max_crashes, bool trusts_attempts, Pipeline* pipeline)
    : locks_(locks),
      orphans_(orphans),
      owner_(std::move(owner)),
      max_crashes_(max_crashes),
      trusts_attempts_(trusts_attempts) {
  for (const auto& job : jobs) {
    if (!trusts_attempts && (pipeline == nullptr || !job->state.has_attempt)) continue;
    for (const auto& name : lock_names(*job))
      found_.attempts[name] = {.key = name, .job = job->about.id, .owner = owner_, .starts = 1, .owner_is_alive = true};
  }
  if (trusts_attempts) return;
  std::vector<std::string> keys;
  for (const auto& job : jobs)
    for (auto& name : attempt_names(*job)) keys.push_back(std::move(name));
  if (pipeline != nullptr)
    pipeline->assume_locked(keys, found_.attempts);
  else
    found_ = locks.lock(keys);
}

bool KeyGuard::admit(Job& job, const Clock& clock) {
  auto& state = job.state;
  if (state.cancelled) return true;
  state.has_attempt =
      state.has_attempt && std::ranges::all_of(lock_names(job), [this](const std::string& name) {
        const auto attempt = found_.attempts.find(name);
        return attempt != found_.attempts.end() && attempt->second.owner == owner_ && attempt->second.starts > 0;
      });
  // The owner of an attempt needs no lock: a transaction that holds it sees the attempt and leaves the key alone.
  return state.has_attempt || (found_.busy.empty() && found_.attempts.empty()) ||
         std::ranges::all_of(attempt_names(job), [&](const std::string& name) { return admit_to(name, job, clock); });
}

bool KeyGuard::admit_to(const std::string& key, Job& job, const Clock& clock) {
  auto& state = job.state;
  const auto block = [&](const std::string& by) {
    state.is_blocked = true;
    state.blocked_by = by;
    return false;
  };
  if (found_.busy.contains(key)) return block("");
  const auto place = found_.attempts.find(key);
  if (place == found_.attempts.end() || place->second.starts == 0) return true;
  const auto& attempt = place->second;
  const auto crashes = CrashCount::of(attempt);
  const bool is_news = attempt.job == job.about.id && job.needs_run() && crashes.total() > state.crashes.total();
  if (attempt.owner == owner_) {
    if (is_news && attempt.owner_is_alive) state.crashes = crashes;
    return true;
  }
  if (attempt.running) {
    // A caller learns that its request is in progress.
    state.cancelled = key == job.about.request_key && !job.source.traits.durable;
    return block(attempt.job);
  }
  const auto now = clock.steady();
  const bool is_unknown = attempt.blame == KeyLocks::Blame::unknown || attempt.blame == KeyLocks::Blame::shared;
  const auto delay = is_unknown && crashes.unknown < CrashCount::max_unknown ? attempt.restart_at - clock.now()
                                                                             : TimePoint::duration{};
  if (attempt.job != job.about.id)
    return (delay.count() <= 0 && orphans_.grace_is_over(attempt, now)) || block(attempt.job);
  state.calls.interrupted_without_journal |= !attempt.owner.ends_with(keeps_call_records);
  if (!job.needs_run() || (std::exchange(state.was_interrupted, true) && !is_news)) return true;
  if (is_news) state.crashes = crashes;
  state.failure = state.crashes.failure(max_crashes_, "step " + job.step_name());
  if (state.failure)
    state.failure->step = job.step_name();
  else if (attempt.blame == KeyLocks::Blame::own && crashes.own > 1)
    state.not_before = now + std::chrono::seconds(3);  // the jobs that it has interrupted go first
  else if (delay.count() > 0)
    state.not_before = now + delay;
  return false;  // the scheduler plans it again
}

void KeyGuard::begin_attempt(Job& job, TimePoint now, std::chrono::milliseconds timeout) {
  job.state.has_attempt = true;
  auto attempt =
      job.state.crashes.into({.job = job.about.id, .owner = owner_, .expires_at = now + timeout + Orphans::grace}, now);
  // A command may never come again, and its key would wait for nothing.
  if (!job.source.traits.durable) attempt.restart_at = now;
  for (auto& name : lock_names(job)) begun_.emplace_back(attempt).key = std::move(name);
}

void KeyGuard::end_attempt(const Job& job, bool admitted, TimePoint now) {
  constexpr std::chrono::hours longest_retry_delay{2};
  if (job.state.has_timed_out)
    begun_.emplace_back(job.state.crashes.into(counting_attempt(job, owner_), now)).expires_at = now + Orphans::grace;
  if (admitted && job.state.failure && job.has_open_call())
    for (auto& name : lock_names(job))
      begun_.push_back({std::move(name), job.about.id, owner_, 0, now + longest_retry_delay});
  if (found_.attempts.empty()) return;
  for (const auto& name : attempt_names(job)) {
    const auto place = found_.attempts.find(name);
    if (place == found_.attempts.end()) continue;
    const auto& attempt = place->second;
    const bool is_its = attempt.job == job.about.id;
    if (attempt.starts == 0       ? admitted && is_its
        : attempt.owner == owner_ ? is_its && (job.state.has_attempt || name != job.about.request_key)
                                  : !job.state.cancelled)
      ended_.push_back(attempt);
  }
}

void KeyGuard::write() {
  std::set<std::string> crashed;
  for (const auto& [key, attempt] : found_.attempts)
    if (!attempt.owner_is_alive && attempt.starts > 0 && attempt.blame == KeyLocks::Blame::unknown &&
        crashed.insert(attempt.owner).second)
      locks_.share_blame(attempt.owner);
  if (trusts_attempts_)
    locks_.end_or_fail(ended_);
  else if (!ended_.empty())
    locks_.end(ended_);
  // A statement cannot write one key twice. The later job's row counts.
  std::set<std::string> written;
  std::ranges::reverse(begun_);
  std::erase_if(begun_, [&](const auto& attempt) { return !written.insert(attempt.key).second; });
  if (!begun_.empty()) locks_.begin(begun_);
}

}  // namespace quadrille::runtime
