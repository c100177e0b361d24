#include "runtime/resends/resent_command.hpp"

#include "core/sha256.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

/// A participant may go on from the failure of a step in its own loop. It has then not replied yet, and a resend would
/// fork that path.
bool goes_on_after(const Part& part, const PlannedStep& step, const Event& failure) {
  const auto is_own_event = [&](const std::string& type) { return part.event_type(type).context == part.name(); };
  const bool is_in_own_loop = std::ranges::any_of(step.declared->triggers, is_own_event);
  return is_in_own_loop && (!part.started_by(failure.type).empty() || !step.timers.empty());
}

/// The orchestrator cancels the saga after a pivot's failure, and could not undo a later success.
bool is_final(const Part& part, const PlannedStep& step, const Event& failure) {
  const auto kind = step.declared->kind;
  if (kind == v1::PIVOT) return true;
  return kind != v1::RETRIABLE && !step.is_compensation() && goes_on_after(part, step, failure);
}

bool may_be_asked_again(const Part& part, const std::set<std::string>& steps, const Event& event) {
  if (!part.event_type(event.type).failure) return false;
  return std::ranges::none_of(steps, [&](const auto& name) { return is_final(part, part.step(name), event); });
}

}  // namespace

ResentCommand::ResentCommand(const Event& event, const std::string& command_key) {
  if (!command_key.empty()) name_ = IdempotencyKeys::Name{event.type, sha256(event.stream.key + "\n" + command_key)};
}

void ResentCommand::request(RowRequest& rows) const {
  if (name_) rows.requests.push_back(*name_);
}

bool ResentCommand::is_answered(const JobRows& rows) const {
  if (!name_) return false;
  return rows.responses.contains(*name_) || rows.executed_commands.contains(*name_);
}

void ResentCommand::record(const Part& part, const Job& job, JobRows& rows) const {
  const auto* decision = job.result.decision();
  if (decision == nullptr || decision->events.empty()) return;
  const auto leaves_it_open = [&](const Event& event) { return may_be_asked_again(part, job.about.steps, event); };
  if (name_ && std::ranges::none_of(decision->events, leaves_it_open))
    rows.executed_commands[*name_] = {job.cause().id, 200, ""};
}

}  // namespace quadrille::runtime
