#include "runtime/engine/key_guard.hpp"

#include "core/key.hpp"
#include "runtime/engine/crash_search.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

std::vector<std::string> lock_names(const Job& job) {
  std::vector<std::string> names;
  if (!job.about.request_key.empty()) names.push_back(job.about.request_key);
  for (const auto key : job.keys()) names.push_back(index_key(key));
  return names;
}

}  // namespace

Instant Orphans::first_seen(const KeyLocks::Attempt& attempt, Instant now) {
  const auto name = attempt.owner + "\n" + attempt.job;
  const std::scoped_lock lock(mutex_);
  if (const auto* since = seen_.find(name)) return *since;
  seen_.put(name, now);
  return now;
}

KeyGuard::KeyGuard(KeyLocks& locks, Orphans& orphans, std::span<const JobPtr> jobs, std::string owner,
                   std::uint32_t max_crashes)
    : locks_(locks), orphans_(orphans), owner_(std::move(owner)), max_crashes_(max_crashes) {
  std::vector<std::string> keys;
  for (const auto& job : jobs)
    for (auto& name : lock_names(*job)) keys.push_back(std::move(name));
  found_ = locks.lock(keys);
}

bool KeyGuard::admit(Job& job, Instant now) {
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
      std::ranges::all_of(names, [&](const std::string& name) { return admit_to(name, job, now); }))
    return true;
  refused_.insert(job.about.key);
  return false;
}

bool KeyGuard::admit_to(const std::string& key, Job& job, Instant now) {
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
  const auto seen = orphans_.first_seen(attempt, now);
  if (attempt.job != job.about.id)
    return now >= seen + longest_restart_delay(attempt) + Orphans::grace || block(attempt.job);
  state.calls.interrupted_without_journal |= !attempt.owner.ends_with(keeps_call_records);
  if (!job.needs_run() || state.interruptions >= attempt.starts) return true;
  state.interruptions = attempt.starts;
  state.blame = attempt.blame;
  if (attempt.starts >= max_crashes_ && attempt.blame == KeyLocks::Blame::own)
    state.failure = Failure{Failure::Kind::crashed,
                            "the process ended " + std::to_string(attempt.starts) + " times while step " +
                                job.step_name() + " ran; fix the crash, then retry",
                            ReasonClass::technical, job.step_name()};
  else
    state.not_before = seen + restart_delay(attempt);
  return false;  // the scheduler plans it again
}

void KeyGuard::begin_attempt(Job& job, TimePoint expires_at) {
  using Blame = KeyLocks::Blame;
  auto& state = job.state;
  state.has_attempt = true;
  for (auto& name : lock_names(job))
    begun_.push_back({.key = std::move(name),
                      .job = job.about.id,
                      .owner = owner_,
                      .starts = state.interruptions + (state.blame == Blame::other ? 0 : 1),
                      .expires_at = expires_at,
                      .blame = state.is_exclusive ? Blame::own : Blame::unknown});
}

void KeyGuard::restore_attempt(const Job& job, TimePoint expires_at) {
  for (auto& name : lock_names(job)) {
    const auto other = found_.attempts.find(name);
    if (found_.busy.contains(name) || (other != found_.attempts.end() && other->second.job != job.about.id)) continue;
    begun_.push_back({std::move(name), job.about.id, owner_, job.state.interruptions + 1, expires_at});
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
