#pragma once

#include "http/http_message.hpp"
#include "runtime/commands/command_request.hpp"
#include "runtime/commands/responses.hpp"
#include "runtime/engine/engine.hpp"
#include "runtime/steps/retry_policy.hpp"

namespace quadrille::runtime {

class CommandJob;

/// Runs commands through the engine. A command's events and its stored response commit together. Thread-safe.
class CommandRunner final : public JobSource {
 public:
  CommandRunner(Engine& engine, const RetryPolicy& retry)
      : JobSource({.label = "command",
                   .before_commit = FaultPoint::command_recorded,
                   .after_commit = FaultPoint::command_over,
                   .durable = false}),
        engine_(engine),
        retry_(retry) {}

  /// Runs the step once per idempotency key and waits for the response. An empty key field gets a new UUID.
  [[nodiscard]] http::Response run(const PlannedStep& step, const google::protobuf::Message& command,
                                   const CommandRequest& request);
  /// The same on this thread, in a transaction that it commits if the step has run. Throws what the step throws.
  [[nodiscard]] http::Response run_in(Transaction& transaction, const PlannedStep& step,
                                      const google::protobuf::Message& command, const CommandRequest& request);
  void finished(std::span<const JobPtr> jobs) override;

 private:
  /// Null if the command's correlation value is unknown.
  [[nodiscard]] std::shared_ptr<CommandJob> make_job(const PlannedStep& step, const google::protobuf::Message& command,
                                                     CommandRequest request, Transaction* transaction,
                                                     const std::string& earlier_key = {});
  [[nodiscard]] http::Response await(const std::shared_ptr<CommandJob>& job);
  /// Follows the check of the caller's access, so that a stranger leaves nothing in the records of a saga.
  void record_refusal(const CommandJob& job) const;
  [[nodiscard]] bool is_hidden_from_caller(const PlannedStep& step, const std::string& key, const Access& access) const;

  Engine& engine_;
  const RetryPolicy& retry_;
  std::mutex mutex_;
  std::map<std::string, JobPtr> in_progress_;  ///< by request key
};

}  // namespace quadrille::runtime
