#include "runtime/engine/scheduling/scheduler.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

bool is_backlog(const Job& job) { return job.source.traits.is_backlog; }

/// The events of one stream keep their order. A delivery may still pass that stream's pending messages in the queue,
/// because the inbox then stores it behind them, where it supersedes them.
bool must_stay_in_order(const Job& queued, const Job& newcomer) {
  if (queued.about.stream != newcomer.about.stream) return false;
  return !is_backlog(queued) || is_backlog(newcomer);
}

/// The job cannot build on the uncommitted decisions of the jobs before it.
bool must_lead(const Job& job) { return job.about.must_lead || job.retries.mode() >= Mode::leading; }

/// `earlier` may store pending messages that the admission of `job` depends on, so it has to commit first.
bool needs_rows_of(const Job& job, const Job& earlier) {
  if (earlier.stage() == Stage::deferring) return true;
  return earlier.about.cancels && is_backlog(job);
}

/// An attempt keeps other instances away from a key for which they compete.
bool competes_with_other_instances(const Job& job) { return job.retries.has_competed() || job.attempt.is_blocked(); }

}  // namespace

void Scheduler::add(JobPtr job, Instant now) {
  auto& queue = queues_[job->about.key];
  auto& load = loads_[&job->source];
  ++size_;
  ++load.jobs;
  load.bytes += job->about.bytes;

  const auto place = place_for(*job, queue);
  const bool is_first = place == queue.entries.begin();
  queue.entries.insert(place, {std::move(job), now});
  if (!is_first) return;
  if (queue.is_idle)
    for (auto& lane : lanes_) lane.queues.remove(&queue);
  make_idle(queue);
}

std::list<Scheduler::Entry>::iterator Scheduler::place_for(const Job& newcomer, Queue& queue) const {
  auto place = queue.entries.end();
  while (place != queue.entries.begin() && may_pass(newcomer, *std::prev(place))) --place;
  // Events without a step are passed only on the way to one that has a step.
  while (place != queue.entries.end() && place->job->about.steps.empty()) ++place;
  return place;
}

bool Scheduler::may_pass(const Job& newcomer, const Entry& entry) const {
  const Job& queued = *entry.job;
  if (!newcomer.about.cancels) return false;
  const bool is_event = !queued.about.stream.category.empty();
  if (!is_event || must_stay_in_order(queued, newcomer)) return false;
  if (entry.taken || entry.has_keys) return false;
  if (!queued.needs_run()) return false;
  if (queued.about.steps.empty()) return true;
  return !queued.about.cancels && profiles_.has_limit(queued.about.steps);
}

Scheduler::Lane::Work Scheduler::work_of(const Job& job) {
  if (!job.needs_run()) return Lane::Work::record;
  if (job.retries.was_busy()) return Lane::Work::run_busy;
  const bool has_had_its_turn = job.about.has_begun || job.attempt.exists() || job.has_copy;
  return has_had_its_turn ? Lane::Work::resume : Lane::Work::run;
}

void Scheduler::make_idle(Queue& queue) {
  queue.is_idle = !queue.entries.front().taken;
  if (!queue.is_idle) return;
  const auto& job = *queue.entries.front().job;
  const auto work = work_of(job);
  auto lane = std::ranges::find_if(lanes_, [&](const Lane& other) {
    return other.source == &job.source && other.work == work && other.steps == job.about.steps;
  });
  if (lane == lanes_.end()) lane = lanes_.insert(lanes_.begin(), {&job.source, job.about.steps, work});
  lane->queues.push_back(&queue);
  queue.turn = ++turns_;
}

