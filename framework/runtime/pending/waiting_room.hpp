#pragma once

#include "runtime/engine/engine.hpp"
#include "runtime/engine/jobs/polled_jobs.hpp"
#include "runtime/inbox/beginning.hpp"
#include "runtime/inbox/left_to_newer.hpp"
#include "runtime/steps/retry_policy.hpp"

namespace quadrille::runtime {

/// Submits the pending messages that are due, each stream's in order. One thread polls.
///
/// A participant has one backlog: a delivery that cannot start soon is stored and acknowledged. A poll takes what each
/// step's limit can start within a second, and these jobs go before newer deliveries. A message behind another one of its
/// stream rests until that one is removed, so that no poll reads a backlog.
class WaitingRoom final : public JobSource {
 public:
  /// Make the jobs of the messages that belong to no partition.
  struct JobMakers {
    using Maker = std::function<std::vector<JobPtr>(JobSource&, std::vector<WaitingMessage>)>;
    Maker notices;
    Maker timers;
  };
  /// What an instance takes besides those.
  enum class Share : std::uint8_t {
    none,
    unlimited,  ///< it has no partition, and so no share of a total rate
    all,
  };

  WaitingRoom(Engine& engine, Beginning& beginning, const RetryPolicy& retry, JobMakers makers)
      : JobSource({.label = "waiting",
                   .before_commit = FaultPoint::waiting_recorded,
                   .after_commit = FaultPoint::waiting_over,
                   .is_backlog = true}),
        engine_(engine),
        beginning_(beginning),
        retry_(retry),
        makers_(std::move(makers)),
        abilities_(abilities_of(engine.context().part)),
        started_at_(engine.context().clock.now()) {}

  /// False if nothing new was due. Throws what the store throws.
  bool poll(Share share);
  /// The same for `timer_queue`.
  bool poll_timers();
  /// Takes the messages out of the engine that hold up their stream while a call on their aggregate is running. The
  /// next poll records their waits. The caller stores the returned deliveries as pending. Throws like poll().
  [[nodiscard]] std::vector<JobPtr> withdraw_waiting_for_calls();
  void finished(std::span<const JobPtr> jobs) override { polled_.remove(jobs); }
  [[nodiscard]] PolledJobs& polled() { return polled_; }
  [[nodiscard]] const std::vector<std::string>& abilities() const { return abilities_; }

 private:
  void submit(std::vector<JobPtr> jobs);
  [[nodiscard]] std::vector<WaitingMessage> take_due(const std::string& queue,
                                                     const std::map<std::string, std::string>& running);
  [[nodiscard]] std::vector<JobPtr> jobs_for(std::vector<WaitingMessage> due,
                                             const std::map<std::string, std::string>& running);
  /// Takes a place for the message among those that this poll may submit.
  [[nodiscard]] bool take_room(const WaitingMessage& message);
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
  const JobMakers makers_;
  const std::vector<std::string> abilities_;
  const TimePoint started_at_;
  PolledJobs polled_;
  std::map<std::string, Failure> waits_;  ///< for running calls, by message id
  std::set<std::string> queued_;          ///< the ids of the messages that were in the engine at the last look
  Instant next_look_{};
  Instant next_notices_{};
  std::map<std::string, std::size_t> room_;  ///< see Engine::room_for_backlog()
  std::vector<std::string> others_steps_;    ///< whose total rate belongs to other instances
};

}  // namespace quadrille::runtime
