#include "runtime/commands/command_runner.hpp"

#include "contract/key_field.hpp"
#include "core/key.hpp"
#include "core/uuid.hpp"
#include "runtime/commands/command_job.hpp"
#include "runtime/commands/submitted_command.hpp"

namespace quadrille::runtime {
namespace {

bool must_wait(const PlannedStep& step) {
  return !step.declared->continues.empty() && !step.declared->wait_is_inferred;
}

}  // namespace

std::shared_ptr<CommandJob> CommandRunner::make_job(const PlannedStep& step, const google::protobuf::Message& command,
                                                    CommandRequest request, Transaction* transaction,
                                                    const std::string& earlier_key) {
  const auto& context = engine_.context();
  MessagePtr copy(command.New());
  copy->CopyFrom(command);
  const bool needs_key = context.part.key_of(*copy).empty() && !must_wait(step);
  request.key_is_generated = needs_key && contract::can_generate_key(*copy->GetDescriptor());
  if (request.key_is_generated) context.part.set_key(*copy, earlier_key.empty() ? new_uuid() : earlier_key);
  std::optional key = context.part.key_of(*copy);
  if (must_wait(step))
    key = waiting_aggregate(step, transaction != nullptr ? *transaction : *context.store.begin(), *key);
  return key ? std::make_shared<CommandJob>(*this, context, retry_, step, *key, std::move(copy), std::move(request))
             : nullptr;
}

http::Response CommandRunner::run_in(Transaction& transaction, const PlannedStep& step,
                                     const google::protobuf::Message& command, const CommandRequest& request) {
  const auto& context = engine_.context();
  const auto job = make_job(step, command, request, &transaction);
  if (!job) return no_saga_waits(step.declared->name, context.part.key_of(command));
  const auto response = run_submitted(engine_, transaction, *job);
  if (job->earlier_key().empty()) return response;
  return run_submitted(engine_, transaction, *make_job(step, command, request, &transaction, job->earlier_key()));
}

http::Response CommandRunner::run(const PlannedStep& step, const google::protobuf::Message& command,
                                  const CommandRequest& request) {
  const auto& part = engine_.context().part;
  const auto job = make_job(step, command, request, nullptr);
  if (!job) return no_saga_waits(step.declared->name, part.key_of(command));
  const auto response = await(job);

  // A step that has run has checked the access itself, and a server error says nothing about the aggregate. Any other
  // answer could, so a stranger gets the same one as for an aggregate that does not exist.
  const bool may_reveal_state = response.status != 201 && response.status < 500;
  if (may_reveal_state && is_hidden_from_caller(step, job->about.key, request.access)) {
    const auto value = part.key_of(command);
    return must_wait(step) ? no_saga_waits(step.declared->name, value)
                           : no_such_aggregate(part.declared().aggregate, value);
  }
  if (may_reveal_state && request.access.has_rule() && job->is_refused_for_good()) record_refusal(*job);
  if (job->earlier_key().empty()) return response;
  // An earlier attempt has generated another key and has made a call with it, so the command runs under that key.
  return await(make_job(step, command, request, nullptr, job->earlier_key()));
}

void CommandRunner::record_refusal(const CommandJob& job) const {
  const auto& context = engine_.context();
  const auto transaction = context.store.begin();
  job.record_refusal(*transaction, context.clock.now());
  transaction->commit();
}

bool CommandRunner::is_hidden_from_caller(const PlannedStep& step, const std::string& key, const Access& access) const {
  if (!access.has_rule() || !is_key(key)) return false;
  const auto& context = engine_.context();
  const auto transaction = context.store.begin();
  UnitOfWork unit(context.part, *transaction, engine_.settings().limits, context.clock.now());
  const auto* aggregate = unit.state(key);
  const auto is_allowed = access.ask(context.part, key, aggregate);
  if (is_allowed.value_or(false)) return false;
  // The client learns no cause, so the author has to find it in the log.
  if (aggregate == nullptr && !must_wait(step))
    context.log.warn(
        "edge.access refuses a command for an aggregate without events; if that caller may create it, let the rule "
        "accept the empty state",
        {.step = step.declared->name});
  else if (aggregate != nullptr && !is_allowed)
    context.log.warn(is_allowed.error(), {.step = step.declared->name});
  return true;
}

http::Response CommandRunner::await(const std::shared_ptr<CommandJob>& job) {
  const auto& context = engine_.context();
  auto response = job->future();
  {
    const std::scoped_lock lock(mutex_);
    if (const auto [first, added] = in_progress_.emplace(job->about.request_key, job); !added)
      return key_in_use(first->second->about.id == job->about.id, context.instruments.metrics);
  }
  engine_.submit({job});
  engine_.drain(job->about.key);
  // Without threads, as in tests, drain() has run all that can run, and nothing would end a wait. The job then stays
  // queued. A resend goes behind it under the same key, and gets its stored response.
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
