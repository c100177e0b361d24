#include "runtime/commands/command_runner.hpp"

#include "core/uuid.hpp"
#include "runtime/commands/command_job.hpp"
#include "runtime/steps/step_recorder.hpp"

namespace quadrille::runtime {

std::shared_ptr<CommandJob> CommandRunner::make_job(const PlannedStep& step, const google::protobuf::Message& command,
                                                    const CommandRequest& request, Transaction* transaction) {
  const auto& context = engine_.context();
  MessagePtr copy(command.New());
  copy->CopyFrom(command);
  const bool must_wait = !step.declared->continues.empty() && !step.declared->wait_is_inferred;
  if (context.part.key_of(*copy).empty() && !must_wait) context.part.set_key(*copy, new_uuid());
  std::optional key = context.part.key_of(*copy);
  if (must_wait) key = waiting_aggregate(step, transaction != nullptr ? *transaction : *context.store.begin(), *key);
  return key ? std::make_shared<CommandJob>(*this, context, step, *key, std::move(copy), request) : nullptr;
}

http::Response CommandRunner::run_in(Transaction& transaction, const PlannedStep& step,
                                     const google::protobuf::Message& command, const CommandRequest& request) {
  const auto& context = engine_.context();
  const auto job = make_job(step, command, request, &transaction);
  if (!job) return no_saga_waits(step.declared->name, context.part.key_of(command));
  if (const auto locks = transaction.key_locks().lock(std::vector{job->about.request_key, job->about.key});
      !locks.busy.empty() ||
      std::ranges::any_of(locks.attempts, [&](const auto& row) { return row.second.expires_at > context.clock.now(); }))
    return unavailable("Other work on this key is in progress. Submit the command again.");
  UnitOfWork unit(context.part, transaction, engine_.settings().limits, context.clock.now());
  RowRequest wanted;
  job->request(wanted);
  JobRows rows{.transaction = transaction,
               .now = context.clock.now(),
               .tally = unit.tally(),
               .gate = Gate(transaction.inbox(), context.part.name(), std::map<StreamName, std::uint64_t>(), {}),
               .responses = transaction.idempotency().find(wanted.requests)};
  job->state.not_admitted = !job->admit(rows);
  if (job->state.not_admitted) return job->response();
  job->decide(unit);
  unit.adopt(job->state.decision.emplace(unit.take_decision()));
  unit.flush_last();
  store_step_records(transaction, unit.tally());
  job->record(rows, true);
  transaction.idempotency().put(rows.new_responses, response_retention);
  transaction.commit();
  unit.tally().report(context.instruments.metrics);
  return job->response();
}

http::Response CommandRunner::run(const PlannedStep& step, const google::protobuf::Message& command,
                                  const CommandRequest& request) {
  const auto& context = engine_.context();
  const auto job = make_job(step, command, request, nullptr);
  if (!job) return no_saga_waits(step.declared->name, context.part.key_of(command));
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
