#include "runtime/control/acts.hpp"

#include "contract/orchestration.hpp"
#include "core/key.hpp"
#include "core/time_text.hpp"
#include "core/utf8.hpp"
#include "core/uuid.hpp"
#include "ports/history_store.hpp"
#include "quadrille/error.hpp"
#include "quadrille/sql.hpp"
#include "runtime/calls/call_journal.hpp"
#include "runtime/commands/closed_sagas.hpp"
#include "runtime/control/call_settlement.hpp"
#include "runtime/control/control_messages.hpp"
#include "runtime/engine/jobs/job_rows.hpp"
#include "runtime/exports/exports.hpp"
#include "runtime/steps/edited_retry.hpp"
#include "runtime/steps/erased.hpp"
#include "runtime/steps/rounds.hpp"
#include "runtime/steps/cause.hpp"
#include "runtime/webhooks/notice_id.hpp"
#include "runtime/webhooks/stored_notice.hpp"

#include <algorithm>
#include <array>
#include <span>
#include <ranges>
#include <string_view>

namespace quadrille::runtime {
namespace {

constexpr std::size_t longest_text = 200;
constexpr std::size_t most_armed = 1'000;
constexpr std::array<std::string_view, 3> own_acts{"retry", "discard", "cancel"};

void check_text(const std::string& what, const std::string& text) {
  if (text.find_first_not_of(" \t\r\n") == std::string::npos || text.size() > longest_text || !is_text(text))
    throw Error(Disposition::park,
                "an operator action needs " + what + ": text of at most " + std::to_string(longest_text) + " bytes");
}

Scope as_cancelled(Scope scope) {
  scope.set_operator_reason(cancelled_by_operator);
  return scope;
}

/// Sets `queue` to where the message is.
std::optional<WaitingMessage> find_pending(PendingMessages& pending, const std::string& participant,
                                           const std::string& message_id, std::string& queue) {
  for (const auto& name : queues_of(participant))
    if (auto message = pending.find_waiting(queue = name, message_id)) return message;
  return std::nullopt;
}

/// The saga's messages in `timer_queue` that people know by this step, locked.
std::vector<WaitingMessage> pending_timers(PendingMessages& pending, const std::string& saga_id, const std::string& step) {
  std::vector<WaitingMessage> found;
  for (const auto& seen : pending.list(timer_queue, {.saga_id = saga_id}, most_armed)) {
    if (shown_step(seen) != step) continue;
    if (auto row = pending.find_waiting(timer_queue, seen.message_id)) found.push_back(std::move(*row));
  }
  return found;
}

/// The keys of those that have events of the saga.
std::set<std::string> aggregates_of(Transaction& transaction, const std::string& saga_id) {
  std::set<std::string> keys;
  if (auto* history = transaction.history())
    HistoryStore::read_pages([&](std::uint64_t after) { return history->saga_events(saga_id, after); },
                             [&](const Event& event) {
                               if (event.stream.category != "supervision") keys.insert(event.stream.key);
                             });
  return keys;
}

std::string limit_action(const OperatorLimit& limit) {
  if (limit.is_paused) return "pause";
  std::string terms;
  if (limit.concurrency > 0) terms += ",concurrency=" + std::to_string(limit.concurrency);
  if (limit.rate > 0) terms += ",rate=" + SqlType<double>::write(limit.rate) + "/s";
  return terms.empty() ? "resume" : "limit:" + terms.substr(1);
}

/// The operator has dealt with the notice, so another delivery of it is a duplicate.
void remember_delivery(Transaction& transaction, const WaitingMessage& notice) {
  const auto request = NoticeTerms(notice).request;
  const IdempotencyKeys::Name name{notice.step, request.idempotency_key};
  if (!is_delivery_id(name.key)) return;
  auto entries = NoticeId({}, notice).mark();
  entries[name] = {request.hash, 200, ""};
  const auto names = entries | std::views::keys | std::ranges::to<std::vector>();
  for (const auto& [known, entry] : transaction.idempotency().find(names)) entries.erase(known);
  if (entries.empty()) return;
  transaction.idempotency().put(entries, delivery_retention);
}

}  // namespace

Acts::Acts(Store& store, const Clock& clock, Speaker speaker, Hand hand)
    : store_(store), clock_(clock), speaker_(std::move(speaker)), hand_(std::move(hand)) {
  check(hand_);
}

bool Acts::retry(const std::string& message_id, const Edit& edit) {
  const auto transaction = store_.begin();
  std::string queue;
  auto message = find_pending(transaction->pending(), speaker_.participant, message_id, queue);
  if (!message || !(message->stuck || (message->state == Waiting::retry && message->attempts > 0 && !edit))) return false;
  if (edit && queue != speaker_.participant)
    throw Error(Disposition::park, "an outgoing message, a notice or a timer cannot be edited; retry it as it is, or discard it");
  std::string original;
  std::string act = "retry";
  if (edit) {
    original = message->message.payload;
    message->message.payload = edit(*message);
    message->message.headers[edited_header] = "true";
    act = record_edited_retry(*transaction, speaker_.participant, *message, original);
  }
  message->state = Waiting::retry;
  if (message->stuck) message->attempts = 0;  // any other only skips its delay
  message->due_at = TimePoint{};  // now, whatever the clocks of two machines say
  transaction->pending().put_waiting(queue, std::span(&*message, 1));
  if (const auto stuck = stuck_step(*message)) say_act(*transaction, speaker_, *stuck, act, hand_, clock_.now());
  record(*transaction, act, message_id, original);
  transaction->commit();
  store_.ring();
  return true;
}

bool Acts::discard(const std::string& message_id) {
  const auto transaction = store_.begin();
  const auto& participant = speaker_.participant;
  std::string queue;
  const auto message = find_pending(transaction->pending(), participant, message_id, queue);
  if (!message || !message->stuck) return false;
  if (queue == export_queue(participant) && !copy_in(*message))
    throw Error(Disposition::park,
                "a recorded event cannot be discarded; fix the reason why its NATS stream rejects it");
  // What was left to a newer version, its stream has passed.
  if (queue == participant && !message->stream.category.empty() && message->left_type.empty()) {
    const auto applied =
        transaction->versions().applied(participant, std::span(&message->stream, 1));  // locks the gate
    if (transaction->pending().oldest_waiting(participant, message->stream) != message->version)
      throw StillBehind(message->stream);
    if (!applied.contains(message->stream) || applied.at(message->stream) < message->version)
      transaction->versions().set_applied(participant, {{message->stream, message->version}});
  }
  transaction->pending().remove_waiting(queue, std::span(&message_id, 1));
  abandon_calls(*transaction, *message);
  if (const auto stuck = stuck_step(*message)) {
    say_act(*transaction, speaker_, *stuck, "discard", hand_, clock_.now());
    say_resumed(*transaction, speaker_, *stuck, v1::StepResumed::DISCARDED, hand_.why, clock_.now());
  }
  if (message->kind == PendingKind::notice) remember_delivery(*transaction, *message);
  record(*transaction, "discard", message_id, message->message.payload);
  transaction->commit();
  store_.ring();
  return true;
}

bool Acts::fire_timer(const std::string& saga_id, const std::string& step,
                      const std::map<std::string, std::uint32_t>& leave_loops) {
  const auto transaction = store_.begin();
  const auto now = clock_.now();
  const auto calls = transaction->calls().of_saga(saga_id, step, "");
  const auto as_cancellation = [&](Deadline timer) {
    // The key of a call that the timer has made depends on the round.
    if (std::ranges::count(calls, timer.id, &CallRecord::job) == 0)
      timer.traceparent = as_cancelled(in_last_rounds(Scope::of(timer.traceparent), leave_loops)).into(timer.traceparent);
    return timer;
  };
  auto timers = transaction->deadlines().hurry(saga_id, step, now);
  for (const auto& timer : timers) {
    transaction->deadlines().remove(timer.id);
    transaction->deadlines().arm(std::vector{as_cancellation(timer)});
  }
  for (auto& row : pending_timers(transaction->pending(), saga_id, step)) {
    if (row.waits_for == WaitsFor::removal) continue;
    row.message = pending_timer(as_cancellation(timers.emplace_back(timer_in(row))), row.kind, now).message;
    row.due_at = std::min(row.due_at, now);
    row.state = Waiting::retry;
    transaction->pending().put_waiting(timer_queue, std::span(&row, 1));
  }
  if (timers.empty()) return false;
  finish_cancel(*transaction, timers.front());
  return true;
}

bool Acts::retry_timer(const std::string& saga_id, const std::string& step) {
  const auto rows = pending_timers(store_.begin()->pending(), saga_id, step);
  bool has_retried = false;
  for (const auto& row : rows)
    if (retry(row.message_id)) has_retried = true;
  return has_retried;
}

bool Acts::give_up(const std::string& saga_id, const std::string& step) {
  const auto transaction = store_.begin();
  // Its time-outs stay as they are: one that runs early changes nothing, and would not come again.
  auto armed = transaction->deadlines().armed(saga_id, most_armed);
  for (const auto& row : pending_timers(transaction->pending(), saga_id, step)) armed.push_back(timer_in(row));
  const auto timer = std::ranges::find(armed, step, &Deadline::step);
  if (timer == armed.end()) return false;
  auto asked = *timer;
  asked.id = new_uuid();
  asked.step = contract::continue_step;
  asked.due_at = clock_.now();
  asked.traceparent = as_cancelled(Scope::of(asked.traceparent)).into(asked.traceparent);
  transaction->deadlines().arm(std::span(&asked, 1));
  finish_cancel(*transaction, *timer);
  return true;
}

bool Acts::postpone(const std::string& saga_id, const std::string& step, TimePoint until) {
  const auto transaction = store_.begin();
  const auto now = clock_.now();
  if (until <= now) throw Error(Disposition::park, "the time has passed; postpone the timer to a later one");
  auto timers = transaction->deadlines().armed(saga_id, most_armed);
  std::erase_if(timers, [&](const Deadline& timer) { return timer.step != step; });
  for (const auto& row : transaction->pending().list(timer_queue, {.saga_id = saga_id}, most_armed))
    if (row.kind == PendingKind::timer && row.step == step && row.waits_for != WaitsFor::removal)
      timers.push_back(timer_in(row));
  if (timers.empty()) return false;
  std::erase_if(timers, [&](const Deadline& timer) { return timer.due_at >= until; });
  if (timers.empty()) return true;
  if (std::ranges::any_of(transaction->calls().of_saga(saga_id, step, ""), &CallRecord::is_open))
    throw Refusal(control::v1::Failure::BLOCKED, "timer step " + step + " has made a call, and runs to its outcome");
  for (const auto& timer : timers) {
    lock_aggregate(*transaction, index_key(timer.key));
    const TimerChange move{step, timer.key, saga_id, Scope::of(timer.traceparent).item_text(), until};
    transaction->deadlines().change(std::span(&move, 1));
  }
  const auto act = postpone_action + step + "=" + to_rfc3339(until);
  say_act(*transaction, speaker_, {.step = step, .cause = cause_of(timers.front())}, act, hand_, now);
  record(*transaction, act, saga_id);
  transaction->commit();
  store_.ring();
  return true;
}

void Acts::close(const std::string& saga_id) {
  check_text("a saga", saga_id);
  const auto transaction = store_.begin();
  for (const auto& key : aggregates_of(*transaction, saga_id)) {
    lock_aggregate(*transaction, index_key(key));
    close_saga(*transaction, key, saga_id);
  }
  const auto remove_armed = [&] {
    for (const auto& timer : transaction->deadlines().armed(saga_id, most_armed))
      transaction->deadlines().remove(timer.id);
  };
  // Meanwhile a timer may fall due, or be armed again after a move.
  remove_armed();
  for (const auto& seen : transaction->pending().list(timer_queue, {.saga_id = saga_id}, most_armed)) {
    // A withdrawal or a command that is still being tried may be all that stops a payment.
    const bool is_given_up = seen.kind == PendingKind::timer || seen.stuck;
    const auto row = is_given_up ? transaction->pending().find_waiting(timer_queue, seen.message_id) : std::nullopt;
    if (!row) continue;
    transaction->pending().remove_waiting(timer_queue, std::span(&row->message_id, 1));
    abandon_calls(*transaction, *row);
    if (row->stuck) say_resumed(*transaction, speaker_, *row, v1::StepResumed::HANDLED, hand_.why, clock_.now());
  }
  remove_armed();
  record(*transaction, "close", saga_id);
  transaction->commit();
  store_.ring();
}

void Acts::limit_step(OperatorLimit limit) {
  constexpr std::uint32_t max_concurrency = 2048;
  constexpr double max_rate = 1'000'000;
  const bool is_rate = limit.rate == 0 || (limit.rate >= 1 / 3600.0 && limit.rate <= max_rate);
  if (!is_rate || limit.concurrency > max_concurrency)
    throw Error(Disposition::park, "a concurrency is at most 2048, and a rate is from 1/h to 1000000/s");
  limit.who = hand_.who;
  const auto transaction = store_.begin();
  transaction->deployments().set_step_limit(limit);
  const auto act = limit_action(limit);
  // Every event needs a saga id. The actions on one step share one, which no saga has.
  const auto id = name_uuid(speaker_.participant + "." + limit.step);
  say_act(*transaction, speaker_, {.step = limit.step, .cause = {.saga_id = id}}, act, hand_, clock_.now());
  record(*transaction, act, limit.step);
  transaction->commit();
  store_.ring();
}

void Acts::finish_cancel(Transaction& transaction, const Deadline& timer) {
  say_act(transaction, speaker_, {.step = timer.step, .cause = cause_of(timer)}, "cancel", hand_, clock_.now());
  record(transaction, "cancel", timer.saga_id);
  transaction.commit();
  store_.ring();
}

void Acts::note(const std::string& saga_id, const std::string& act) {
  check_text("a saga", saga_id);
  check_text("the declared action", act);
  if (std::ranges::find(own_acts, act) != own_acts.end() || act.starts_with(edited_retry_action) ||
      act.starts_with("call:") || act.starts_with(postpone_action) || act.starts_with(record_action) || act.starts_with(erase_action))
    throw Error(Disposition::park,
                "'" + act + "' is a built-in operator action; run it instead of declaring it in the audit trail");
  const auto transaction = store_.begin();
  StuckStep saga;
  saga.cause.saga_id = saga_id;
  say_act(*transaction, speaker_, saga, act, hand_, clock_.now());
  record(*transaction, act, saga_id);
  transaction->commit();
  store_.ring();
}

void Acts::record(Transaction& transaction, const std::string& act, const std::string& about,
                  const std::string& original) const {
  transaction.audit().record({hand_.who, act, speaker_.participant, about, hand_.why, {}, original});
}

bool Acts::settle_call(const std::string& key, const std::optional<std::string>& answer) {
  return change_call(key, answer ? "call:answered" : "call:dismissed", [&](CallRecord& call) {
    if (answer) return apply(call, CallEvent::confirmed, checked_answer(call, *answer));
    if (call.is_confirmed() && call.stage == CallRecord::Stage::concluded)
      throw Error(Disposition::park, "this call has been settled with an answer, and its step has committed; it cannot be dismissed");
    apply(call, CallEvent::dismissed);
    if (call.is_abandoned()) call.stage = CallRecord::Stage::concluded;
  });
}

bool Acts::resend_call(const std::string& key) {
  return change_call(key, "call:resent", [](CallRecord& call) {
    if (!call.is_pending() && (!call.is_abandoned() || call.command_hash.empty()))
      throw Error(Disposition::park, "no step will send this call again; give it an answer, or dismiss it");
    if (call.has_answer()) apply(call, CallEvent::not_answered);
    call.first_sent_at = {};
    call.thrown = CallRecord::Thrown::nothing;
  });
}

std::vector<std::string> Acts::resend_calls(const std::string& step, TimePoint before) {
  constexpr std::size_t max_resent = 100;
  constexpr std::size_t max_read = 100'000;
  std::vector<std::string> keys;
  const auto calls = unknown_calls(*store_.begin(), clock_.now(), max_read);
  for (const auto& call : calls) try {
      const bool waits =
          call.is_open() && call.is_unknown() && call.first_sent_at != TimePoint{} && call.first_sent_at < before;
      // An error that the step has caught is still replayed, because a later call depends on it.
      if (keys.size() < max_resent && call.step == step && waits &&
          change_call(call.key(), "call:resent", [](CallRecord& locked) { locked.first_sent_at = {}; }))
        keys.push_back(call.key());
    } catch (const Refusal&) {
      continue;  // its step is running
    }
  return keys;
}

bool Acts::change_call(const std::string& key, const std::string& act, const std::function<void(CallRecord&)>& change) {
  constexpr std::size_t max_key_bytes = 2000;
  if (!is_text(key) || key.size() > max_key_bytes) return false;
  const auto now = clock_.now();
  const auto transaction = store_.begin();
  auto calls = unsettled_calls(*transaction, speaker_.participant, key);
  if (calls.empty()) return false;
  lock_aggregate(*transaction, calls.front().aggregate);
  calls = unsettled_calls(*transaction, speaker_.participant, key);  // now under the lock
  if (calls.empty()) return false;

  auto& call = calls.back();
  change(call);
  call.expires_at = now + call_retention_without_end;
  transaction->calls().put(std::span(&call, 1));
  wake_steps(*transaction, speaker_.participant, call);
  say_act(*transaction, speaker_, {.step = call.step, .cause = {.saga_id = call.saga_id}}, act, hand_, now);
  record(*transaction, act, key);
  transaction->commit();
  store_.ring();
  return true;
}

void Acts::abandon_calls(Transaction& transaction, const WaitingMessage& message) const {
  const auto stuck = stuck_step(message);
  if (!stuck) return;
  auto calls = transaction.calls().of_saga(stuck->cause.saga_id, "", "");
  std::erase_if(calls, [&](const CallRecord& call) { return !call.is_pending() || call.job != message.message_id; });
  for (auto& call : calls)
    if (call.is_open()) abandon(call, clock_.now());
  close_for_good(calls, clock_.now());
  transaction.calls().put(calls);
}

}  // namespace quadrille::runtime
