#include "runtime/commands/command_job.hpp"

#include "contract/identity.hpp"
#include "contract/key_field.hpp"
#include "contract/query_timeout.hpp"
#include "core/key.hpp"
#include "core/scope.hpp"
#include "core/sql_shape.hpp"
#include "core/trace_context.hpp"
#include "core/uuid.hpp"
#include "http/body.hpp"
#include "runtime/calls/step_calls.hpp"
#include "runtime/commands/cancellation.hpp"
#include "runtime/commands/closed_sagas.hpp"
#include "runtime/commands/responses.hpp"
#include "runtime/commands/submitted_calls.hpp"
#include "runtime/engine/jobs/pending_retry.hpp"
#include "runtime/records/skipped_steps.hpp"
#include "runtime/records/step_recorder.hpp"
#include "runtime/steps/personal_text.hpp"

namespace quadrille::runtime {
namespace {

std::string new_saga_id(const Engine::Context& context, const contract::Step& step,
                        const google::protobuf::Message& command, const CommandRequest& request) {
  if (!request.saga_id.empty()) return request.saga_id;
  const auto saga = contract::saga_identified_by_key(context.part.model(), step);
  const auto* field = saga.empty() ? nullptr : command.GetDescriptor()->FindFieldByName(step.key);
  const auto value = field != nullptr && contract::can_be_key(*field) ? contract::key_text(command, *field) : "";
  return value.empty() ? new_time_uuid(context.clock.now()) : contract::saga_id_of_key(saga, value);
}

Job::Description describe_command(const Engine::Context& context, const contract::Step& step, const std::string& key,
                                  const google::protobuf::Message& command, const CommandRequest& request,
                                  const WaitingMessage* row) {
  const auto* retry = row != nullptr && row->kind == PendingKind::command ? row : nullptr;
  const bool is_notice = request.notice != CommandRequest::Notice::no;
  // Every instance polls a retry or a stored notice, and the attempt lets only one of them run it.
  const bool is_polled = retry != nullptr || request.notice >= CommandRequest::Notice::stored;
  const bool has_client = retry == nullptr && !is_notice;
  // A client's command races with the timeout of its wait, which any instance may be running.
  const bool client_continues_saga = !is_notice && !step.continues.empty();
  const auto request_key = step.name + "\x1f" + request.idempotency_key;
  const auto call_job = name_uuid(request_key);
  // The saga id is chosen once, so a step that runs again has the same idempotency key.
  const auto saga_id = retry != nullptr ? retry->saga_id : new_saga_id(context, step, command, request);
  return {.id = request_key + "\x1f" + request.hash,
          .key = key,
          .request_key = request_key,
          .steps = {step.name},
          .aggregates = is_key(key) ? std::set{key} : std::set<std::string>{},
          .log = {.saga = saga_id, .step = step.name, .trace = trace_id(request.trace_context)},
          .isolate = is_polled || client_continues_saga,
          .start_by = has_client ? context.clock.steady() + request.patience : Instant::max(),
          .is_notice = is_notice,
          .cancels = step.cancels,
          .call_job = call_job,
          .command_hash = request.hash,
          .is_retried_by_operator = row != nullptr && row->stuck && row->attempts == 0,
          .row_id = row != nullptr ? row->message_id : call_job,
          .row_step = step.name};
}

/// Whether a step that recorded no event may have changed something.
bool has_effect(const RecordedRun& run) {
  if (run.record.truncated()) return true;
  // Only a step that has said `already_recorded` is trusted to have done nothing but read.
  if (!run.already_recorded) return !run.record.effect().empty();
  const auto only_reads = [](const control::v1::Effect& effect) {
    return effect.function() == "sql" && shape_of(effect.argument(0)).only_reads();
  };
  return !std::ranges::all_of(run.record.effect(), only_reads);
}

}  // namespace

CommandJob::CommandJob(JobSource& its_source, const Engine::Context& context, const RetryPolicy& retry,
                       const PlannedStep& step, const std::string& key, MessagePtr command, CommandRequest request,
                       const WaitingMessage* row)
    : Job(its_source, describe_command(context, *step.declared, key, *command, request, row)),
      context_(context),
      retry_(retry),
      step_(step),
      command_(std::move(command)),
      request_(std::move(request)),
      name_{step.declared->name, request_.idempotency_key},
      resumed_by_(row != nullptr && row->kind == PendingKind::command ? std::optional(*row) : std::nullopt) {
  cause_.key = key;
  cause_.traceparent = Scope().into(request_.trace_context);  // a caller cannot choose rounds or items
  cause_.caller_traceparent = request_.caller_traceparent;
  if (!step.declared->continues.empty()) retries.leave_chain();  // its wait is read from committed events
  // Two requests with one business key have the same saga id, but their calls need different keys.
  if (!step.declared->key.empty()) cause_.request = command_suffix(request_.idempotency_key);
}

JobPtr CommandJob::resume(JobSource& its_source, const Engine::Context& context, const RetryPolicy& retry,
                          const WaitingMessage& message) {
  const auto transaction = context.store.begin();
  for (const auto& call : transaction->calls().of_jobs({}, std::span(&message.message_id, 1))) {
    control::v1::StoredCommand stored;
    if (call.saga_id != message.saga_id || !stored.ParseFromString(call.command) || stored.key().empty()) continue;
    const auto& step = context.part.step(call.step);
    auto command = context.part.parse(step.declared->input, "");
    if (!command->ParseFromString(stored.payload())) continue;
    return std::make_shared<CommandJob>(its_source, context, retry, step, stored.key(), std::move(command),
                                        CommandRequest{.idempotency_key = stored.idempotency_key(),
                                                       .hash = call.command_hash,
                                                       .trace_context = stored.trace_context(),
                                                       .webhook = stored.webhook()},
                                        &message);
  }
  return nullptr;
}

void CommandJob::request(RowRequest& rows) {
  rows.commands.push_back(about.call_job);
  if (resumed_by_) rows.pending.insert({timer_queue, about.call_job});
  rows.requests.push_back(name_);
  const bool joins_saga = !step_.declared->continues.empty() && !about.aggregates.empty();
  if (!joins_saga || result.decision() != nullptr) return;
  rows.whole_streams.insert(context_.part.stream_of(about.key));
  rows.requests.push_back(closed_mark(about.key));
}

bool CommandJob::admit(JobRows& rows) {
  // A command that has run gets its stored response.
  const auto known = rows.responses.find(name_);
  is_replayed_ = known != rows.responses.end();
  if (is_replayed_) {
    stored_ = known->second;
    refusal_.reset();
    return false;
  }
  if (refusal_ || !earlier_key_.empty()) return false;
  if (!needs_run() && !result.is_refused()) return true;  // only its result is left to record
  if (!join_earlier_attempt(rows)) return false;
  // A command whose client has gone is dropped, unless it has made a call, whose result must be recorded.
  const bool may_be_dropped = !has_earlier_attempt_ && request_.is_abandoned;
  if (may_be_dropped && request_.is_abandoned()) {
    refusal_ = unavailable("The client closed its connection while the request waited. Nothing was changed.");
    return false;
  }
  // A command without a valid key has no aggregate. Its run refuses it, and names the field.
  const bool continues_saga = !step_.declared->continues.empty() && !about.aggregates.empty();
  return !continues_saga || join_saga(rows);
}

bool CommandJob::join_earlier_attempt(JobRows& rows) {
  const CallRecord* earlier = nullptr;
  has_begun_call_ = false;
  for (const auto& call : rows.calls) {
    if (call.job != about.call_job) continue;
    const bool has_same_body = call.command_hash == request_.hash;
    // An open call reserves the idempotency key for its own command, although no response is stored yet.
    if (!has_same_body && call.is_open()) {
      refusal_ = key_in_use(false, context_.instruments.metrics);
      return false;
    }
    const bool is_settled = call.is_dismissed() && !call.is_pending();
    if (has_same_body && !is_settled) earlier = &call;
    if (call.is_open()) has_begun_call_ = true;
  }
  // The retry only finishes open calls, and a resend or another instance may have done that.
  if (resumed_by_ && (!has_begun_call_ || !is_as_polled(rows, *resumed_by_, *this))) return false;
  if (earlier == nullptr) return true;

  has_earlier_attempt_ = true;
  if (request_.key_is_generated && earlier->aggregate != about.key) {
    earlier_key_ = earlier->aggregate;  // the runner starts a job with that key instead
    return false;
  }
  cause_.saga_id = earlier->saga_id;  // the keys of its calls derive from this
  return true;
}

// The command commits with the start of a call, together with a pending message that runs it again unless its client
// does.
void CommandJob::prepare_calls(TimePoint now) {
  constexpr std::chrono::seconds for_the_client{5};
  control::v1::StoredCommand stored;
  stored.set_payload(command_->SerializeAsString());
  stored.set_key(about.key);
  stored.set_idempotency_key(request_.idempotency_key);
  stored.set_trace_context(request_.trace_context);
  stored.set_webhook(request_.webhook);
  calls.command = stored.SerializeAsString();
  calls.command_hash = request_.hash;
  const Deadline timer{.id = about.call_job,
                       .step = step_name(),
                       .key = index_key(about.key),
                       .saga_id = cause_.saga_id,
                       .causation_id = cause_.id,
                       .hops = cause_.hops,
                       .traceparent = cause_.traceparent,
                       .due_at = now + for_the_client};
  calls.retry = pending_timer(timer, PendingKind::command, now);
  calls.retry->reason = "has begun an outside call, and runs again unless it commits";
}

void CommandJob::leave_to_caller() {
  withdrawal_.find({}, cause_);  // nothing could run the step again
  // Without a key it is not resumed. Erasure needs the payload to tell whom the calls are about.
  control::v1::StoredCommand stored;
  stored.set_payload(command_->SerializeAsString());
  calls.command = stored.SerializeAsString();
}

bool CommandJob::join_saga(JobRows& rows) {
  if (!read_wait(rows)) return !refusal_;
  cause_.is_unclaimed = request_.notice == CommandRequest::Notice::overdue && wait_.state == Wait::State::unknown;
  if (cause_.is_unclaimed) return true;
  if (wait_.state != Wait::State::unknown) {
    cause_ = wait_.cause;
    // A command that has made a call runs to its outcome.
    if (!has_begun_call_ && is_closed(rows.transaction, rows.responses, about.key, cause_.saga_id)) {
      wait_ = {.state = Wait::State::over, .cause = cause_, .ended_by = "an operator's resolution"};
      refusal_ = refusal_without_open_wait();
      return false;
    }
    withdrawal_.find(rows.calls, cause_);
    cause_.request = command_suffix(request_.idempotency_key);
    if (step_.declared->cancels) return admit_cancellation(rows.transaction);
  }
  if (wait_.state == Wait::State::open && has_orchestrator_given_up(rows.now)) {
    wait_.state = Wait::State::over;
    wait_.ended_by = "the orchestrator's timeout";
  }
  // Without `continues` in the contract the wait is only inferred, and the step's own code decides about the command.
  if (wait_.state == Wait::State::open || step_.declared->wait_is_inferred) return true;
  // A notice after the wait may repeat its result, or be a second payment. The sender of a plain command gets a
  // refusal.
  const bool is_late_notice = about.is_notice && !wait_.may_still_open();
  if (is_late_notice && step_.declared->may_have_reader() && !context_.part.orchestrates()) {
    cause_.ended_wait = wait_.has_succeeded ? history::WaitState::succeeded : history::WaitState::ended;
    return true;
  }
  if (wait_.state == Wait::State::over)
    context_.log.warn("late command refused: the wait ended with " + wait_.ended_by,
                      {.saga = cause_.saga_id, .step = step_name()});
  refusal_ = refusal_without_open_wait();
  return false;
}

bool CommandJob::read_wait(JobRows& rows) {
  const auto page = rows.first_pages.try_emplace(context_.part.stream_of(about.key), History{.has_more = true}).first;
  const auto value = context_.part.key_of(*command_);
  try {
    wait_ = find_wait(context_.part, step_, rows.transaction, about.key, value, page->second);
    return true;
  } catch (...) {
    const auto failure = current_failure(step_name());
    if (failure.kind == Failure::Kind::left) {  // another version can read the event
      result.set_failure(failure);
      return false;
    }
    const bool is_unreadable = failure.kind == Failure::Kind::permanent || failure.kind == Failure::Kind::unexpected;
    if (!is_unreadable) throw;  // an error of the database fails the whole batch
    refusal_ = response_to(failure, shown(failure.reason), context_.log);  // an unreadable event fails only this job
    objection_ = "an event of its aggregate cannot be read: " + shown(failure.reason);
    return false;
  }
}

bool CommandJob::admit_cancellation(Transaction& transaction) {
  const auto found = cancellation_of(context_.part, *step_.declared, transaction, about.key, cause_.saga_id);
  // An orchestrator records the same event for each move, so only its step can tell whether it is too late.
  const bool may_be_in_time = wait_.state == Wait::State::open || context_.part.orchestrates();
  if (found == Cancellation::undecided && may_be_in_time) return true;
  refusal_ = cancel_response(found, about.key, cause_.saga_id);
  return false;
}

bool CommandJob::has_orchestrator_given_up(TimePoint now) const {
  // What a provider reports has happened, and so has a call of an earlier attempt.
  if (request_.webhook || about.is_notice) return false;
  if (!step_.declared->finishes.empty() || has_begun_call_) return false;
  const auto& part = context_.part;
  const auto timeout = contract::reply_timeout(*part.participant().contract().file(), part.declared(), *step_.declared);
  return timeout && now > wait_.opened_at + *timeout;
}

http::Response CommandJob::refusal_without_open_wait() const {
  const auto value = context_.part.key_of(*command_);
  if (wait_.state == Wait::State::answered) return unchanged();
  if (wait_.state != Wait::State::over) return no_saga_waits(step_name(), value);
  return http::problem(410, "The saga no longer waits for this command",
                       "The wait for '" + value + "' ended with " + wait_.ended_by + ". Nothing was changed.");
}

void CommandJob::decide(UnitOfWork& unit) const {
  const auto& access = request_.access;
  if (access.has_rule() && !access.ask(context_.part, about.key, unit.state(about.key)).value_or(false))
    throw Error(Disposition::park, "the caller has no access to this aggregate");
  // A command that has made a call has passed this check before, and runs to its outcome.
  is_stale_ = request_.if_match && !matches_version(*request_.if_match, unit.version(about.key)) &&
              std::ranges::none_of(unit.journal().calls.records, &CallRecord::is_open);
  if (is_stale_) throw Error(Disposition::park, "the aggregate does not have the version in If-Match");
  withdrawal_.run(unit, context_.part, step_, *command_, cause_);
}

void CommandJob::record(JobRows& rows) {
  if (result.is_admitted()) {
    if (const auto* decision = result.decision()) {
      withdrawal_.record(rows, *this, context_.log);
      store_response(rows, *decision);
    } else if (result.failure() != nullptr && !has_open_call()) {
      close_for_good(calls.records, rows.now);
    }
  } else if (!about.is_notice && !request_.access.has_rule()) {
    // A refused notice may be kept for another try, and a caller's access is only checked after the commit.
    record_refusal(rows.transaction, rows.now);
  }
  if (calls.retry || resumed_by_) record_retry(rows);
}

void CommandJob::record_refusal(Transaction& transaction, TimePoint now) const {
  if (!is_refused_for_good()) return;
  const SkippedStep skipped{.why = control::v1::StepRecord::REFUSED,
                            .participant = context_.part.name(),
                            .saga_id = cause_.saga_id,
                            .step = step_name(),
                            .key = about.key,
                            .command = command_.get()};
  record_skipped_step(transaction, skipped, now);
}

void CommandJob::store_response(JobRows& rows, const Decision& decision) {
  objection_ = decision.events.empty() ? decision.tally.runs.back()->objection : "";
  const auto response = response_to_store(decision);
  stored_ = response.value_or(IdempotencyKeys::Entry());
  if (!response) return;
  rows.responses[name_] = stored_;
  if (is_delivery_id(name_.key))
    rows.new_deliveries[name_] = {stored_.request_hash, stored_.status, ""};  // its route has its own response
  else
    rows.new_responses[name_] = stored_;
}

std::optional<IdempotencyKeys::Entry> CommandJob::response_to_store(const Decision& decision) const {
  using Entry = IdempotencyKeys::Entry;
  const auto receipt = http::json_object({{"key", about.key}, {"saga_id", cause_.saga_id}});
  if (!decision.events.empty()) return Entry{request_.hash, 201, receipt};
  const auto& run = *decision.tally.runs.back();
  // Nothing has happened, so a resend may run again.
  if (run.has_only_read || !has_effect(run) || !objection_.empty()) return std::nullopt;
  // A provider would send its webhook again after any answer but a success.
  if (!run.already_recorded || request_.webhook) return Entry{request_.hash, 200, receipt};
  const auto detail = "Step " + step_name() + " has nothing new to record for '" + about.key + "'.";
  return Entry{request_.hash, 409, http::problem(409, "Already exists", detail).body};
}

void CommandJob::record_retry(JobRows& rows) {
  if (!result.is_admitted()) {
    if (resumed_by_ && is_as_polled(rows, *resumed_by_, *this)) end_refused_resumption(rows, *resumed_by_);
    return;
  }
  list_calls_of_other_bodies(rows, about.call_job, request_.hash);
  if (const auto* failure = result.failure(); failure != nullptr && has_open_call())
    resume_later(rows, *failure);
  else if (has_earlier_attempt_)
    remove_retry(rows);
  else if (!calls.records.empty())
    rows.remove_pending({timer_queue, about.call_job});  // its first call has stored it, so it cannot be stuck
}

void CommandJob::end_refused_resumption(JobRows& rows, const WaitingMessage& message) {
  load_calls(rows.calls, rows.now);
  std::erase_if(calls.records, [](const CallRecord& call) { return !call.is_pending(); });  // those may have committed
  const bool has_response = stored_.status != 0;
  if (has_open_call() && !has_response)
    return put_off_timed(rows, retry_, message, *this,
                         {.kind = Failure::Kind::permanent,
                          .reason = "command " + step_name() + " has made an outside call, and its saga no longer " +
                                    "accepts it; check the call at the provider, and run `quadrille calls settle`",
                          .reason_class = ReasonClass::business},
                         context_.log);
  close_for_good(calls.records, rows.now);
  rows.transaction.calls().put(calls.records);
  remove_retry(rows);
}

void CommandJob::resume_later(JobRows& rows, const Failure& failure) const {
  if (resumed_by_) return put_off_timed(rows, retry_, *resumed_by_, *this, failure, context_.log);
  if (!calls.retry) return;
  // The client has got the error, and may send the command again, so this run counts as no attempt.
  auto retry = *calls.retry;
  retry.reason = shown(failure.reason);
  auto& pending = rows.transaction.pending();
  if (has_earlier_attempt_) return pending.add_waiting(timer_queue, std::span(&retry, 1));
  retry.due_at = std::max<TimePoint>(retry.due_at, rows.now + failure.delay);
  pending.put_waiting(timer_queue, std::span(&retry, 1));
}

void CommandJob::remove_retry(JobRows& rows) const {
  if (const auto row = rows.find_pending({timer_queue, about.call_job}))
    finish_message(rows, timer_queue, *row, *this, context_.log);
}

std::string CommandJob::shown(std::string error) const { return without_personal(error, *command_); }

http::Response CommandJob::unchanged() const {
  if (step_.declared->cancels) return cancel_response(Cancellation::too_late, about.key, cause_.saga_id);
  // A late event may open a wait that another step has decided already.
  const auto* decision = result.decision();
  const bool has_lost_race = decision != nullptr && decision->tally.runs.back()->has_lost_race;
  const bool found_open_wait = wait_.state == Wait::State::open && !step_.declared->wait_is_inferred;
  const bool is_late = !step_.declared->finishes.empty() || (found_open_wait && has_lost_race);
  if (is_late && !objection_.empty())
    return http::problem(410, "The saga no longer waits for this command",
                         "Nothing was changed, because " + objection_ + ".");
  if (request_.webhook) return {200, http::json_object({{"key", about.key}}), "application/json", {}};
  return http::problem(
      409, "Already exists",
      "Step " + step_name() + " has nothing new to record for '" + about.key + "'; nothing was changed.");
}

http::Response CommandJob::response() const {
  if (result.is_refused()) return response_without_run();
  if (const auto* failure = result.failure()) return response_to_failure(*failure);
  const auto* decision = result.decision();
  if (result.is_cancelled() || decision == nullptr) return response_without_turn();
  return response_to_decision(*decision);
}

http::Response CommandJob::stored_response() const {
  return {
      stored_.status, stored_.response, stored_.status == 409 ? "application/problem+json" : "application/json", {}};
}

http::Response CommandJob::response_without_run() const {
  const auto& metrics = context_.instruments.metrics;
  if (refusal_) return *refusal_;
  // An earlier attempt has generated another key for the aggregate; see earlier_key().
  if (stored_.status == 0) return unavailable("Send the request again with the same Idempotency-Key.");
  if (stored_.request_hash != request_.hash) return key_in_use(false, metrics);
  metrics.add(telemetry::Counter::idempotency_requests, {"replayed"});
  auto response = stored_response();
  response.headers["Idempotency-Replayed"] = "true";
  return response;
}

http::Response CommandJob::response_to_failure(Failure failure) const {
  if (is_stale_) return stale_version();
  // The calls of a cancelled job are still open in the database, so its pending message runs it again.
  const bool was_cancelled_after_a_call = result.is_cancelled() && !calls.records.empty();
  if (has_open_call() || was_cancelled_after_a_call) failure.kind = Failure::Kind::transient;
  auto fields = about.log;
  fields.saga = cause_.saga_id;
  fields.key = shown(about.key);
  return response_to(failure, shown(failure.reason), context_.log, fields);
}

http::Response CommandJob::response_without_turn() const {
  const auto& other_job = attempt.blocked_by();
  if (other_job.starts_with(about.request_key + "\x1f"))
    return key_in_use(other_job == about.id, context_.instruments.metrics);
  return unavailable("The request waited too long in the queue. Send it again with the same Idempotency-Key.");
}

http::Response CommandJob::response_to_decision(const Decision& decision) const {
  if (stored_.status == 0) return unchanged();
  context_.instruments.metrics.add(telemetry::Counter::idempotency_requests, {"new"});
  auto fields = about.log;
  fields.saga = cause_.saga_id;
  if (!decision.events.empty()) fields.event = decision.events.front().id;
  context_.log.record(telemetry::Level::info, "command accepted", fields);
  return stored_response();
}

}  // namespace quadrille::runtime
