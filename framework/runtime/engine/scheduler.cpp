#include "runtime/engine/scheduler.hpp"

#include <algorithm>

namespace quadrille::runtime {

void Scheduler::add(JobPtr job, Instant now) {
  auto& queue = queues_[job->about.key];
  auto& load = loads_[&job->source];
  ++size_;
  ++load.jobs;
  load.bytes += job->about.bytes;
  const auto gives_way = [&](const Entry& other) {
    const auto& about = other.job->about;
    const bool keeps_order =
        about.stream != job->about.stream || (other.job->source.traits.is_backlog && !job->source.traits.is_backlog);
    return job->about.cancels && !about.stream.category.empty() && keeps_order && !other.taken && !other.has_keys &&
           other.job->needs_run() && (about.steps.empty() || (!about.cancels && profiles_.has_limit(about.steps)));
  };
  auto place = std::find_if_not(queue.entries.rbegin(), queue.entries.rend(), gives_way).base();
  while (place != queue.entries.end() && place->job->about.steps.empty()) ++place;
  const bool leads = place == queue.entries.begin();
  queue.entries.insert(place, {std::move(job), now});
  if (!leads) return;
  if (queue.is_idle)
    for (auto& lane : lanes_) lane.queues.remove(&queue);
  make_idle(queue);
}

void Scheduler::make_idle(Queue& queue) {
  queue.is_idle = !queue.entries.front().taken;
  if (!queue.is_idle) return;
  const auto& job = *queue.entries.front().job;
  const bool has_begun = job.about.has_begun || job.state.has_attempt || job.has_copy;
  const auto work = !job.needs_run()          ? Lane::Work::record
                    : job.state.busy_runs > 0 ? Lane::Work::run_busy
                    : has_begun               ? Lane::Work::resume
                                              : Lane::Work::run;
  auto lane = std::ranges::find_if(lanes_, [&](const Lane& other) {
    return other.source == &job.source && other.work == work && other.steps == job.about.steps;
  });
  if (lane == lanes_.end()) lane = lanes_.insert(lanes_.begin(), {&job.source, job.about.steps, work});
  lane->queues.push_back(&queue);
  queue.turn = ++turns_;
}

std::vector<JobPtr> Scheduler::take(const Demand& demand, Instant now) {
  struct Cursor {
    std::list<Lane>::iterator lane;
    std::list<Queue*>::iterator next;
  };
  ++batches_;
  std::list<Cursor> cursors;
  for (auto lane = lanes_.begin(); lane != lanes_.end(); ++lane)
    if (!lane->queues.empty()) cursors.push_back({lane, lane->queues.begin()});
  std::map<std::uint64_t, std::vector<JobPtr>> taken;
  auto left = demand;
  std::size_t bytes = 0;
  const auto follows_backlog = [&](const Lane& lane) {
    const auto is_its_backlog = [&](const Cursor& other) {
      return other.lane->source->traits.is_backlog && other.lane->steps == lane.steps;
    };
    return !lane.source->traits.is_backlog && lane.work == Lane::Work::run && profiles_.has_limit(lane.steps) &&
           std::ranges::any_of(cursors, is_its_backlog);
  };
  while (!cursors.empty() && bytes < tuning_.max_batch_bytes && left.max_jobs > 0 &&
         taken.size() < tuning_.max_batch_keys) {
    auto& [lane, next] = cursors.front();
    if (follows_backlog(*lane)) {
      cursors.splice(cursors.end(), cursors, cursors.begin());
      continue;
    }
    auto& queue = **next;
    std::vector<JobPtr> jobs;
    const bool is_other_key = !demand.only_key.empty() && demand.only_key != queue.entries.front().job->about.key;
    const bool goes_on = is_other_key || take_from(queue, left, now, jobs);
    const bool served = !jobs.empty();
    next = served ? lane->queues.erase(next) : std::next(next);
    if (served) {
      for (const auto& job : jobs) bytes += job->about.bytes;
      queue.is_idle = false;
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
  using enum KeyUse::Purpose;
  std::size_t bytes = 0;
  bool is_loading = false;
  for (auto& entry : queue.entries) {
    if (entry.taken) break;
    auto& job = *entry.job;
    auto& state = job.state;
    if (std::exchange(bytes, bytes + job.about.bytes) >= tuning_.max_batch_bytes) break;
    if (jobs.size() == demand.max_jobs || state.not_before > now) break;
    const bool runs = job.needs_run() && (is_loading || !job.about.may_wait);
    const bool is_alone = runs && profiles_.isolates(job);
    const bool must_lead = is_alone || job.mode() >= Mode::leading || !job.about.command_key.empty();
    auto stage = !runs ? Stage::committing : must_lead && job.may_be_set_aside() ? Stage::deferring : Stage::loading;
    if (stage == Stage::loading) {
      // It has to see the rows that such a job stores.
      if (!jobs.empty() &&
          (jobs.back()->stage() == Stage::deferring || (jobs.back()->about.cancels && job.source.traits.is_backlog)))
        break;
      const bool leads = may_take_keys(entry, alone);
      if ((!leads && (must_lead || !may_take_keys(entry, chain))) || (is_alone && !demand.may_launch)) break;
      if (!profiles_.reserve(job, now)) return !jobs.empty();
      // An attempt also keeps other instances away from a key for which they compete.
      if (is_alone || state.has_attempt || (leads && (state.contentions > 0 || state.is_blocked)))
        stage = Stage::attempting;
      take_keys(entry, is_alone ? alone : chain);
      entry.reserved = is_loading = true;
    } else if (is_loading) {
      break;
    } else if (stage == Stage::committing && !job.about.may_wait) {
      if (!may_take_keys(entry, commit)) break;
      take_keys(entry, commit);
    }
    job.enter(stage);
    state.is_blocked = false;
    entry.taken = true;
    entry.is_alone = is_alone;
    entry.taken_at = now;
    jobs.push_back(entry.job);
  }
  return true;
}

bool Scheduler::may_take_keys(const Entry& entry, KeyUse::Purpose purpose) const {
  return entry.has_keys || std::ranges::all_of(entry.job->keys(), [&](std::string_view key) {
           const auto use = keys_in_use_.find(key);
           return use == keys_in_use_.end() || (purpose != KeyUse::Purpose::alone && use->second.purpose == purpose &&
                                                use->second.batch == batches_);
         });
}

void Scheduler::take_keys(Entry& entry, KeyUse::Purpose purpose) {
  if (std::exchange(entry.has_keys, true)) return;
  for (const auto key : entry.job->keys()) ++keys_in_use_.emplace(key, KeyUse{purpose, batches_}).first->second.jobs;
}

void Scheduler::release_keys(Entry& entry) {
  if (!std::exchange(entry.has_keys, false)) return;
  for (const auto key : entry.job->keys())
    if (const auto use = keys_in_use_.find(key); --use->second.jobs == 0) keys_in_use_.erase(use);
}

void Scheduler::settle(std::span<const JobPtr> jobs) {
  std::vector<decltype(queues_)::iterator> changed;
  for (const auto& job : jobs) {
    const auto place = queues_.find(job->about.key);
    auto& queue = place->second;
    const auto entry = std::ranges::find(queue.entries, job, &Entry::job);
    if (std::exchange(entry->reserved, false)) profiles_.release(*job, job->state.has_attempt && !job->was_skipped());
    entry->taken = false;
    if (job->stage() == Stage::done) erase(queue, entry);
    if (std::ranges::count(changed, place) == 0) changed.push_back(place);
  }
  for (const auto place : changed) {
    auto& queue = place->second;
    auto& entries = queue.entries;
    if (entries.empty()) {
      queues_.erase(place);
      continue;
    }
    if (const auto& head = entries.front(); !queue.is_idle && !head.taken && head.job->state.is_blocked) {
      // An interrupted job goes before the jobs that wait for it.
      const auto awaited = std::ranges::find_if(
          entries, [&](const Entry& other) { return other.job->about.id == head.job->state.blocked_by; });
      if (awaited != entries.end()) {
        // Its attempt has the key, so that of a job which it passes was never committed.
        for (auto passed = entries.begin(); passed != awaited; ++passed)
          if (!passed->taken) release_keys(*passed);
        entries.splice(entries.begin(), entries, awaited);
      }
    }
    // A result keeps its keys unless it waits for a job that may need them.
    bool waits = false;
    for (auto& entry : entries) {
      if (entry.taken) continue;
      waits |=
          entry.job->state.is_blocked || (!entry.job->about.may_wait && (!entry.has_keys || entry.job->needs_run()));
      if ((waits || entry.job->needs_run()) && !entry.job->state.has_attempt) release_keys(entry);
    }
    if (!queue.is_idle) make_idle(queue);
  }
}

std::list<Scheduler::Entry>::iterator Scheduler::erase(Queue& queue, std::list<Entry>::iterator entry) {
  release_keys(*entry);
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
      if (remove) removed.emplace_back(entry->job)->enter(Stage::done);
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
    if (head.taken ? !head.is_alone && head.taken_at > since
                   : !profiles_.isolates(*head.job) && !head.job->state.is_blocked &&
                         may_take_keys(head, KeyUse::Purpose::alone))
      continue;
    while (entry != queue.entries.end()) {
      const bool leaves = may_leave(*entry);
      if (leaves) removed.emplace_back(entry->job)->enter(Stage::deferring);
      entry = leaves ? erase(queue, entry) : std::next(entry);
    }
  }
  if (!removed.empty()) rebuild_lanes();
  return removed;
}

std::vector<JobPtr> Scheduler::delayed(Instant since) const {
  std::vector<JobPtr> jobs;
  for (const auto& [key, queue] : queues_)
    if (const auto& head = queue.entries.front();
        !head.taken && head.added <= since && head.job->state.not_before > since)
      jobs.push_back(head.job);
  return jobs;
}

std::map<std::string, std::size_t> Scheduler::ready_backlog(Instant now) const {
  const auto is_ready = [&](const Queue* queue) {
    const auto& head = queue->entries.front();
    return head.job->state.not_before <= now && !head.job->state.is_blocked &&
           may_take_keys(head, KeyUse::Purpose::alone);
  };
  std::map<std::string, std::size_t> counts;
  for (const auto& lane : lanes_)
    if (lane.source->traits.is_backlog && (lane.work == Lane::Work::run || lane.work == Lane::Work::resume))
      for (const auto& step : lane.steps) counts[step] += std::ranges::count_if(lane.queues, is_ready);
  return counts;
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

bool Scheduler::needs_batch(std::size_t batch_size, Instant now, ConnectionQueues queues) const {
  const auto may_wait = [&](const Job& job) {
    if (job.about.may_wait) return true;
    return job.needs_run() && profiles_.expects_own_transaction(job) &&
           (queues.of_all_steps || (queues.of_slow_steps && profiles_.habits_of(job).is_slow));
  };
  std::size_t jobs = 0;
  for (const auto& lane : lanes_)
    for (const auto* queue : lane.queues)
      for (const auto& entry : queue->entries)
        // A worker may be changing the state of a job that is taken.
        if (entry.taken || !may_wait(*entry.job) || now >= entry.added + tuning_.idle_event_wait ||
            ++jobs >= std::min(batch_size, tuning_.enough_idle_events))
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