// The lanes take turns, and each gives one queue at a time, so that a backlog of one step cannot starve another.
std::vector<JobPtr> Scheduler::take(const Demand& demand, Instant now) {
  ++batches_;
  std::list<Cursor> cursors;  // the first one has the turn
  for (auto lane = lanes_.begin(); lane != lanes_.end(); ++lane)
    if (!lane->queues.empty()) cursors.push_back({lane, lane->queues.begin()});
  const auto end_turn = [&cursors] { cursors.splice(cursors.end(), cursors, cursors.begin()); };

  std::map<std::uint64_t, std::vector<JobPtr>> taken;  // by the turn of their queue
  auto left = demand;
  std::size_t bytes = 0;
  const auto has_room = [&] {
    return left.max_jobs > 0 && bytes < tuning_.max_batch_bytes && taken.size() < tuning_.max_batch_keys;
  };
  while (!cursors.empty() && has_room()) {
    auto& [lane, next] = cursors.front();
    if (waits_for_backlog(*lane, cursors)) {
      end_turn();
      continue;
    }
    auto& queue = **next;
    auto portion = take_from(queue, left, now);
    const bool is_served = !portion.jobs.empty();
    if (is_served) {
      bytes += portion.bytes;
      left.max_jobs -= portion.jobs.size();
      taken[queue.turn] = std::move(portion.jobs);
      queue.is_idle = false;
      next = lane->queues.erase(next);
      lanes_.splice(lanes_.end(), lanes_, lane);  // other lanes go first in the next batch
    } else {
      ++next;
    }
    if (portion.lane_is_at_its_limit || next == lane->queues.end())
      cursors.pop_front();
    else if (is_served)
      end_turn();
  }
  std::vector<JobPtr> all;
  for (auto& [turn, jobs] : taken) std::ranges::move(jobs, std::back_inserter(all));
  return all;
}

bool Scheduler::waits_for_backlog(const Lane& lane, const std::list<Cursor>& cursors) const {
  if (lane.source->traits.is_backlog || lane.work != Lane::Work::run) return false;
  if (!profiles_.has_limit(lane.steps)) return false;
  return std::ranges::any_of(cursors, [&](const Cursor& other) {
    return other.lane->source->traits.is_backlog && other.lane->steps == lane.steps;
  });
}

// The jobs of a queue keep their order, so the portion ends at the first one that cannot be taken.
Scheduler::Portion Scheduler::take_from(Queue& queue, const Demand& demand, Instant now) {
  Portion portion;
  if (!demand.only_key.empty() && demand.only_key != queue.entries.front().job->about.key) return portion;
  for (auto& entry : queue.entries) {
    if (portion.jobs.size() == demand.max_jobs || portion.bytes >= tuning_.max_batch_bytes) break;
    auto& job = *entry.job;
    if (entry.taken || job.retries.not_before() > now) break;
    const auto plan = plan_for(entry, portion, demand);
    if (!plan) break;
    if (plan->loads()) {  // its steps will run, so they count against their limits
      if (!profiles_.reserve(job, now)) {
        portion.lane_is_at_its_limit = portion.jobs.empty();
        break;
      }
      entry.reserved = true;
      portion.loads = true;
    }
    if (plan->keys) take_keys(entry, *plan->keys);
    job.enter(plan->stage);
    job.attempt.unblock();
    entry.taken = true;
    entry.is_alone = plan->is_alone;
    entry.taken_at = now;
    portion.jobs.push_back(entry.job);
    portion.bytes += job.about.bytes;
  }
  return portion;
}

std::optional<Scheduler::Plan> Scheduler::plan_for(const Entry& entry, const Portion& before,
                                                   const Demand& demand) const {
  const Job& job = *entry.job;
  // A job is never recorded before one that precedes it. Behind a job that loads, even an event without a step runs.
  if (before.loads && !job.needs_run()) return std::nullopt;
  if (!before.loads && job.can_be_recorded()) return plan_commit(entry);

  const bool is_alone = profiles_.isolates(job);
  const bool needs_own_turn = is_alone || must_lead(job);
  // The items of a fan-out share the queue of their stream. If each needs a turn of its own, they would run one after
  // the other. Each is therefore stored as pending, and returns in the queue of its own aggregate.
  if (needs_own_turn && job.may_be_set_aside()) {
    if (before.loads) return std::nullopt;
    return Plan{.stage = Stage::deferring, .is_alone = is_alone};
  }

  if (!before.jobs.empty() && needs_rows_of(job, *before.jobs.back())) return std::nullopt;
  const bool leads = may_take_keys(entry, Purpose::alone);
  if (is_alone) {
    if (!leads || !demand.may_launch) return std::nullopt;
    return Plan{.stage = Stage::attempting, .keys = Purpose::alone, .is_alone = true};
  }
  const bool may_follow = !needs_own_turn && may_take_keys(entry, Purpose::chain);
  if (!leads && !may_follow) return std::nullopt;
  const bool needs_attempt = job.attempt.exists() || (leads && competes_with_other_instances(job));
  return Plan{.stage = needs_attempt ? Stage::attempting : Stage::loading, .keys = Purpose::chain};
}

