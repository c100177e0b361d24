#pragma once

#include "runtime/engine/jobs/job.hpp"
#include "runtime/engine/scheduling/step_profiles.hpp"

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

  /// Appends the job to the queue of its key. Only a cancellation may get an earlier place; see may_pass().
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
  /// limit or for its key. Their source stores them as pending, so a backlog neither fills the memory nor holds up the
  /// broker's deliveries. Each queue's jobs stay in order.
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
    bool taken = false;     ///< a transaction or a worker has the job
    bool is_alone = false;  ///< see StepProfiles::isolates()
    bool reserved = false;  ///< it has a place within its step limits
    bool has_keys = false;
  };
  struct Queue {
    std::list<Entry> entries;
    bool is_idle = false;    ///< it is listed in a lane, which requires that its first job is not taken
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
  /// The next queue of a lane that a batch looks at.
  struct Cursor {
    std::list<Lane>::iterator lane;
    std::list<Queue*>::iterator next;
  };
  /// Jobs of different queues can share an aggregate, so a job has its keys from its load until its commit. Jobs share
  /// a key only if one batch takes them for the same purpose.
  enum class Purpose : std::uint8_t { chain, alone, commit };
  struct KeyUse {
    Purpose purpose = Purpose::alone;
    std::uint64_t batch = 0;
    std::size_t jobs = 0;
  };
  /// What a job does in the next transaction.
  struct Plan {
    Stage stage;
    std::optional<Purpose> keys{};  ///< empty if it needs none
    bool is_alone = false;

    [[nodiscard]] bool loads() const { return stage == Stage::loading || stage == Stage::attempting; }
  };
  /// The jobs that one queue gives to a batch.
  struct Portion {
    std::vector<JobPtr> jobs;
    std::size_t bytes = 0;
    bool loads = false;                 ///< some of them are loaded for a run
    bool lane_is_at_its_limit = false;  ///< a step limit has stopped the first job, and would stop the rest of its lane
  };

  [[nodiscard]] std::list<Entry>::iterator place_for(const Job& newcomer, Queue& queue) const;
  /// A cancellation passes an event that only waits for its step limit. Otherwise the order would be charged first and
  /// refunded afterwards.
  [[nodiscard]] bool may_pass(const Job& newcomer, const Entry& entry) const;
  [[nodiscard]] static Lane::Work work_of(const Job& job);
  void make_idle(Queue& queue);
  void rebuild_lanes();

  /// Within a step limit, new work waits while pending messages of the same steps can still be taken.
  [[nodiscard]] bool waits_for_backlog(const Lane& lane, const std::list<Cursor>& cursors) const;
  [[nodiscard]] Portion take_from(Queue& queue, const Demand& demand, Instant now);
  /// Nothing if the job cannot join a batch that has the jobs `before` it.
  [[nodiscard]] std::optional<Plan> plan_for(const Entry& entry, const Portion& before, const Demand& demand) const;
  [[nodiscard]] std::optional<Plan> plan_commit(const Entry& entry) const;
  [[nodiscard]] bool gains_nothing_from_a_batch(const Job& job, ConnectionQueues queues) const;
  /// False for a queue that only waits for the next batch, and so moves on by itself.
  [[nodiscard]] bool is_held_up(const Queue& queue, Instant since) const;

  [[nodiscard]] bool may_take_keys(const Entry& entry, Purpose purpose) const;
  void take_keys(Entry& entry, Purpose purpose);
  void release_keys(Entry& entry);
  /// A job with a result keeps its keys until its commit, unless it waits behind a job that may need them.
  void release_idle_keys(Queue& queue);
  /// The first job may be blocked by the attempt of a later one, which another instance had begun.
  void move_interrupted_job_first(Queue& queue);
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
