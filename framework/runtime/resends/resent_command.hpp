#pragma once

#include "runtime/engine/jobs/job.hpp"

/// An orchestrator sends a command again until it has the reply. Each resend is a new event with the same command key,
/// so the inbox does not know it for a duplicate. This folder keeps a command that is answered from running again.
namespace quadrille::runtime {

/// Does nothing for an event that is no orchestrator's command.
class ResentCommand {
 public:
  ResentCommand() = default;
  /// `command_key` is empty for any other event.
  ResentCommand(const Event& event, const std::string& command_key);

  [[nodiscard]] bool is_command() const { return name_.has_value(); }
  void request(RowRequest& rows) const;
  /// In an earlier transaction, or earlier in this one.
  [[nodiscard]] bool is_answered(const JobRows& rows) const;
  /// Notes the reply, unless the job has none, or one after which the orchestrator may ask again.
  void record(const Part& part, const Job& job, JobRows& rows) const;

 private:
  std::optional<IdempotencyKeys::Name> name_;
};

}  // namespace quadrille::runtime
