#include "runtime/commands/command_job.hpp"

#include "core/key.hpp"
#include "core/scope.hpp"
#include "core/sha256.hpp"
#include "core/trace_context.hpp"
#include "core/uuid.hpp"
#include "http/body.hpp"
#include "runtime/commands/responses.hpp"
#include "runtime/steps/personal_text.hpp"

namespace quadrille::runtime {
namespace {

Job::Description describe_command(const Engine::Context& context, const contract::Step& step, const std::string& key,
                                  const CommandRequest& request) {
  constexpr std::chrono::seconds max_queue_time{10};
  const auto request_key = step.name + "\x1f" + request.idempotency_key;
  return {
      .id = request_key + "\x1f" + request.hash,
      .key = key,
      .request_key = request_key,
      .steps = {step.name},
      .aggregates = is_key(key) ? std::set{key} : std::set<std::string>{},
      // The saga id is chosen once, so a step that runs again has the same idempotency key.
      .log = {.saga = new_time_uuid(context.clock.now()), .step = step.name, .trace = trace_id(request.trace_context)},
      .isolate = !step.continues.empty(),  // its wait is read from committed events
      .start_by = context.clock.steady() + max_queue_time};
}

}  // namespace

CommandJob::CommandJob(JobSource& its_source, const Engine::Context& context, const PlannedStep& step,
                       const std::string& key, MessagePtr command, CommandRequest request)
    : Job(its_source, describe_command(context, *step.declared, key, request)),
      context_(context),
      step_(step),
      command_(std::move(command)),
      request_(std::move(request)),
      name_{step.declared->name, request_.idempotency_key},
      cause_{.key = key,
             .saga_id = about.log.saga,
             .traceparent = Scope().into(request_.trace_context),  // a caller cannot choose rounds or items
             .caller_traceparent = request_.caller_traceparent} {}

void CommandJob::request(RowRequest& rows) {
  rows.requests.push_back(name_);
  if (!request_.legacy_key.empty()) rows.requests.push_back({name_.scope, request_.legacy_key});
}

bool CommandJob::admit(JobRows& rows) {
  auto known = rows.responses.find({name_.scope, request_.legacy_key});
  if (known == rows.responses.end()) known = rows.responses.find(name_);
  if (known != rows.responses.end()) {
    stored_ = known->second;
    refusal_.reset();
    return false;
  }
  return !refusal_ && (!about.isolate || !needs_run() || about.aggregates.empty() || join_saga(rows.transaction));
}

bool CommandJob::join_saga(Transaction& transaction) {
  const auto value = context_.part.key_of(*command_);
  Wait wait;
  try {
    wait = find_wait(context_.part, step_, transaction, about.key, value);
  } catch (...) {
    const auto failure = current_failure(step_name());
    if (failure.kind != Failure::Kind::permanent && failure.kind != Failure::Kind::unexpected) throw;
    refusal_ = response_to(failure, shown(failure.reason), context_.log);  // an unreadable event fails only this job
    return false;
  }
  if (wait.state != Wait::State::unknown) {
    cause_ = wait.cause;
    cause_.request = ":c" + sha256(request_.idempotency_key).substr(0, 12);
  }
  if (wait.state == Wait::State::open || step_.declared->wait_is_inferred) return true;
  if (wait.state == Wait::State::over) {
    context_.log.warn("late command refused: the wait ended with " + wait.ended_by,
                      {.saga = cause_.saga_id, .step = step_name()});
    refusal_ = http::problem(410, "The saga no longer waits for this command",
                             "The wait for '" + value + "' ended with " + wait.ended_by + ". Nothing was changed.");
  } else {
    refusal_ = wait.state == Wait::State::answered ? unchanged() : no_saga_waits(step_name(), value);
  }
  return false;
}

void CommandJob::record(JobRows& rows, bool admitted) {
  if (!admitted || !state.decision || state.decision->events.empty()) return;
  stored_ = {request_.hash, 201, http::json_object({{"key", about.key}, {"saga_id", cause_.saga_id}})};
  rows.new_responses[name_] = stored_;
}

std::string CommandJob::shown(std::string error) const { return without_personal(error, *command_); }

http::Response CommandJob::unchanged() const {
  if (request_.webhook) return {200, http::json_object({{"key", about.key}}), "application/json", {}};
  return http::problem(409, "Already exists", "'" + about.key + "' exists; nothing was changed.");
}

http::Response CommandJob::response() const {
  const auto& metrics = context_.instruments.metrics;
  if (!state.cancelled && state.not_admitted) {
    if (refusal_) return *refusal_;
    if (stored_.request_hash != request_.hash) return key_in_use(false, metrics);
    metrics.add(telemetry::Counter::idempotency_requests, {"replayed"});
    return {stored_.status, stored_.response, "application/json", {{"Idempotency-Replayed", "true"}}};
  }
  if (state.failure) return response_to(*state.failure, shown(state.failure->reason), context_.log);
  if (state.cancelled || !state.decision) {
    if (state.blocked_by.starts_with(about.request_key + "\x1f"))
      return key_in_use(state.blocked_by == about.id, metrics);
    return unavailable("The request waited too long behind other work. Send it again with the same Idempotency-Key.");
  }
  const auto& events = state.decision->events;
  if (events.empty()) return unchanged();
  metrics.add(telemetry::Counter::idempotency_requests, {"new"});
  auto fields = about.log;
  fields.saga = cause_.saga_id;
  fields.event = events.front().id;
  context_.log.info("command accepted", fields);
  return {stored_.status, stored_.response, "application/json", {}};
}

}  // namespace quadrille::runtime
