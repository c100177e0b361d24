#pragma once

#include "http/http_message.hpp"
#include "runtime/commands/command_request.hpp"
#include "runtime/engine/engine.hpp"

namespace quadrille::runtime {

/// Runs commands through the engine. A command's events and its stored response commit together. Thread-safe.
class CommandRunner final : public JobSource {
 public:
  explicit CommandRunner(Engine& engine)
      : JobSource({"command", FaultPoint::command_recorded, FaultPoint::command_over, false}), engine_(engine) {}

  /// Runs the step once per idempotency key and waits for the response. An empty key field gets a new UUID.
  [[nodiscard]] http::Response run(const PlannedStep& step, const google::protobuf::Message& command,
                                   const CommandRequest& request);
  void finished(std::span<const JobPtr> jobs) override;

 private:
  Engine& engine_;
  std::mutex mutex_;
  std::map<std::string, JobPtr> in_progress_;  ///< by request key
};

/// 503 with Retry-After.
[[nodiscard]] http::Response unavailable(const std::string& detail);
/// Logs `shown`, the failure's reason without personal data, unless the caller is at fault.
[[nodiscard]] http::Response response_to(const Failure& failure, const std::string& shown, const telemetry::Log& log);

}  // namespace quadrille::runtime
