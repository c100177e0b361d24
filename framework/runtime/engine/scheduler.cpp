#include "runtime/engine/scheduler.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

/// A batch copies its events several times, and libpq never shrinks the buffers of a connection.
constexpr std::size_t max_batch_bytes = 4U << 20U;

}  // namespace

void Scheduler::add(JobPtr job, Instant now) {
  auto& queue = queues_[job->about.key];
  auto& load = loads_[&job->source];
  ++size_;
  ++load.jobs;
  load.bytes += job->about.bytes;
  queue.entries.push_back({std::move(job), now});
  if (queue.entries.size() == 1) make_idle(queue);
}

void Scheduler::make_idle(Queue& queue) {
  const auto& job = *queue.entries.front().job;
  const auto work = !job.needs_run()          ? Lane::Work::record
                    : job.state.busy_runs > 0 ? Lane::Work::run_busy
                    : job.runs_alone()        ? Lane::Work::run_alone
                                              : Lane::Work::run;
  auto lane = std::ranges::find_if(lanes_, [&](const Lane& other) {
    return other.source == &job.source && other.work == work && other.steps == job.about.steps;
  });
  if (lane == lanes_.end()) lane = lanes_.insert(lanes_.begin(), {&job.source, job.about.steps, work});
  lane->queues.push_back(&queue);
  queue.turn = ++turns_;
}

std::vector<JobPtr> Scheduler::take(const Demand& demand, Instant now) {
  constexpr std::size_t max_keys = 500;  // each needs a place in PostgreSQL's shared lock table
  struct Cursor {
    std::list<Lane>::iterator lane;
    std::list<Queue*>::iterator next;
  };
  std::list<Cursor> cursors;
  for (auto lane = lanes_.begin(); lane != lanes_.end(); ++lane)
    if (!lane->queues.empty()) cursors.push_back({lane, lane->queues.begin()});
  std::map<std::uint64_t, std::vector<JobPtr>> taken;
  auto left = demand;
  std::size_t bytes = 0;
  while (!cursors.empty() && bytes < max_batch_bytes && left.max_jobs > 0 && taken.size() < max_keys) {
    auto& [lane, next] = cursors.front();
    auto& queue = **next;
    std::vector<JobPtr> jobs;
    const bool is_other_key = !demand.only_key.empty() && demand.only_key != queue.entries.front().job->about.key;
    const bool goes_on = is_other_key || take_from(queue, left, now, jobs);
    const bool served = !jobs.empty();
    next = served ? lane->queues.erase(next) : std::next(next);
    if (served) {
      for (const auto& job : jobs) bytes += job->about.bytes;
      left.max_jobs -= jobs.size();
      taken[queue.turn] = std::move(jobs);
      lanes_.splice(lanes_.end(), lanes_, lane);
    }
    if (!goes_on || next == lane->queues.end())
      cursors.pop_front();
    else if (served)
      cursors.splice(cursors.end(), cursors, cursors.begin());
  }
  std::vector<JobPtr> all;
  for (auto& [turn, jobs] : taken) std::ranges::move(jobs, std::back_inserter(all));
  return all;
}

