#include "runtime/engine/key_guard.hpp"

#include "core/key.hpp"
#include "runtime/engine/crash_search.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

/// It was written after the crash, and had no duration. It protects no run, so other jobs need not wait for it.
bool only_counts(const KeyLocks::Attempt& attempt) {
  return attempt.blame == KeyLocks::Blame::own && attempt.expires_at == attempt.restart_at;
}

std::vector<std::string> lock_names(const Job& job) {
  std::vector<std::string> names;
  if (!job.about.request_key.empty()) names.push_back(job.about.request_key);
  for (const auto key : job.keys()) names.push_back(index_key(key));
  return names;
}

/// With its current run. A run that another job's crash has ended does not count.
std::uint32_t starts_of(const Job& job) {
  return job.state.interruptions + (job.state.blame == KeyLocks::Blame::other ? 0 : 1);
}

}  // namespace

bool Orphans::grace_is_over(const KeyLocks::Attempt& attempt, Instant now) {
  const auto name = attempt.owner + "\n" + attempt.job;
  const std::scoped_lock lock(mutex_);
  if (const auto* since = seen_.find(name)) return now >= *since + grace;
  seen_.put(name, now);
  return false;
}

void Orphans::restart_grace() {
  const std::scoped_lock lock(mutex_);
  seen_.clear();
}

KeyGuard::KeyGuard(KeyLocks& locks, Orphans& orphans, std::span<const JobPtr> jobs, std::string owner,
                   std::uint32_t max_crashes)
    : locks_(locks), orphans_(orphans), owner_(std::move(owner)), max_crashes_(max_crashes) {
  std::vector<std::string> keys;
  for (const auto& job : jobs)
    for (auto& name : lock_names(*job)) keys.push_back(std::move(name));
  found_ = locks.lock(keys);
}

bool KeyGuard::admit(Job& job, const Clock& clock) {
  if (refused_.contains(job.about.key)) return false;
  if (job.state.cancelled) return true;
  const auto names = lock_names(job);
  job.state.has_attempt =
      job.state.has_attempt && std::ranges::all_of(names, [this](const std::string& name) {
        const auto attempt = found_.attempts.find(name);
        return attempt != found_.attempts.end() && attempt->second.owner == owner_ && attempt->second.starts > 0;
      });
  // The owner of an attempt needs no lock: a transaction that holds it sees the attempt and leaves the key alone.
  if (job.state.has_attempt ||
      std::ranges::all_of(names, [&](const std::string& name) { return admit_to(name, job, clock); }))
    return true;
  refused_.insert(job.about.key);
  return false;
}

bool KeyGuard::admit_to(const std::string& key, Job& job, const Clock& clock) {
  auto& state = job.state;
  const auto block = [&](const std::string& by) {
    job.advance(Move::block);
    state.blocked_by = by;
    return false;
  };
  if (found_.busy.contains(key)) return block("");
  const auto place = found_.attempts.find(key);
  if (place == found_.attempts.end() || place->second.owner == owner_ || place->second.starts == 0) return true;
  const auto& attempt = place->second;
  if (attempt.running) {
    // A caller learns that its request is in progress.
    state.cancelled = key == job.about.request_key && !job.source.traits.durable;
    return block(attempt.job);
  }
  const auto now = clock.steady();
  const auto delay =
      attempt.blame == KeyLocks::Blame::unknown ? attempt.restart_at - clock.now() : TimePoint::duration{};
  if (attempt.job != job.about.id)
    return only_counts(attempt) || (delay.count() <= 0 && orphans_.grace_is_over(attempt, now)) || block(attempt.job);
  state.calls.interrupted_without_journal |= !attempt.owner.ends_with(keeps_call_records);
  if (!job.needs_run() || state.interruptions >= attempt.starts) return true;
  state.interruptions = attempt.starts;
  state.blame = attempt.blame;
  if (attempt.starts >= max_crashes_ && attempt.blame == KeyLocks::Blame::own)
    state.failure = Failure{Failure::Kind::crashed,
                            std::string(crash_reason) + std::to_string(attempt.starts) + " times while step " +
                                job.step_name() + " ran; fix the crash, then retry",
                            ReasonClass::technical, job.step_name()};
  else if (attempt.blame == KeyLocks::Blame::own)
    state.not_before = now + std::chrono::seconds(3);  // the jobs that it has interrupted go first
  else if (delay.count() > 0)
    state.not_before = now + delay;
  return false;  // the scheduler plans it again
}

void KeyGuard::begin_attempt(Job& job, TimePoint now, std::chrono::milliseconds timeout) {
  using Blame = KeyLocks::Blame;
  job.state.has_attempt = true;
  // A command may never come again, and its key would wait for nothing.
  const auto restart_at = job.source.traits.durable ? now + restart_delay(starts_of(job)) : now;
  for (auto& name : lock_names(job))
    begun_.push_back({.key = std::move(name),
                      .job = job.about.id,
                      .owner = owner_,
                      .starts = starts_of(job),
                      .expires_at = now + timeout + Orphans::grace,
                      .blame = job.state.is_exclusive ? Blame::own : Blame::unknown,
                      .restart_at = restart_at});
}

void KeyGuard::count_crash(const Job& job, TimePoint now) {
  for (auto& name : lock_names(job)) {
    auto expires_at = now;
    if (const auto place = found_.attempts.find(name); place != found_.attempts.end()) {
      const auto& attempt = place->second;
      if (attempt.job != job.about.id || attempt.starts >= starts_of(job) ||
          (attempt.starts > 0 && attempt.owner != owner_))
        continue;
      expires_at = attempt.expires_at;
    }
    begun_.push_back({.key = std::move(name),
                      .job = job.about.id,
                      .owner = owner_,
                      .starts = starts_of(job),
                      .expires_at = expires_at,
                      .blame = KeyLocks::Blame::own,
                      .restart_at = now});
  }
}

void KeyGuard::end_attempt(const Job& job, bool admitted) {
  if (found_.attempts.empty()) return;
  for (const auto& name : lock_names(job)) {
    const auto place = found_.attempts.find(name);
    if (place == found_.attempts.end()) continue;
    const auto& attempt = place->second;
    const bool own = attempt.owner == owner_;
    if (attempt.starts == 0 ? admitted && attempt.job == job.about.id
        : own               ? job.state.has_attempt || name != job.about.request_key
                            : !job.state.cancelled)
      ended_.push_back(attempt);
  }
}

void KeyGuard::reserve(const Job& job, TimePoint now) {
  constexpr std::chrono::hours longest_retry_delay{2};
  for (auto& name : lock_names(job))
    begun_.push_back({std::move(name), job.about.id, owner_, 0, now + longest_retry_delay});
}

void KeyGuard::write() {
  if (!ended_.empty()) locks_.end(ended_);
  // A statement cannot write one key twice. The later job's row counts.
  std::set<std::string> written;
  std::ranges::reverse(begun_);
  std::erase_if(begun_, [&](const auto& attempt) { return !written.insert(attempt.key).second; });
  if (!begun_.empty()) locks_.begin(begun_);
}

}  // namespace quadrille::runtime