std::optional<Scheduler::Plan> Scheduler::plan_commit(const Entry& entry) const {
  if (entry.job->about.may_wait) return Plan{.stage = Stage::committing};  // it changes no aggregate
  if (!may_take_keys(entry, Purpose::commit)) return std::nullopt;
  return Plan{.stage = Stage::committing, .keys = Purpose::commit};
}

bool Scheduler::may_take_keys(const Entry& entry, Purpose purpose) const {
  if (entry.has_keys) return true;
  return std::ranges::all_of(entry.job->keys(), [&](std::string_view key) {
    const auto use = keys_in_use_.find(key);
    if (use == keys_in_use_.end()) return true;
    if (purpose == Purpose::alone) return false;
    return use->second.purpose == purpose && use->second.batch == batches_;
  });
}

void Scheduler::take_keys(Entry& entry, Purpose purpose) {
  if (entry.has_keys) return;
  entry.has_keys = true;
  for (const auto key : entry.job->keys()) {
    auto& use = keys_in_use_.emplace(key, KeyUse{purpose, batches_}).first->second;
    ++use.jobs;
  }
}

void Scheduler::release_keys(Entry& entry) {
  if (!entry.has_keys) return;
  entry.has_keys = false;
  for (const auto key : entry.job->keys()) {
    const auto use = keys_in_use_.find(key);
    --use->second.jobs;
    if (use->second.jobs == 0) keys_in_use_.erase(use);
  }
}

void Scheduler::settle(std::span<const JobPtr> jobs) {
  std::vector<decltype(queues_)::iterator> changed;
  for (const auto& job : jobs) {
    const auto place = queues_.find(job->about.key);
    auto& queue = place->second;
    const auto entry = std::ranges::find(queue.entries, job, &Entry::job);
    if (entry->reserved) profiles_.release(*job);
    entry->reserved = false;
    entry->taken = false;
    if (job->stage() == Stage::done) erase(queue, entry);
    if (!std::ranges::contains(changed, place)) changed.push_back(place);
  }
  for (const auto place : changed) {
    auto& queue = place->second;
    if (queue.entries.empty()) {
      queues_.erase(place);
      continue;
    }
    // A queue that is not in a lane has just got its first job back, which may have been blocked by a later one.
    if (!queue.is_idle) move_interrupted_job_first(queue);
    release_idle_keys(queue);
    if (!queue.is_idle) make_idle(queue);
  }
}

void Scheduler::move_interrupted_job_first(Queue& queue) {
  auto& entries = queue.entries;
  const auto& head = entries.front();
  if (head.taken || !head.job->attempt.is_blocked()) return;
  const auto& awaited_id = head.job->attempt.blocked_by();
  const auto awaited =
      std::ranges::find_if(entries, [&](const Entry& other) { return other.job->about.id == awaited_id; });
  if (awaited == entries.end()) return;
  // The awaited job's attempt has the key, so the attempt of a job that it passes was never committed.
  for (auto passed = entries.begin(); passed != awaited; ++passed)
    if (!passed->taken) release_keys(*passed);
  entries.splice(entries.begin(), entries, awaited);
}

void Scheduler::release_idle_keys(Queue& queue) {
  const auto has_to_wait = [](const Entry& entry) {
    if (entry.job->attempt.is_blocked()) return true;
    if (entry.job->about.may_wait) return false;
    return !entry.has_keys || entry.job->needs_run();
  };
  bool is_waiting = false;  // for its own reasons, or behind another job
  for (auto& entry : queue.entries) {
    if (entry.taken) continue;
    if (has_to_wait(entry)) is_waiting = true;
    if (entry.job->attempt.exists()) continue;
    if (is_waiting || entry.job->needs_run()) release_keys(entry);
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
      if (entry->taken || !matches(*entry->job)) {
        ++entry;
        continue;
      }
      entry->job->enter(Stage::done);
      removed.push_back(entry->job);
      entry = erase(queue, entry);
    }
  if (!removed.empty()) rebuild_lanes();
  return removed;
}

