#pragma once

#include "runtime/commands/command_job.hpp"
#include "runtime/webhooks/notice_health.hpp"
#include "runtime/webhooks/notice_id.hpp"
#include "runtime/webhooks/stored_notice.hpp"

namespace quadrille::runtime {

/// One try of a notice. It keeps the notice's pending message, in the transaction that commits the try.
struct NoticeTry {
  const Engine::Context& context;
  const RetryPolicy& retry;
  NoticeHealth& health;
  WaitingMessage message;
  bool is_stored = false;  ///< otherwise its request waits for this try
  bool is_last = false;    ///< it waits no longer if it is early

  /// What the transaction has made of the notice.
  enum class Result : std::uint8_t { none, pending, handled, duplicate, dropped } result = Result::none;

  [[nodiscard]] PendingName name() const;
  /// If no saga claims it in this try, its reader decides whether it is parked.
  [[nodiscard]] bool is_overdue() const;
  /// False if another try, another delivery or an operator has been first.
  [[nodiscard]] bool is_current(JobRows& rows) const;
  /// Stores an arriving notice for the poller, unless the store is full.
  void keep(JobRows& rows);
  /// A stored notice is still early. The event that opens its wait wakes it, and these checks cover a missed one.
  void check_again_later(JobRows& rows);
  /// An earlier notice has to run first.
  void wait_in_line(JobRows& rows);
  void end(JobRows& rows, const Job& job, Result how);
  void fail(JobRows& rows, const Job& job, Failure failure);
  /// No step has taken the notice. `objection`: see CommandJob::objection().
  void refuse(JobRows& rows, const Job& job, const Wait& wait, std::string objection);
  /// Follows the commit.
  void report() const;
};

/// A notice as the command of its step.
class NoticeJob final : public CommandJob {
 public:
  NoticeJob(JobSource& its_source, const NoticeTry& notice, const std::string& key);

  void request(RowRequest& rows) override;
  [[nodiscard]] bool admit(JobRows& rows) override;
  void record(JobRows& rows) override;
  void cancelled() override {}
  void finished() override;
  /// The result, once it has committed.
  [[nodiscard]] std::future<NoticeTry::Result> future_result() { return result_.get_future(); }

 private:
  /// The saga whose wait the notice has found; empty if there is none.
  [[nodiscard]] std::string joined_saga() const { return cause().id.empty() ? "" : saga_id(); }
  /// Whether an earlier notice of its aggregate has to run first.
  [[nodiscard]] bool is_behind(JobRows& rows) const;
  /// What the other notices with its id mean for this one.
  [[nodiscard]] NoticeId::History judge_id(JobRows& rows) const;
  /// No reader can tell whether its notices with one id are news or repetitions.
  [[nodiscard]] bool lacks_reader() const;
  void record_try(JobRows& rows);
  /// Makes the notices due that have waited for this one, once it has left the line.
  void wake_next_in_line(JobRows& rows) const;

  NoticeTry notice_;
  const NoticeId id_{notice_.name().first, notice_.message};
  const std::string polled_aggregate_;
  NoticeId::History id_history_ = NoticeId::History::none;
  bool is_behind_ = false;
  std::promise<NoticeTry::Result> result_;
};

/// A stored notice that names no known aggregate, or that this version cannot read. It runs no step, so it is recorded
/// outside the engine: a batch that locked its row could deadlock with one that wakes it.
class UnclaimedNoticeJob final : public Job {
 public:
  UnclaimedNoticeJob(JobSource& its_source, NoticeTry notice, std::optional<Failure> failure = std::nullopt);

  void request(RowRequest& rows) override;
  [[nodiscard]] bool admit(JobRows& /*rows*/) override { return false; }
  void decide(UnitOfWork& /*unit*/) const override {}
  void record(JobRows& rows) override;
  void finished() override { notice_.report(); }

 private:
  [[nodiscard]] IdempotencyKeys::Name delivery() const;

  NoticeTry notice_;
};

}  // namespace quadrille::runtime