bool Scheduler::take_from(Queue& queue, const Demand& demand, Instant now, std::vector<JobPtr>& jobs) {
  std::size_t bytes = 0;
  for (auto& entry : queue.entries) {
    auto& job = *entry.job;
    if (std::exchange(bytes, bytes + job.about.bytes) >= max_batch_bytes) break;
    if (jobs.size() == demand.max_jobs || job.state.not_before > now) break;
    const auto move = !job.needs_run()           ? Move::record
                      : !profiles_.isolates(job) ? Move::batch
                      : job.may_be_set_aside()   ? Move::defer
                                                 : Move::launch;
    const bool launch = move == Move::launch;
    if (!keys_are_free(entry, launch) || (launch && (queue.taken > 0 || !demand.may_launch))) break;
    const bool runs = (launch || move == Move::batch) && !job.about.steps.empty();
    if (runs && !crashes_.may_start(job, now)) break;
    if (launch && !profiles_.reserve(job, now)) {
      crashes_.returned(job, false);
      return false;
    }
    if (runs) crashes_.started(job, now);
    take_keys(entry, launch);
    job.advance(move);
    entry.taken = true;
    entry.taken_at = now;
    entry.reserved = launch;
    ++queue.taken;
    jobs.push_back(entry.job);
    if (move == Move::defer) continue;
    if (launch || job.state.has_attempt || job.about.isolate) break;  // later jobs depend on its commit
  }
  return true;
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

void Scheduler::settle(const JobPtr& job) {
  auto& queue = queues_.at(job->about.key);
  auto& entries = queue.entries;
  const auto entry = std::ranges::find(entries, job, &Entry::job);
  if (std::exchange(entry->reserved, false)) profiles_.release(*job, job->state.has_attempt);
  entry->taken = false;
  crashes_.returned(*job, false);
  if (!job->state.has_attempt) release_keys(*entry);
  if (job->has_left()) erase(queue, entry);
  if (--queue.taken > 0) return;
  if (entries.empty()) {
    queues_.erase(job->about.key);
    return;
  }
  if (const auto& head = *entries.front().job; head.stage() == Stage::blocked) {
    // An interrupted job goes before the jobs that wait for it.
    const auto awaited =
        std::ranges::find_if(entries, [&](const Entry& other) { return other.job->about.id == head.state.blocked_by; });
    if (awaited != entries.end()) entries.splice(entries.begin(), entries, awaited);
  }
  make_idle(queue);
}

std::list<Scheduler::Entry>::iterator Scheduler::erase(Queue& queue, std::list<Entry>::iterator entry) {
  release_keys(*entry);
  crashes_.returned(*entry->job, true);
  --size_;
  auto& load = loads_[&entry->job->source];
  --load.jobs;
  load.bytes -= entry->job->about.bytes;
  return queue.entries.erase(entry);
}

std::vector<JobPtr> Scheduler::remove_if(const std::function<bool(Job&)>& matches) {
  std::vector<JobPtr> removed;
  for (auto& [key, queue] : queues_)
    for (auto entry = queue.entries.begin(); entry != queue.entries.end();) {
      const bool remove = !entry->taken && matches(*entry->job);
      if (remove) removed.emplace_back(entry->job)->advance(Move::finish);
      entry = remove ? erase(queue, entry) : std::next(entry);
    }
  if (!removed.empty()) rebuild_lanes();
  return removed;
}

std::vector<JobPtr> Scheduler::remove_held_up(Instant since, const std::function<bool(const Job&)>& matches) {
  const auto may_leave = [&](const Entry& entry) {
    return !entry.taken && entry.job->needs_run() && !entry.job->state.has_attempt && matches(*entry.job);
  };
  std::vector<JobPtr> removed;
  for (auto& [key, queue] : queues_) {
    auto entry = std::ranges::find_if(queue.entries, may_leave);
    if (entry == queue.entries.end() || entry->added > since) continue;
    // A queue that only waits for the next batch moves on by itself.
    const auto& head = queue.entries.front();
    if (head.taken
            ? !head.reserved && head.taken_at > since
            : !profiles_.isolates(*head.job) && head.job->stage() != Stage::blocked && keys_are_free(head, false))
      continue;
    while (entry != queue.entries.end()) {
      const bool leaves = may_leave(*entry);
      if (leaves) removed.emplace_back(entry->job)->advance(Move::defer);
      entry = leaves ? erase(queue, entry) : std::next(entry);
    }
  }
  if (!removed.empty()) rebuild_lanes();
  return removed;
}

/// A queue that has lost its first job may belong to another lane now.
void Scheduler::rebuild_lanes() {
  std::map<std::uint64_t, Queue*> idle;
  for (auto& lane : lanes_)
    for (auto* queue : std::exchange(lane.queues, {}))
      if (!queue->entries.empty()) idle[queue->turn] = queue;
  for (const auto& [turn, queue] : idle) make_idle(*queue);
  std::erase_if(queues_, [](const auto& queue) { return queue.second.entries.empty(); });
}

bool Scheduler::needs_batch(std::size_t batch_size, Instant now) const {
  constexpr std::chrono::milliseconds longest_wait{50};
  constexpr std::size_t enough_jobs = 32;  // fewer than a consumer's window, so that a backlog never waits
  std::size_t jobs = 0;
  for (const auto& lane : lanes_)
    for (const auto* queue : lane.queues)
      for (const auto& entry : queue->entries)
        if (!entry.job->about.may_wait || now >= entry.added + longest_wait ||
            ++jobs >= std::min(batch_size, enough_jobs))
          return true;
  return false;
}

std::optional<Instant> Scheduler::next_start() const {
  std::optional<Instant> next;
  for (const auto& lane : lanes_)
    for (const auto* queue : lane.queues)
      next = std::min(next.value_or(Instant::max()), queue->entries.front().job->state.not_before);
  return next;
}

}  // namespace quadrille::runtime
