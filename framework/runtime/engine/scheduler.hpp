#pragma once

#include "runtime/engine/job.hpp"
#include "runtime/engine/step_profiles.hpp"

#include <functional>
#include <list>
#include <map>

namespace quadrille::runtime {

/// A step that runs longer than this is reported as hanging.
inline constexpr std::chrono::seconds hanging_after{10};

/// One queue of jobs per key. Hands out each key's jobs in order, and to one thread at a time. Not thread-safe.
class Scheduler {
 public:
  /// Jobs that were interrupted `suspect_after` times run one at a time, so that a crash is charged to its cause.
  Scheduler(StepProfiles& profiles, std::uint32_t suspect_after) : profiles_(profiles), suspect_after_(suspect_after) {}

  void add(JobPtr job);
  struct Demand {
    std::size_t max_jobs = 1;
    bool may_launch = true;
    std::string only_key;  ///< empty: any key
  };
  /// The jobs for one transaction, each with its plan. They stay in their queues until settle().
  [[nodiscard]] std::vector<JobPtr> take(const Demand& demand, Instant now);
  /// Returns a job that was taken. It leaves its queue if its fate is `done`.
  void settle(const JobPtr& job);
  /// Removes the waiting jobs that match.
  [[nodiscard]] std::vector<JobPtr> remove_if(const std::function<bool(Job&)>& matches);

  /// When the next waiting job may start, apart from limits.
  [[nodiscard]] std::optional<Instant> next_start() const;
  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

 private:
  struct Entry {
    JobPtr job;
    bool taken = false;
    bool reserved = false;
    bool has_keys = false;
  };
  struct Queue {
    std::list<Entry> entries;
    std::size_t taken = 0;
  };
  void take_from(Queue& queue, const Demand& demand, Instant now, std::vector<JobPtr>& jobs);
  /// Jobs of different queues can share an aggregate. One that runs outside a batch has it alone until its commit.
  [[nodiscard]] bool keys_are_free(const Entry& entry, bool alone) const;
  void take_keys(Entry& entry, bool alone);
  void release_keys(Entry& entry);
  [[nodiscard]] bool reserve(const Job& job, Instant now);
  std::list<Entry>::iterator erase(Queue& queue, std::list<Entry>::iterator entry);

  StepProfiles& profiles_;
  const std::uint32_t suspect_after_;
  std::map<std::string, Queue> queues_;
  std::list<Queue*> idle_;                                     ///< queues without a taken job, longest wait first
  std::multimap<std::string, bool, std::less<>> keys_in_use_;  ///< true: by one job alone
  const Job* suspect_ = nullptr;
  Instant suspect_since_{};
  std::size_t size_ = 0;
  std::size_t bytes_ = 0;
};

}  // namespace quadrille::runtime
