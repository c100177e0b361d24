#pragma once

#include "core/recurring.hpp"
#include "runtime/commands/command_runner.hpp"
#include "runtime/commands/stored_notice.hpp"

#include <atomic>

namespace quadrille::runtime {

/// Stores notices among the pending messages, and runs each as a command until its step takes it. The command's
/// idempotency key makes a second run harmless, so a row is removed after its step's commit and not with it.
/// Thread-safe. Destroy it after Engine::stop().
class NoticeWorker final : public JobSource {
 public:
  /// Beyond this many stored notices, new ones are refused.
  static constexpr std::uint64_t max_stored = 100'000;

  /// `steps` are those that have a notice route. Without any, the worker only looks for rows of another version.
  NoticeWorker(Engine& engine, CommandRunner& commands, const RetryPolicy& retry, const std::set<std::string>& steps);

  /// Returns false if the storage is full. Throws what the store throws.
  [[nodiscard]] bool accept(std::span<const Notice> notices);
  /// Wakes the notices whose wait one of these committed events opens.
  void note_recorded(std::span<const Outbox::Entry> entries);
  void start();
  /// Submits nothing more.
  void stop() { task_.stop(); }
  /// Follows stop() and Engine::stop(), so that another instance need not wait for the claims of this one.
  void record_last_attempts();
  void finished(std::span<const JobPtr> jobs) override;
  [[nodiscard]] const Engine::Context& context() const { return context_; }

 private:
  /// One try of a stored notice.
  struct Attempt {
    WaitingMessage row;
    MessagePtr command{};
    std::shared_ptr<CommandJob> job{};  ///< null if no aggregate has the notice's correlation value
    http::Response response{.status = 404};
    std::optional<Failure> failure{};
    bool is_last = false;  ///< the notice waits no longer if it is early
  };

  [[nodiscard]] Recurring::Pause run();
  void wake_awaited();
  /// Returns whether further notices may be due.
  bool submit_due();
  void prepare(Attempt& attempt, Transaction& transaction);
  void record_attempts();
  /// Changes the row for the result of an attempt. Returns that result for the metric, or null if the notice stays.
  [[nodiscard]] const char* conclude(const Attempt& attempt, WaitingMessage& row, Transaction& transaction) const;
  [[nodiscard]] const char* conclude_untaken(const Attempt& attempt, WaitingMessage& row,
                                             Transaction& transaction) const;
  void note_failure(const Attempt& attempt, Failure failure, WaitingMessage& row, Transaction& transaction) const;

  Engine& engine_;
  const Engine::Context& context_ = engine_.context();
  const RetryPolicy& retry_;
  const std::string queue_;
  const Speaker speaker_{context_.part.name(), context_.part.fingerprint()};
  const bool has_routes_;
  std::multimap<std::string, const PlannedStep*> awaiting_;  ///< by the event that opens the step's wait
  std::atomic<std::uint64_t> stored_ = 0;                    ///< as last counted, and what this instance has added
  std::mutex mutex_;
  std::map<StreamName, std::uint64_t> opened_;  ///< notice streams whose wait has opened, each with version 0
  std::vector<JobPtr> finished_;
  // These belong to the task.
  std::map<StreamName, std::uint64_t> waking_;  ///< taken from opened_, and kept after an error
  std::map<const Job*, Attempt> running_;
  std::vector<Attempt> ended_;
  Instant next_count_{};
  Recurring task_;
};

}  // namespace quadrille::runtime
