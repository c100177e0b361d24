#include "runtime/engine/scheduler.hpp"

#include <algorithm>

namespace quadrille::runtime {

void Scheduler::add(JobPtr job) {
  auto& queue = queues_[job->about.key];
  if (queue.entries.empty()) idle_.push_back(&queue);
  ++size_;
  bytes_ += job->about.bytes;
  queue.entries.push_back({std::move(job)});
}

std::vector<JobPtr> Scheduler::take(const Demand& demand, Instant now) {
  constexpr std::size_t max_keys = 500;  // each needs a place in PostgreSQL's shared lock table
  std::vector<JobPtr> jobs;
  std::size_t keys = 0;
  for (auto place = idle_.begin(); place != idle_.end() && jobs.size() < demand.max_jobs && keys < max_keys;) {
    auto& queue = **place;
    if (demand.only_key.empty() || demand.only_key == queue.entries.front().job->about.key)
      take_from(queue, demand, now, jobs);
    keys += queue.taken > 0 ? 1 : 0;
    place = queue.taken > 0 ? idle_.erase(place) : std::next(place);
  }
  return jobs;
}

void Scheduler::take_from(Queue& queue, const Demand& demand, Instant now, std::vector<JobPtr>& jobs) {
  for (auto& entry : queue.entries) {
    auto& job = *entry.job;
    if (jobs.size() == demand.max_jobs || job.state.not_before > now) return;
    const bool launch = job.needs_run() && profiles_.isolates(job);
    if (!keys_are_free(entry, launch)) return;
    if (launch && (queue.taken > 0 || !demand.may_launch || !reserve(job, now))) return;
    take_keys(entry, launch);
    job.state.plan = launch ? Job::Plan::launch : job.needs_run() ? Job::Plan::run : Job::Plan::record;
    job.state.fate = Job::Fate::again;
    entry.taken = true;
    entry.reserved = launch;
    ++queue.taken;
    jobs.push_back(entry.job);
    if (launch || job.state.has_attempt || job.about.isolate) return;  // later jobs depend on its commit
  }
}

bool Scheduler::keys_are_free(const Entry& entry, bool alone) const {
  return entry.has_keys || std::ranges::all_of(entry.job->keys(), [&](std::string_view key) {
           const auto use = keys_in_use_.find(key);
           return use == keys_in_use_.end() || (!alone && !use->second);
         });
}

void Scheduler::take_keys(Entry& entry, bool alone) {
  if (std::exchange(entry.has_keys, true)) return;
  for (const auto key : entry.job->keys()) keys_in_use_.emplace(key, alone);
}

void Scheduler::release_keys(Entry& entry) {
  if (!std::exchange(entry.has_keys, false)) return;
  for (const auto key : entry.job->keys()) keys_in_use_.erase(keys_in_use_.find(key));
}

bool Scheduler::reserve(const Job& job, Instant now) {
  const bool suspect = job.state.interruptions >= suspect_after_;
  if (suspect && suspect_ != nullptr && now < suspect_since_ + hanging_after) return false;
  if (!profiles_.reserve(job, now)) return false;
  if (suspect) {
    suspect_ = &job;
    suspect_since_ = now;
  }
  return true;
}

void Scheduler::settle(const JobPtr& job) {
  auto& queue = queues_.at(job->about.key);
  auto& entries = queue.entries;
  const auto entry = std::ranges::find(entries, job, &Entry::job);
  if (std::exchange(entry->reserved, false)) profiles_.release(*job);
  entry->taken = false;
  if (!job->state.has_attempt) release_keys(*entry);
  const bool done = job->state.fate == Job::Fate::done;
  // The next suspect waits for this one's commit, or its crash would be charged to both.
  if (suspect_ == job.get() && (done || job->needs_run())) suspect_ = nullptr;
  if (done) erase(queue, entry);
  if (--queue.taken > 0) return;
  if (entries.empty()) {
    queues_.erase(job->about.key);
    return;
  }
  if (const auto& head = entries.front().job->state; head.fate == Job::Fate::blocked) {
    // An interrupted job goes before the jobs that wait for it.
    const auto awaited =
        std::ranges::find_if(entries, [&](const Entry& other) { return other.job->about.id == head.blocked_by; });
    if (awaited != entries.end()) entries.splice(entries.begin(), entries, awaited);
  }
  idle_.push_back(&queue);
}

std::list<Scheduler::Entry>::iterator Scheduler::erase(Queue& queue, std::list<Entry>::iterator entry) {
  release_keys(*entry);
  --size_;
  bytes_ -= entry->job->about.bytes;
  return queue.entries.erase(entry);
}

std::vector<JobPtr> Scheduler::remove_if(const std::function<bool(Job&)>& matches) {
  std::vector<JobPtr> removed;
  for (auto& [key, queue] : queues_)
    for (auto entry = queue.entries.begin(); entry != queue.entries.end();) {
      const bool remove = !entry->taken && matches(*entry->job);
      if (remove) removed.push_back(entry->job);
      entry = remove ? erase(queue, entry) : std::next(entry);
    }
  idle_.remove_if([](const Queue* queue) { return queue->entries.empty(); });
  std::erase_if(queues_, [](const auto& queue) { return queue.second.entries.empty(); });
  return removed;
}

std::optional<Instant> Scheduler::next_start() const {
  std::optional<Instant> next;
  for (const auto* queue : idle_)
    next = std::min(next.value_or(Instant::max()), queue->entries.front().job->state.not_before);
  return next;
}

}  // namespace quadrille::runtime
