#pragma once

#include "runtime/engine/engine.hpp"
#include "runtime/steps/retry_policy.hpp"

#include <atomic>

namespace quadrille::runtime {

/// What deliveries and pending messages share: an event that starts steps, and the retry policy.
class MessageJob : public Job {
 public:
  struct Content {
    std::optional<Event> event;
    std::string unreadable;                       ///< why there is no event
    std::optional<Failure> crash = std::nullopt;  ///< its upcasters must not run
    /// A call on its aggregate is running. The job only records this wait, so it needs no key but its stream's.
    std::optional<Failure> wait = std::nullopt;
  };
  /// `is_suspect`: the message may have ended a process. Throws what the store throws.
  [[nodiscard]] static Content read(Engine& engine, const Message& message, bool is_suspect,
                                    std::optional<Failure> wait = std::nullopt);
  [[nodiscard]] std::string shown(std::string error) const override;
  [[nodiscard]] Cause cause() const override {
    if (!content_.event) return {};
    return {.id = event().id, .traceparent = event().traceparent, .subject = event().subject};
  }
  void prepare_calls(TimePoint now) override {
    Job::prepare_calls(now);
    if (content_.event) state.calls.catch_up_wait = engine_.environment().backlog.call_wait(event().recorded_at, now);
  }
  /// Its only aggregate is not the key of its stream, so other messages of the stream may not need it.
  [[nodiscard]] virtual bool may_wait_aside() const {
    return content_.event && content_.event->stream.key != sole_key_ && !sole_key_.empty() && about.command_key.empty();
  }

 protected:
  MessageJob(JobSource& its_source, Engine& engine, const RetryPolicy& retry, Description description, Content content);
  /// Throws Error(park) for an unreadable message.
  [[nodiscard]] const Event& event() const;
  [[nodiscard]] PendingName pending_name() const { return {engine_.context().part.name(), about.id}; }
  /// Schedules the message's next attempt, or parks it.
  void record_failure(JobRows& rows, WaitingMessage message, Failure failure) const;
  /// An orchestrator sends a command again until it has the reply. A command that has succeeded runs no more steps.
  void request_command(RowRequest& rows) const;
  void check_command(const JobRows& rows);
  void record_command(JobRows& rows) const;
  [[nodiscard]] IdempotencyKeys::Name command_name() const;
  /// An item that has begun under its stream's key stays there, because its attempt is stored under that key too.
  [[nodiscard]] bool is_unstarted_item() const {
    return about.item.number > 0 && !state.has_attempt && !state.was_interrupted;
  }
  /// Makes the message a pending item and lets its stream pass it. False, and no change, if it has to stay in line.
  [[nodiscard]] bool make_item(JobRows& rows, WaitingMessage& message) const;
  /// The same for a message that has failed. One that waits for a call lets the messages of other sagas pass.
  [[nodiscard]] bool make_failed_item(JobRows& rows, WaitingMessage& message, const Failure& failure) const;

  Engine& engine_;
  const RetryPolicy& retry_;
  const Content content_;
  std::string sole_key_;  ///< of its aggregate; empty unless it has exactly one
  Gate::Subject subject_{about.log.saga, {}};
  std::atomic<bool> is_skipped_ = false;  ///< it has succeeded before, or is superseded
};

/// A message from the broker. It is claimed in the inbox, then handled or stored as pending.
class DeliveryJob final : public MessageJob {
 public:
  DeliveryJob(JobSource& its_source, Engine& engine, const RetryPolicy& retry, Delivery delivery, Content content,
              std::string lease);

  void request(RowRequest& rows) override;
  [[nodiscard]] bool admit(JobRows& rows) override;
  void assume_done(JobRows& rows) const override { rows.gate.assume_passed(stream(), version()); }
  void decide(UnitOfWork& unit) const override;
  void record(JobRows& rows, bool admitted) override;
  [[nodiscard]] bool may_be_set_aside() const override { return is_unstarted_item(); }
  void set_aside(JobRows& rows) override;

  /// In place of the engine: claims the message and stores it as pending. The transaction has read request()'s rows.
  void defer(JobRows& rows);

  /// A job to defer() while this one goes on. Its row falls due when the broker would deliver the message again.
  [[nodiscard]] JobPtr make_copy();
  /// Enough of the delivery to answer the broker.
  [[nodiscard]] Delivery receipt() const;
  [[nodiscard]] StreamName stream() const { return about.stream; }
  [[nodiscard]] std::uint64_t version() const { return content_.event ? content_.event->version : 0; }
  [[nodiscard]] const std::string& consumer() const { return delivery_.consumer; }
  [[nodiscard]] bool became_pending() const { return became_pending_; }

 private:
  [[nodiscard]] bool is_claimed(const JobRows& rows) const { return replaces_copy_ || rows.claimed[claim_]; }
  [[nodiscard]] Gate::Verdict judge(const JobRows& rows) const {
    return rows.gate.judge(stream(), version(), subject_);
  }
  [[nodiscard]] WaitingMessage as_pending(TimePoint now);
  /// `may_advance`: the transaction has the key and the lease, and stores the gate.
  void record_out_of_turn(JobRows& rows, Gate::Verdict verdict, bool may_advance);

  const Delivery delivery_;
  std::size_t claim_ = 0;  ///< index into JobRows::claimed
  /// A second copy of the message has become pending during this job's attempt, which has kept it from running.
  bool replaces_copy_ = false;
  bool became_pending_ = false;
  std::chrono::milliseconds delay_{};
};

/// A pending message that is due.
class PendingJob final : public MessageJob {
 public:
  /// `despite_gap`: the wait for older versions is over. The stream begins here, or the job carries a failure.
  /// `is_suspect`: the message may have failed or ended a process before, so it runs under an attempt.
  /// `wait`: see Content.
  PendingJob(JobSource& its_source, Engine& engine, const RetryPolicy& retry, WaitingMessage message, bool despite_gap,
             bool is_suspect, std::optional<Failure> wait = std::nullopt);

  void request(RowRequest& rows) override;
  [[nodiscard]] bool admit(JobRows& rows) override;
  void assume_done(JobRows& rows) const override;
  void decide(UnitOfWork& unit) const override;
  void record(JobRows& rows, bool admitted) override;
  [[nodiscard]] bool may_be_set_aside() const override {
    return is_unstarted_item() && is_ordered(message_) && !despite_gap_ && message_.attempts == 0 && !message_.stuck;
  }
  void set_aside(JobRows& rows) override;
  [[nodiscard]] bool may_wait_aside() const override;
  [[nodiscard]] bool is_retried_by_operator() const override { return message_.stuck && message_.attempts == 0; }
  [[nodiscard]] std::string polled_step() const override { return message_.step; }

  /// False for a message without a stream, and for one that its stream has passed.
  [[nodiscard]] static bool is_ordered(const WaitingMessage& message) {
    return !message.stream.category.empty() && message.left_type.empty();
  }

 private:
  /// False if another instance or an operator has acted since the poll. Locks the row.
  [[nodiscard]] bool is_unchanged(JobRows& rows) const;
  /// The call of Content::wait has ended. To record the wait now would let later messages pass without a reason.
  [[nodiscard]] bool has_outlived_its_wait(JobRows& rows) const;
  /// Makes it a pending item if it can be one. Otherwise it is not polled again while items before it are pending.
  void join_items_or_wait(JobRows& rows) const;

  const WaitingMessage message_;
  const bool despite_gap_;
  enum class Finding { changed, stale, behind, for_newer_version, due } finding_ = Finding::changed;
};

}  // namespace quadrille::runtime
