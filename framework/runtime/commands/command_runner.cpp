#include "runtime/commands/command_runner.hpp"

#include "core/key.hpp"
#include "core/trace_context.hpp"
#include "core/uuid.hpp"
#include "http/body.hpp"
#include "runtime/steps/personal_text.hpp"

#include <future>

namespace quadrille::runtime {
namespace {

constexpr std::chrono::seconds max_queue_time{10};

/// For a request whose idempotency key is taken by another request, or by an unfinished one.
http::Response key_in_use(bool same_request, const telemetry::Metrics& metrics) {
  metrics.add(telemetry::Counter::idempotency_requests, {same_request ? "in_progress" : "mismatch"});
  if (!same_request)
    return http::problem(422, "The Idempotency-Key was used for another request", "Send a new key with a new request.");
  auto response = http::problem(409, "The first request with this Idempotency-Key is still being served",
                                "Send it again a little later.");
  response.headers["Retry-After"] = "1";
  return response;
}

class CommandJob final : public Job {
 public:
  CommandJob(JobSource& its_source, const Engine::Context& context, const PlannedStep& step, MessagePtr command,
             CommandRequest request)
      : Job(its_source, describe(context, step.declared->name, context.part.key_of(*command), request)),
        context_(context),
        step_(step),
        command_(std::move(command)),
        request_(std::move(request)),
        name_{step.declared->name, request_.idempotency_key} {}

  void request(RowRequest& rows) override {
    rows.requests.push_back(name_);
    if (!request_.legacy_key.empty()) rows.requests.push_back({name_.scope, request_.legacy_key});
  }
  [[nodiscard]] bool admit(JobRows& rows) override {
    auto known = rows.responses.find({name_.scope, request_.legacy_key});
    if (known == rows.responses.end()) known = rows.responses.find(name_);
    if (known != rows.responses.end()) stored_ = known->second;
    return known == rows.responses.end();
  }
  void decide(UnitOfWork& unit) const override {
    unit.run(step_, *command_,
             {.key = about.key,
              .saga_id = about.log.saga,
              .traceparent = request_.trace_context,
              .caller_traceparent = request_.caller_traceparent});
  }
  void record(JobRows& rows, bool admitted) override {
    if (admitted && state.decision && !state.decision->events.empty()) {
      stored_ = {request_.hash, 201, http::json_object({{"key", about.key}, {"saga_id", about.log.saga}})};
      rows.new_responses[name_] = stored_;
    }
  }
  [[nodiscard]] std::string shown(std::string error) const override { return without_personal(error, *command_); }
  void cancelled() override {
    if (state.has_attempt) answer();  // the caller does not wait for the database to come back
  }

  [[nodiscard]] std::future<http::Response> future() { return promise_.get_future(); }
  void answer() {
    if (!std::exchange(answered_, true)) promise_.set_value(response());
  }

 private:
  static Description describe(const Engine::Context& context, const std::string& step, const std::string& key,
                              const CommandRequest& request) {
    const auto request_key = step + "\x1f" + request.idempotency_key;
    return {.id = request_key + "\x1f" + request.hash,
            .key = key,
            .request_key = request_key,
            .steps = {step},
            .aggregates = is_key(key) ? std::set{key} : std::set<std::string>{},
            // The saga id is chosen once, so a step that runs again has the same idempotency key.
            .log = {.saga = new_time_uuid(context.clock.now()), .step = step, .trace = trace_id(request.trace_context)},
            .start_by = context.clock.steady() + max_queue_time};
  }

  [[nodiscard]] http::Response response() const {
    const auto& metrics = context_.instruments.metrics;
    if (!state.cancelled && state.not_admitted) {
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
    if (events.empty()) return http::problem(409, "Already exists", "'" + about.key + "' exists; nothing was changed.");
    metrics.add(telemetry::Counter::idempotency_requests, {"new"});
    auto fields = about.log;
    fields.event = events.front().id;
    context_.log.info("command accepted", fields);
    return {stored_.status, stored_.response, "application/json", {}};
  }

  const Engine::Context& context_;
  const PlannedStep& step_;
  const MessagePtr command_;
  const CommandRequest request_;
  const IdempotencyKeys::Name name_;
  IdempotencyKeys::Entry stored_;
  std::promise<http::Response> promise_;
  bool answered_ = false;
};

}  // namespace

http::Response unavailable(const std::string& detail) {
  auto response = http::problem(503, "Service unavailable", detail);
  response.headers["Retry-After"] = "1";
  return response;
}

http::Response response_to(const Failure& failure, const std::string& shown, const telemetry::Log& log) {
  if (failure.kind == Failure::Kind::permanent) return http::problem(422, "Command rejected", failure.reason);
  if (failure.kind == Failure::Kind::unexpected || failure.kind == Failure::Kind::crashed) {
    log.error("request failed: " + shown);
    return http::problem(500, "Internal server error", "Nothing was done. The service's log says more.");
  }
  log.warn("request not served: " + shown);
  // After a commit in doubt, only the next request with the same key can tell the result.
  return unavailable(
      (failure.step.empty() ? "The database did not answer" : "Step " + failure.step + " could not finish") +
      ". Send the same request again, with the same Idempotency-Key if it has one: it is done once.");
}

http::Response CommandRunner::run(const PlannedStep& step, const google::protobuf::Message& command,
                                  const CommandRequest& request) {
  const auto& context = engine_.context();
  MessagePtr copy(command.New());
  copy->CopyFrom(command);
  if (context.part.key_of(*copy).empty()) context.part.set_key(*copy, new_uuid());
  const auto job = std::make_shared<CommandJob>(*this, context, step, std::move(copy), request);
  auto response = job->future();
  {
    const std::scoped_lock lock(mutex_);
    if (const auto [first, added] = in_progress_.emplace(job->about.request_key, job); !added)
      return key_in_use(first->second->about.id == job->about.id, context.instruments.metrics);
  }
  engine_.submit({job});
  engine_.drain(job->about.key);
  const bool answers = engine_.settings().drive == Drive::threads ||
                       response.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
  auto answer = answers ? response.get() : unavailable("The request waits for other work on its key.");
  const std::scoped_lock lock(mutex_);
  in_progress_.erase(job->about.request_key);
  return answer;
}

void CommandRunner::finished(std::span<const JobPtr> jobs) {
  for (const auto& job : jobs) static_cast<CommandJob&>(*job).answer();
}

}  // namespace quadrille::runtime
