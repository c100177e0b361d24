#pragma once

#include "runtime/engine/job.hpp"
#include "runtime/engine/step_profiles.hpp"

#include <functional>
#include <list>
#include <map>
#include <unordered_map>

namespace quadrille::runtime {

/// Whether running steps wait for a connection.
struct ConnectionQueues {
  bool of_all_steps = false;
  bool of_slow_steps = false;
};

/// One queue of jobs per key. Hands out each key's jobs in order. The kinds of work take
/// turns, so that a flood of one delays no other. Not thread-safe.
class Scheduler {
 public:
  explicit Scheduler(StepProfiles& profiles) : profiles_(profiles) {}

  /// A cancellation goes before the events that only wait for a step limit, so that they are skipped. Within one
  /// stream, it passes only pending messages, and is then stored behind them.
  void add(JobPtr job, Instant now = {});
  struct Demand {
    std::size_t max_jobs = 1;
    bool may_launch = true;  ///< false: no job is loaded that runs alone
    std::string only_key;    ///< empty: any key
  };
  /// The jobs for one transaction, each in the stage that says what it does there. They stay in their queues until
  /// settle().
  [[nodiscard]] std::vector<JobPtr> take(const Demand& demand, Instant now);
  /// Returns jobs that were taken. Those that are done leave their queues.
  void settle(std::span<const JobPtr> jobs);
  /// Removes the waiting jobs that match.
  [[nodiscard]] std::vector<JobPtr> remove_if(const std::function<bool(Job&)>& matches);
  /// Removes jobs that have not begun and match, from the queues in which one of them has waited since `since` for a
  /// limit or for its key. Each queue's jobs stay in order.
  [[nodiscard]] std::vector<JobPtr> remove_held_up(Instant since, const std::function<bool(const Job&)>& matches);

  /// The jobs that have been delayed or blocked since they were added before that time.
  [[nodiscard]] std::vector<JobPtr> delayed(Instant since) const;
  /// For each step, the jobs of the backlog that could start now if it had no limit.
  [[nodiscard]] std::map<std::string, std::size_t> ready_backlog(Instant now) const;
  /// False while only a few jobs could start, and all of them may still wait for a batch that is needed anyway.
  /// That holds for events that start no step, and for jobs that would only join a queue for connections.
  [[nodiscard]] bool needs_batch(std::size_t batch_size, Instant now, ConnectionQueues queues = {}) const;
  /// When the next waiting job may start, apart from limits.
  [[nodiscard]] std::optional<Instant> next_start() const;
  [[nodiscard]] std::size_t size() const { return size_; }
  struct Load {
    std::size_t jobs = 0;
    std::size_t bytes = 0;
  };
  [[nodiscard]] Load load_of(const JobSource& source) { return loads_[&source]; }

 private:
  struct Entry {
    JobPtr job;
    Instant added;
    Instant taken_at{};
    bool taken = false;
    bool is_alone = false;
    bool reserved = false;
    bool has_keys = false;
  };
  struct Queue {
    std::list<Entry> entries;
    bool is_idle = false;    ///< its first job is not taken
    std::uint64_t turn = 0;  ///< grows with the time at which it became idle
  };
  /// The idle queues whose first jobs are of one kind, and so share their limits. Longest wait first.
  struct Lane {
    enum class Work { record, run, resume, run_busy };
    const JobSource* source;
    std::set<std::string> steps;
    Work work;
    std::list<Queue*> queues{};
  };
  void make_idle(Queue& queue);
  /// False if a limit stops the first job, and with it the rest of its lane.
  bool take_from(Queue& queue, const Demand& demand, Instant now, std::vector<JobPtr>& jobs);
  void rebuild_lanes();
  /// Jobs of different queues can share an aggregate, so a job has its keys from its load until its commit. Jobs share
  /// a key only if one batch takes them for the same purpose.
  struct KeyUse {
    enum class Purpose : std::uint8_t { chain, alone, commit } purpose = Purpose::alone;
    std::uint64_t batch = 0;
    std::size_t jobs = 0;
  };
  [[nodiscard]] bool may_take_keys(const Entry& entry, KeyUse::Purpose purpose) const;
  void take_keys(Entry& entry, KeyUse::Purpose purpose);
  void release_keys(Entry& entry);
  std::list<Entry>::iterator erase(Queue& queue, std::list<Entry>::iterator entry);

  StepProfiles& profiles_;
  const Tuning& tuning_ = profiles_.tuning();
  std::unordered_map<std::string, Queue> queues_;
  std::list<Lane> lanes_;  ///< the one that was served last is at the end
  std::uint64_t turns_ = 0;
  std::uint64_t batches_ = 0;
  std::map<std::string, KeyUse, std::less<>> keys_in_use_;
  std::size_t size_ = 0;
  std::map<const JobSource*, Load> loads_;
};

}  // namespace quadrille::runtime
