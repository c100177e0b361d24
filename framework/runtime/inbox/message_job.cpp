#include "runtime/inbox/message_job.hpp"

#include "core/envelope.hpp"
#include "core/key.hpp"
#include "core/trace_context.hpp"
#include "runtime/engine/jobs/pending_retry.hpp"
#include "runtime/inbox/upcast_guard.hpp"
#include "runtime/records/skipped_steps.hpp"

namespace quadrille::runtime {
namespace {

/// A stream passes its messages one by one, so that its version says which of them are stored or handled.
bool is_next_in_stream(const JobRows& rows, const WaitingMessage& message) {
  return message.version == rows.versions.applied(message.stream) + 1;
}

/// Other sagas can then go on in its stream without touching its aggregate.
bool works_beside_its_stream(const Event& event, const EventHandler::Targets& targets) {
  if (targets.keys.size() != 1 || !targets.command_key.empty()) return false;
  return *targets.keys.begin() != event.stream.key;
}

}  // namespace

MessageJob::Content MessageJob::read(Engine& engine, const Message& message, Past past) {
  Event event;
  try {
    event = to_event(message);
    engine.context().part.check_origin(event);
  } catch (const Error& error) {
    return {.unreadable = error.what()};
  }
  auto crash = past == Past::suspect ? try_upcasters(engine, event) : std::nullopt;
  return {.event = std::move(event), .crash = std::move(crash)};
}

MessageJob::Described MessageJob::describe(Engine& engine, Description about, const Content& content) {
  // A message without a readable event has no aggregate, so it is queued under its own id.
  const auto own_queue = std::exchange(about.key, about.id);
  about.log.event = about.id;
  if (!content.event) {
    about.is_movable_item = about.may_wait_aside = false;
    return {std::move(about), {}};
  }
  const auto& event = *content.event;
  const auto& part = engine.context().part;
  const auto& handler = engine.handler();
  EventHandler::Targets targets;
  if (!content.crash) {                 // otherwise its upcasters have ended the process, and must not run again
    const CrashSite site(part, about);  // these two run the service's upcasters
    targets = handler.targets(event);
    about.compensates = handler.compensates(event);
  }
  // All instances lock the stored key of an item, even if their versions of the step name different aggregates.
  about.key = own_queue.empty() || content.wait ? event.stream.key : own_queue;
  about.steps = targets.steps;
  if (!content.wait) about.aggregates = targets.keys;
  about.log = {.saga = event.saga_id, .event = event.id, .type = event.type, .trace = trace_id(event.traceparent)};
  about.must_lead = !targets.command_key.empty();  // an earlier send of the command may be about to succeed
  // Only a delivery has a lease. A pending message holds up the rest of its stream, so it runs at once.
  about.may_wait = !about.lease.empty() && !handler.may_start_something(event);
  about.cancels = about.compensates || part.is_cancelling(event.type);
  about.stream = event.stream;
  if (targets.item.number == 0) about.is_movable_item = false;
  if (!works_beside_its_stream(event, targets)) about.may_wait_aside = false;
  return {std::move(about), std::move(targets)};
}

MessageJob::MessageJob(JobSource& its_source, Engine& engine, const RetryPolicy& retry, Description description,
                       Content&& content)
    : MessageJob(its_source, engine, retry, describe(engine, std::move(description), content), content) {}

MessageJob::MessageJob(JobSource& its_source, Engine& engine, const RetryPolicy& retry, Described described,
                       Content& content)
    : Job(its_source, std::move(described.about)),
      engine_(engine),
      retry_(retry),
      content_(std::move(content)),
      command_(content_.event ? ResentCommand(*content_.event, described.targets.command_key) : ResentCommand()),
      item_(std::move(described.targets.item)),
      scope_{about.log.saga, {}} {
  const auto& keys = described.targets.keys;
  if (keys.size() == 1) sole_key_ = *keys.begin();
  for (const auto& key : keys) scope_.aggregates.push_back(index_key(key));
  if (const auto& event = content_.event) {
    cause_.id = event->id;
    cause_.traceparent = event->traceparent;
    cause_.subject = event->subject;
  }
  if (const auto& failure = content_.crash ? content_.crash : content_.wait) result.set_failure(*failure);
}

const Event& MessageJob::event() const {
  if (!content_.event) throw Error(Disposition::park, content_.unreadable, ReasonClass::contract);
  return *content_.event;
}

std::string MessageJob::shown(std::string error) const {
  if (!content_.event || content_.crash) return error;
  return engine_.handler().shown(std::move(error), event());
}

void MessageJob::prepare_calls(TimePoint now) {
  Job::prepare_calls(now);
  if (content_.event) calls.catch_up_wait = engine_.environment().backlog.call_wait(event().recorded_at, now);
}

MessageFacts MessageJob::facts_of_order(const JobRows& rows, const StreamName& stream, std::uint64_t version) const {
  return {.position = rows.versions.position_of(stream, version),
          .has_older_pending = rows.order.has_older_pending(stream, version),
          .has_related_pending = rows.order.has_related_pending(stream, scope_)};
}

bool MessageJob::needs_newer_version() const { return content_.event && engine_.handler().leaves(event()); }

void MessageJob::record_failure(JobRows& rows, WaitingMessage message, Failure failure) const {
  if (content_.crash && failure.kind == Failure::Kind::crashed) forget_upcast_crashes(rows.transaction, event());
  put_off_message(rows, retry_, message, *this, std::move(failure), log());
  rows.new_pending.push_back(std::move(message));
}

void MessageJob::record_success(JobRows& rows, const std::string& superseded_by) const {
  if (!is_skipped_) command_.record(part(), *this, rows);
  // `is_skipped_` is what this transaction has found. Only the decision shows what the worker has done before.
  const auto* decision = result.decision();
  if (decision == nullptr || !decision->tally.runs.empty()) return;
  const auto why = superseded_by.empty() ? control::v1::StepRecord::RESENT : control::v1::StepRecord::SUPERSEDED;
  for (const auto& step : about.steps) {
    const SkippedStep skipped{.why = why,
                              .participant = part().name(),
                              .saga_id = event().saga_id,
                              .step = step,
                              .cause_id = event().id,
                              .superseded_by = superseded_by};
    record_skipped_step(rows.transaction, skipped, rows.now);
  }
}

PassedMessage MessageJob::as_passed(PendingKind kind) const {
  return {kind, scope_.saga_id, sole_key_.empty() ? any_aggregate : index_key(sole_key_), item_};
}

bool MessageJob::leave_stream(JobRows& rows, WaitingMessage& message) const {
  if (!is_next_in_stream(rows, message)) return false;
  if (!pass_as_item(rows, message) && !pass_as_follower(rows, message)) return false;
  rows.versions.advance(message.stream, message.version);
  message.waits_for = WaitsFor::turn;
  message.left_type = event().type;
  message.state = Waiting::behind;
  message.due_at = rows.now;
  return true;
}

bool MessageJob::pass_as_item(JobRows& rows, WaitingMessage& message) const {
  const auto item = as_passed(PendingKind::item);
  if (!may_be_set_aside() || !rows.order.may_pass_item(message.stream, message.version, item)) return false;
  rows.order.note_passed_item(message.stream, message.version, item);
  message.kind = item.kind;
  message.aggregate = item.aggregate;
  message.item = item_;
  message.reason = "is an item of a fan-out, and waits for its turn";
  return true;
}

bool MessageJob::pass_as_follower(JobRows& rows, WaitingMessage& message) const {
  const auto& stream = message.stream;
  if (!rows.order.follows_message_aside(stream, scope_)) return false;
  if (judge(facts_of_order(rows, stream, message.version)) != Verdict::behind) return false;
  const auto follower = as_passed(PendingKind::follower);
  rows.order.note_passed_aside(stream, follower);
  message.kind = follower.kind;
  message.aggregate = follower.aggregate;
  message.reason = "an older message of its saga or aggregate in stream " + stream.text() + " waits";
  return true;
}

bool MessageJob::leave_stream_after(const Failure& failure, JobRows& rows, WaitingMessage& message) const {
  const bool waits_for_a_call = failure.kind == Failure::Kind::waiting && !failure.is_postponed();
  // The attempt of a job with an open call of its own stays under the key of its stream.
  const bool may_step_aside = about.may_wait_aside && !has_open_call();
  if (waits_for_a_call && may_step_aside) return pass_aside(rows, message);
  return leave_stream(rows, message);
}

bool MessageJob::pass_aside(JobRows& rows, WaitingMessage& message) const {
  const auto aside = as_passed(PendingKind::aside);
  if (!message.has_own_queue()) {  // otherwise its stream has passed it already
    if (!is_next_in_stream(rows, message)) return false;
    rows.order.note_passed_aside(message.stream, aside);
    rows.versions.advance(message.stream, message.version);
  }
  message.left_type = event().type;
  message.kind = aside.kind;
  message.aggregate = aside.aggregate;
  return true;
}

}  // namespace quadrille::runtime
