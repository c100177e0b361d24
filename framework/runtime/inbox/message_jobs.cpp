#include "runtime/inbox/message_jobs.hpp"

#include "contract/topology.hpp"
#include "core/envelope.hpp"
#include "core/key.hpp"
#include "core/sha256.hpp"
#include "core/trace_context.hpp"
#include "core/utf8.hpp"
#include "runtime/engine/pending_retry.hpp"
#include "runtime/inbox/left_to_newer.hpp"
#include "runtime/inbox/upcast_guard.hpp"

namespace quadrille::runtime {
namespace {

/// A message without a usable id is deduplicated by its sequence in the broker's stream.
std::string inbox_id(const Delivery& delivery) {
  constexpr std::size_t max_bytes =
      longest_header / 2;  // the id becomes part of a stream name if the message is parked
  const auto header = delivery.message.headers.find("Nats-Msg-Id");
  if (header != delivery.message.headers.end() && !header->second.empty() && header->second.size() <= max_bytes &&
      is_text(header->second))
    return header->second;
  return "sequence-" + std::to_string(delivery.sequence);
}

Job::Description with_event(Job::Description about, Engine& engine, const MessageJob::Content& content) {
  const auto& event = content.event;
  const auto own_queue = std::exchange(about.key, about.id);
  about.log.event = about.id;
  if (!event) return about;
  const CrashSite site(engine.context().part, about);
  auto targets = content.crash ? EventHandler::Targets{} : engine.handler().targets(*event);
  // All instances lock the stored key of an item, even if their versions of the step name different aggregates.
  about.key = own_queue.empty() || content.wait ? event->stream.key : own_queue;
  about.item = std::move(targets.item);
  about.steps = std::move(targets.steps);
  about.stream = event->stream;
  about.compensates = !content.crash && engine.handler().compensates(*event);
  about.cancels = about.compensates || engine.context().part.is_cancelling(event->type);
  // Only a delivery has a lease. A pending message holds up the rest of its stream, so it runs at once.
  about.may_wait = !about.lease.empty() && !engine.handler().may_start_something(*event);
  if (!content.wait) about.aggregates = std::move(targets.keys);
  about.command_key = std::move(targets.command_key);
  about.log = {.saga = event->saga_id, .event = event->id, .type = event->type, .trace = trace_id(event->traceparent)};
  return about;
}

}  // namespace

MessageJob::Content MessageJob::read(Engine& engine, const Message& message, bool is_suspect,
                                     std::optional<Failure> wait) {
  Event event;
  try {
    event = to_event(message);
    engine.context().part.check_origin(event);
  } catch (const Error& error) {
    return {std::nullopt, error.what()};
  }
  auto crash = is_suspect ? try_upcasters(engine, event) : std::nullopt;
  return {std::move(event), {}, std::move(crash), std::move(wait)};
}

MessageJob::MessageJob(JobSource& its_source, Engine& engine, const RetryPolicy& retry, Description description,
                       Content content)
    : Job(its_source, with_event(std::move(description), engine, content)),
      engine_(engine),
      retry_(retry),
      content_(std::move(content)) {
  state.failure = content_.crash ? content_.crash : content_.wait;
  const auto keys = content_.wait && !content_.crash ? engine.handler().targets(event()).keys : about.aggregates;
  if (keys.size() == 1) sole_key_ = *keys.begin();
  for (const auto& key : keys) subject_.aggregates.push_back(index_key(key));
}

const Event& MessageJob::event() const {
  if (!content_.event) throw Error(Disposition::park, content_.unreadable, ReasonClass::contract);
  return *content_.event;
}

std::string MessageJob::shown(std::string error) const {
  if (!content_.event || content_.crash) return error;
  return engine_.handler().shown(std::move(error), event());
}

void MessageJob::record_failure(JobRows& rows, WaitingMessage message, Failure failure) const {
  if (content_.crash && failure.kind == Failure::Kind::crashed) forget_upcast_crashes(rows.transaction, event());
  put_off_message(rows, retry_, message, *this, std::move(failure), engine_.context().log);
  rows.new_pending.push_back(std::move(message));
}

IdempotencyKeys::Name MessageJob::command_name() const {
  return {event().type, sha256(event().stream.key + "\n" + about.command_key)};
}

void MessageJob::request_command(RowRequest& rows) const {
  if (!about.command_key.empty()) rows.requests.push_back(command_name());
}

void MessageJob::check_command(const JobRows& rows) {
  is_skipped_ = !about.command_key.empty() &&
                (rows.responses.contains(command_name()) || rows.executed_commands.contains(command_name()));
}

void MessageJob::record_command(JobRows& rows) const {
  if (about.command_key.empty() || is_skipped_ || !state.decision || state.decision->events.empty()) return;
  const auto& part = engine_.context().part;
  // A participant that goes on from the failure of a pivot, or of a step in its own loop, has not replied yet, and a
  // resend would fork that path. Any other failure is the reply, after which the orchestrator may ask again.
  const auto is_own = [&](const std::string& type) { return part.event_type(type).context == part.name(); };
  const auto refuses = [&](const Event& reply) {
    const bool is_followed = !part.started_by(reply.type).empty();
    const auto goes_on = [&](const std::string& name) {
      const auto& step = part.step(name);
      const auto kind = step.declared->kind;
      if (kind == v1::RETRIABLE || step.is_compensation()) return false;
      const bool loops = std::ranges::any_of(step.declared->triggers, is_own);
      return loops ? is_followed || !step.timers.empty() : is_followed && kind == v1::PIVOT;
    };
    return part.event_type(reply.type).failure && std::ranges::none_of(about.steps, goes_on);
  };
  if (std::ranges::none_of(state.decision->events, refuses))
    rows.executed_commands[command_name()] = {event().id, 200, ""};
}

bool MessageJob::make_item(JobRows& rows, WaitingMessage& message) const {
  const auto& stream = message.stream;
  PassedMessage passed{PendingKind::item, subject_.saga_id, sole_key_.empty() ? any_aggregate : index_key(sole_key_),
                       about.item};
  if (may_be_set_aside() && rows.gate.pass_item(stream, message.version, passed)) {
    message.item = about.item;
    message.reason = "is an item of a fan-out, and waits for its turn";
  } else {
    passed.kind = PendingKind::follower;
    if (subject_.aggregates.empty() || rows.gate.judge(stream, message.version, subject_) != Gate::Verdict::behind ||
        !rows.gate.pass_wait(stream, message.version, passed))
      return false;
    message.reason = "an older message of its saga or aggregate in stream " + stream.text() + " waits";
  }
  message.kind = passed.kind;
  message.aggregate = passed.aggregate;
  message.waits_for = WaitsFor::turn;
  message.left_type = event().type;
  message.state = Waiting::behind;
  message.due_at = rows.now;
  return true;
}

bool MessageJob::make_failed_item(JobRows& rows, WaitingMessage& message, const Failure& failure) const {
  // The attempt of a job with an open call stays under the key of its stream.
  if (failure.kind != Failure::Kind::waiting || failure.is_postponed() || !may_wait_aside() || has_open_call())
    return make_item(rows, message);
  const PassedMessage passed{PendingKind::aside, subject_.saga_id, index_key(sole_key_)};
  if (!message.has_own_queue() && !rows.gate.pass_wait(message.stream, message.version, passed)) return false;
  message.left_type = event().type;
  message.kind = passed.kind;
  message.aggregate = passed.aggregate;
  return true;
}

DeliveryJob::DeliveryJob(JobSource& its_source, Engine& engine, const RetryPolicy& retry, Delivery delivery,
                         Content content, std::string lease)
    : MessageJob(its_source, engine, retry,
                 {.id = inbox_id(delivery),
                  .lease = std::move(lease),
                  .bytes = 2 * delivery.message.payload.size(),
                  .isolate = delivery.attempt > 1,  // it may have ended a process
                  .has_begun = delivery.attempt > 1},
                 std::move(content)),
      delivery_(std::move(delivery)) {}

JobPtr DeliveryJob::make_copy() {
  has_copy = true;
  const auto copy = std::make_shared<DeliveryJob>(source, engine_, retry_, delivery_, content_, about.lease);
  copy->delay_ = contract::usual_ack_wait;
  return copy;
}

Delivery DeliveryJob::receipt() const {
  return {.consumer = delivery_.consumer,
          .sequence = delivery_.sequence,
          .attempt = delivery_.attempt,
          .token = delivery_.token};
}

void DeliveryJob::request(RowRequest& rows) {
  if (content_.event) rows.streams.insert(event().stream);
  request_command(rows);
  if (has_copy) rows.pending.insert(pending_name());
  if (is_loading()) return;  // the claim commits with the result; the version check finds duplicates
  claim_ = rows.claims.size();
  rows.claims.push_back({about.id, content_.event ? event().recorded_at : TimePoint{}});
}

bool DeliveryJob::admit(JobRows& rows) {
  check_command(rows);
  replaces_copy_ = false;
  if (has_copy || (state.has_attempt && judge(rows) == Gate::Verdict::behind)) {
    const auto& copy = rows.find_pending(pending_name());
    // Without an attempt, nothing has kept another instance from running the copy.
    replaces_copy_ = copy && PendingJob::is_ordered(*copy) && (state.has_attempt || copy->is_untried());
  }
  if (replaces_copy_) rows.gate.release(stream(), version());
  return (is_loading() || is_claimed(rows)) && content_.event && judge(rows) == Gate::Verdict::next &&
         !engine_.handler().leaves(event());
}

void DeliveryJob::decide(UnitOfWork& unit) const {
  if (!is_skipped_) engine_.handler().handle(event(), unit, delivery_.attempt);
}

WaitingMessage DeliveryJob::as_pending(TimePoint now) {
  became_pending_ = true;
  return {.message_id = about.id,
          .stream = stream(),
          .version = version(),
          .due_at = now + delay_,
          .step = step_name(),
          .first_failed_at = now,
          .sequence = delivery_.sequence,
          .message = delivery_.message,
          .saga_id = to_text(decoded_header(delivery_.message, "ce-sagaid")),
          .aggregate = index_key(sole_key_)};
}

void DeliveryJob::record(JobRows& rows, bool admitted) {
  if (const auto copy = replaces_copy_ ? rows.find_pending(pending_name()) : std::nullopt)
    finish_message(rows, rows.speaker.participant, *copy, *this, engine_.context().log);
  if (!is_claimed(rows)) {
    ++rows.tally.duplicates;
    return engine_.context().log.debug("duplicate dropped", about.log);
  }
  if (!content_.event)
    return record_failure(rows, as_pending(rows.now),
                          {Failure::Kind::permanent, to_text(content_.unreadable), ReasonClass::contract});
  if (const auto verdict = judge(rows); verdict != Gate::Verdict::next) return record_out_of_turn(rows, verdict, true);
  if (const auto& failure = state.failure; admitted && failure) {
    auto message = as_pending(rows.now);
    if (!make_failed_item(rows, message, *failure)) rows.gate.hold_back(message.stream, message.version);
    return record_failure(rows, std::move(message), *failure);
  }
  if (admitted)
    record_command(rows);
  else
    rows.new_pending.push_back(left_to_newer(as_pending(rows.now), event().type, rows.now));
  rows.gate.pass(event().stream, event().version);
}

void DeliveryJob::set_aside(JobRows& rows) {
  replaces_copy_ = false;
  if (!is_claimed(rows) || judge(rows) != Gate::Verdict::next) return record(rows, false);
  // An item that is next in its stream always passes.
  static_cast<void>(make_item(rows, rows.new_pending.emplace_back(as_pending(rows.now))));
}

void DeliveryJob::defer(JobRows& rows) {
  replaces_copy_ = false;
  const auto verdict = judge(rows);
  if (!is_claimed(rows)) return record(rows, false);
  if (verdict == Gate::Verdict::old || verdict == Gate::Verdict::behind)
    return record_out_of_turn(rows, verdict, false);
  auto& message = rows.new_pending.emplace_back(as_pending(rows.now));
  rows.gate.hold_back(message.stream, message.version);
  if (verdict == Gate::Verdict::next) {
    message.state = Waiting::behind;
    message.reason =
        delay_.count() > 0 ? "its step is still running" : "waits for a step limit or for other work on its key";
  } else {
    message.state = Waiting::gap;
    message.waits_for = WaitsFor::gap;
    message.reason = "an older message of its stream has not been handled yet";
    message.due_at += retry_.gap_wait;
  }
}

void DeliveryJob::record_out_of_turn(JobRows& rows, Gate::Verdict verdict, bool may_advance) {
  if (verdict == Gate::Verdict::old) {
    ++rows.tally.stale;
    return engine_.context().log.warn("message dropped: this version of its stream has already been applied",
                                      about.log);
  }
  const bool is_first = rows.new_pending.empty() || rows.new_pending.back().stream != stream();
  auto& message = rows.new_pending.emplace_back(as_pending(rows.now));
  if (verdict == Gate::Verdict::behind) {
    if (may_advance && make_item(rows, message)) return;
    const bool may_join_items = !may_advance && is_first && may_be_set_aside();
    message.state = may_join_items ? Waiting::retry : Waiting::behind;
    message.reason = "an older message of stream " + message.stream.text() + " waits";
    return;
  }
  ++rows.tally.gaps;
  rows.gate.hold_back(message.stream, message.version);
  message.state = Waiting::gap;
  message.waits_for = WaitsFor::gap;
  message.reason = "version " + std::to_string(message.version) + " of stream " + message.stream.text() +
                   " arrived before an earlier version";
  message.due_at += retry_.gap_wait;
}

}  // namespace quadrille::runtime