bool Scheduler::is_held_up(const Queue& queue, Instant since) const {
  const auto& head = queue.entries.front();
  if (head.taken) return head.is_alone || head.taken_at <= since;
  if (profiles_.isolates(*head.job) || head.job->attempt.is_blocked()) return true;
  return !may_take_keys(head, Purpose::alone);
}

std::vector<JobPtr> Scheduler::remove_held_up(Instant since, const std::function<bool(const Job&)>& matches) {
  const auto may_leave = [&](const Entry& entry) {
    if (entry.taken) return false;
    const Job& job = *entry.job;
    return job.needs_run() && !job.attempt.exists() && matches(job);
  };
  std::vector<JobPtr> removed;
  for (auto& [key, queue] : queues_) {
    auto entry = std::ranges::find_if(queue.entries, may_leave);
    if (entry == queue.entries.end() || entry->added > since) continue;
    if (!is_held_up(queue, since)) continue;
    while (entry != queue.entries.end()) {
      if (!may_leave(*entry)) {
        ++entry;
        continue;
      }
      entry->job->enter(Stage::deferring);
      removed.push_back(entry->job);
      entry = erase(queue, entry);
    }
  }
  if (!removed.empty()) rebuild_lanes();
  return removed;
}

std::vector<JobPtr> Scheduler::delayed(Instant since) const {
  std::vector<JobPtr> jobs;
  for (const auto& [key, queue] : queues_) {
    const auto& head = queue.entries.front();
    if (head.taken || head.added > since) continue;
    if (head.job->retries.not_before() > since) jobs.push_back(head.job);
  }
  return jobs;
}

std::map<std::string, std::size_t> Scheduler::ready_backlog(Instant now) const {
  const auto is_ready = [&](const Queue* queue) {
    const auto& head = queue->entries.front();
    if (head.job->retries.not_before() > now || head.job->attempt.is_blocked()) return false;
    return may_take_keys(head, Purpose::alone);
  };
  std::map<std::string, std::size_t> counts;
  for (const auto& lane : lanes_) {
    if (!lane.source->traits.is_backlog) continue;
    if (lane.work != Lane::Work::run && lane.work != Lane::Work::resume) continue;
    for (const auto& step : lane.steps) counts[step] += std::ranges::count_if(lane.queues, is_ready);
  }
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

bool Scheduler::gains_nothing_from_a_batch(const Job& job, ConnectionQueues queues) const {
  if (job.about.may_wait) return true;
  if (!job.needs_run() || !profiles_.expects_own_transaction(job)) return false;
  if (queues.of_all_steps) return true;
  return queues.of_slow_steps && profiles_.habits_of(job).is_slow;
}

bool Scheduler::needs_batch(std::size_t batch_size, Instant now, ConnectionQueues queues) const {
  const auto enough = std::min(batch_size, tuning_.enough_idle_events);
  std::size_t patient_jobs = 0;
  for (const auto& lane : lanes_)
    for (const auto* queue : lane.queues)
      for (const auto& entry : queue->entries) {
        if (entry.taken) return true;  // a worker may be changing its job, so that cannot be examined
        if (!gains_nothing_from_a_batch(*entry.job, queues)) return true;
        ++patient_jobs;
        if (patient_jobs >= enough || now >= entry.added + tuning_.idle_event_wait) return true;
      }
  return false;
}

std::optional<Instant> Scheduler::next_start() const {
  std::optional<Instant> next;
  for (const auto& lane : lanes_)
    for (const auto* queue : lane.queues)
      next = std::min(next.value_or(Instant::max()), queue->entries.front().job->retries.not_before());
  return next;
}

}  // namespace quadrille::runtime
