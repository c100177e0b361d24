#pragma once

#include "runtime/engine/engine.hpp"
#include "runtime/engine/polled_jobs.hpp"
#include "runtime/inbox/beginning.hpp"
#include "runtime/inbox/left_to_newer.hpp"
#include "runtime/steps/retry_policy.hpp"

namespace quadrille::runtime {

/// Submits the pending messages that are due, each stream's in order. One thread polls.
class WaitingRoom final : public JobSource {
 public:
  WaitingRoom(Engine& engine, Beginning& beginning, const RetryPolicy& retry)
      : JobSource({"waiting", FaultPoint::waiting_recorded, FaultPoint::waiting_over}),
        engine_(engine),
        beginning_(beginning),
        retry_(retry),
        abilities_(abilities_of(engine.context().part)),
        started_at_(engine.context().clock.now()) {}

  /// False if nothing new was due. Throws what the store throws.
  bool poll();
  /// Takes the messages out of the engine that hold up their stream while a call on their aggregate is running. The
  /// next poll records their waits. The caller stores the returned deliveries as pending. Throws like poll().
  [[nodiscard]] std::vector<JobPtr> withdraw_waiting_for_calls();
  /// Removes the timers that would overtake a pending message of their saga or key which has not had its turn, as
  /// behind a step limit. An operator's cancellation does not wait. Thread-safe.
  void hold_back(std::vector<Deadline>& timers) const;
  void finished(std::span<const JobPtr> jobs) override { polled_.remove(jobs); }
  [[nodiscard]] PolledJobs& polled() { return polled_; }
  [[nodiscard]] const std::vector<std::string>& abilities() const { return abilities_; }

 private:
  [[nodiscard]] std::vector<WaitingMessage> take_due(const std::map<std::string, std::string>& running);
  /// Adds the messages after these versions, so that a stream's backlog is handled in batches.
  void add_following(std::map<StreamName, std::uint64_t> versions, const std::map<std::string, std::string>& running,
                     std::vector<JobPtr>& jobs);
  [[nodiscard]] JobPtr job_for(WaitingMessage message);
  /// For a message whose predecessor is missing. Null while the wait goes on.
  [[nodiscard]] JobPtr after_gap(const WaitingMessage& message, bool may_begin);
  void put_off(const WaitingMessage& message, TimePoint due_at);

  Engine& engine_;
  Beginning& beginning_;
  const RetryPolicy& retry_;
  const std::vector<std::string> abilities_;
  const TimePoint started_at_;
  PolledJobs polled_;
  std::map<std::string, Failure> waits_;  ///< for running calls, by message id
  std::set<std::string> queued_;          ///< the ids of the messages that were in the engine at the last look
  Instant next_look_{};
};

}  // namespace quadrille::runtime
