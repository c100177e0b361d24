#include "runtime/webhooks/notice_job.hpp"

#include "core/key.hpp"
#include "runtime/engine/jobs/pending_retry.hpp"
#include "runtime/exports/exports.hpp"
#include "runtime/webhooks/notice_order.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

/// Marks a notice that was parked for its id, so that an operator's retry runs it.
constexpr const char* known_id_header = "Quadrille-Notice-Known-Id";

MessagePtr command_of(const NoticeTry& notice) {
  const auto& part = notice.context.part;
  return part.parse(part.step(notice.message.step).declared->input, notice.message.message.payload);
}

CommandRequest request_of(const NoticeTry& notice) {
  auto request = NoticeTerms(notice.message).request;
  request.notice = notice.is_stored ? CommandRequest::Notice::stored : CommandRequest::Notice::arriving;
  if (notice.is_overdue()) request.notice = CommandRequest::Notice::overdue;
  return request;
}

void store_notice(JobRows& rows, NoticeTry& notice, const WaitingMessage& row) {
  std::erase_if(rows.new_notices, [&](const auto& other) { return other.message_id == row.message_id; });
  rows.pending[notice.name()] = rows.new_notices.emplace_back(row);
  notice.result = NoticeTry::Result::pending;
}

/// A notice is woken when its wait opens or its turn comes, so these tries only cover a wake-up that is lost.
TimePoint::duration pause_between_checks(const NoticeTerms& terms, TimePoint now) {
  return std::clamp<TimePoint::duration>((now - terms.received_at) / 2, std::chrono::milliseconds(500),
                                         std::chrono::minutes(5));
}

}  // namespace

PendingName NoticeTry::name() const { return {notice_queue(context.part.name()), message.message_id}; }

bool NoticeTry::is_overdue() const {
  return is_last && has_reader(context.part, *context.part.step(message.step).declared);
}

bool NoticeTry::is_current(JobRows& rows) const {
  const auto& row = rows.find_pending(name());
  if (!row) return !is_stored;
  if (row->state == Waiting::parked) return false;
  // Another instance may have tried it, moved it in its line, or stored a newer delivery in its place.
  const bool was_tried = row->attempts != message.attempts || row->due_at > std::max(message.due_at, rows.now);
  const bool was_replaced = row->version != message.version || row->message.payload != message.message.payload;
  return !was_tried && !was_replaced;
}

void NoticeTry::keep(JobRows& rows) {
  if (!is_stored && !health.is_full()) store_notice(rows, *this, message);
}

void NoticeTry::wait_in_line(JobRows& rows) {
  if (!is_stored) return keep(rows);
  auto row = message;
  constexpr TimePoint::duration longest = std::chrono::seconds(30);  // only an untried notice is woken
  row.due_at = rows.now + std::min(pause_between_checks(NoticeTerms(message), rows.now), longest);
  store_notice(rows, *this, row);
}

void NoticeTry::end(JobRows& rows, const Job& job, Result how) {
  result = how;
  if (rows.find_pending(name())) finish_message(rows, name().first, message, job, context.log);
}

void NoticeTry::fail(JobRows& rows, const Job& job, Failure failure) {
  auto row = message;
  failure.step = row.step;
  // This decides whether the notice stays in line. An observer decides nothing, so no payment waits for its provider.
  if (failure.is_due_to_provider)
    failure.waits_for =
        context.part.step(row.step).declared->kind == v1::OBSERVER ? WaitsFor::time : WaitsFor::provider;
  if (const auto& cause = job.cause(); !cause.id.empty()) {  // the notice has found its saga
    row.saga_id = row.message.headers["ce-sagaid"] = cause.saga_id;
    row.message.headers["ce-id"] = cause.id;
  }
  put_off_message(rows, retry, row, job, std::move(failure), context.log);
  if (row.state == Waiting::parked) {
    rows.remove_pending(name());  // which wakes the next one of its stream
    row.version = parked_notice_version;
    if (job.cause().is_unclaimed) row.waits_for = WaitsFor::saga;  // the event that opens its wait wakes it
  }
  store_notice(rows, *this, row);
}

void NoticeTry::refuse(JobRows& rows, const Job& job, const Wait& wait, std::string objection) {
  const bool is_early = wait.may_still_open() && objection.empty();
  if (is_early && !is_stored) return keep(rows);
  if (is_early && !is_last) return check_again_later(rows);

  // A second cancellation is a repetition, whatever its reason.
  if (wait.has_succeeded && context.part.step(message.step).declared->cancels) return end(rows, job, Result::duplicate);
  if (NoticeTerms(message).may_be_dropped) return end(rows, job, Result::dropped);
  if (objection.empty()) objection = "its wait is over";
  // The event that opens the wait wakes an early notice, even one that is parked.
  const auto cause =
      is_early ? "its wait has not opened in time; it runs if that still happens. Otherwise" : objection + ";";
  fail(rows, job,
       {.kind = Failure::Kind::permanent,
        .reason = "no step takes this notice, because " + cause +
                  " check the payment or other matter at the provider, and discard the notice",
        .reason_class = ReasonClass::business,
        .waits_for = is_early ? WaitsFor::saga : WaitsFor::retry});
}

void NoticeTry::check_again_later(JobRows& rows) {
  const NoticeTerms terms(message);
  const auto next_check = rows.now + pause_between_checks(terms, rows.now);
  auto row = message;
  row.due_at = rows.now < terms.keep_until ? std::min(next_check, terms.keep_until) : next_check;
  row.attempts = 0;
  row.reason = notice_is_early;
  row.waits_for = WaitsFor::saga;
  store_notice(rows, *this, row);
}

void NoticeTry::report() const {
  if (result == Result::none || result == Result::pending) return;
  const auto* label = result == Result::handled ? "handled" : result == Result::duplicate ? "duplicate" : "dropped";
  context.instruments.metrics.add(telemetry::Counter::notices, {label});
}

NoticeJob::NoticeJob(JobSource& its_source, const NoticeTry& notice, const std::string& key)
    : CommandJob(its_source, notice.context, notice.retry, notice.context.part.step(notice.message.step), key,
                 command_of(notice), request_of(notice), &notice.message),
      notice_(notice),
      polled_aggregate_(notice.message.aggregate) {
  notice_.message.aggregate = index_key(key);
}

void NoticeJob::request(RowRequest& rows) {
  CommandJob::request(rows);
  id_.request(rows);
  rows.pending.insert(notice_.name());
  rows.notice_streams.insert(notice_.message.stream);
  rows.notice_aggregates.insert(notice_.message.aggregate);
}

bool NoticeJob::admit(JobRows& rows) {
  id_history_ = judge_id(rows);
  const bool is_new = id_history_ == NoticeId::History::none;
  if (result.decision() != nullptr || result.failure() != nullptr) return CommandJob::admit(rows) && is_new;
  if (!notice_.is_current(rows)) return false;
  if (is_behind_ || wait().may_still_open()) forget_refusal();
  const bool is_admitted = CommandJob::admit(rows);
  is_behind_ = !is_replayed() && is_behind(rows);
  return is_admitted && is_new && !is_behind_;
}

NoticeId::History NoticeJob::judge_id(JobRows& rows) const {
  const auto history = id_.history(rows);
  const bool may_differ = !lacks_reader() || notice_.message.message.headers.contains(known_id_header);
  return history == NoticeId::History::other_command && may_differ ? NoticeId::History::none : history;
}

bool NoticeJob::lacks_reader() const {
  const auto& part = notice_.context.part;
  return !has_reader(part, *part.step(notice_.message.step).declared);
}

bool NoticeJob::is_behind(JobRows& rows) const {
  auto notice = notice_.message;
  notice.saga_id = joined_saga();
  if (notice.stuck) return false;  // an operator has asked for this try
  if (!rows.find_pending(notice_.name())) {
    // The clocks of two instances may differ, so a notice that is not stored yet follows all that are.
    notice.version = parked_notice_version;
  }
  // The poller keeps the order within a stream, also behind a notice that is early or has failed.
  const auto oldest = rows.oldest_notices.find(notice.stream);
  if (oldest != rows.oldest_notices.end() && !notice_.is_stored && oldest->second < notice.version) return true;
  // A notice that has made a call must record it, and the others wait for that.
  if (jobs_with_standing_calls(rows.calls).contains(about.call_job)) return false;
  const auto waits_for_call = [&](const WaitingMessage& one) {
    return call_in_the_way(notice_.context.part, rows.calls, about.call_job, one.saga_id, about.aggregates, {one.step},
                           rows.now) != nullptr;
  };
  return is_behind_in_line(notice, rows.notices_in_line, waits_for_call);
}

void NoticeJob::record(JobRows& rows) {
  CommandJob::record(rows);
  notice_.result = NoticeTry::Result::none;
  const IdempotencyKeys::Name own{step_name(), NoticeTerms(notice_.message).request.idempotency_key};
  if (lacks_reader() && rows.new_deliveries.contains(own))
    for (const auto& mark : id_.mark())
      if (rows.responses.insert(mark).second) rows.new_deliveries.insert(mark);
  if (!notice_.is_current(rows)) return;
  // The event that opens its wait names its aggregate, and may have committed while the reader ran.
  if (const auto& row = rows.find_pending(notice_.name());
      cause().is_unclaimed && row && row->aggregate != polled_aggregate_)
    return;
  if (is_behind_) {
    notice_.message.saga_id = joined_saga();
    return notice_.wait_in_line(rows);
  }
  record_try(rows);
  wake_next_in_line(rows);
}

void NoticeJob::wake_next_in_line(JobRows& rows) const {
  const auto& own = rows.find_pending(notice_.name());
  if (own && own->keeps_its_place()) return;
  std::vector<std::string> ids;
  for (const auto& other : rows.notices_in_line) {
    if (other.aggregate != notice_.message.aggregate || other.stream == notice_.message.stream) continue;
    if (other.waits_for == WaitsFor::turn && other.due_at > rows.now) ids.push_back(other.message_id);
  }
  if (!ids.empty()) rows.transaction.pending().wake_untried(notice_.name().first, ids);
}

void NoticeJob::record_try(JobRows& rows) {
  using enum NoticeTry::Result;
  if (is_replayed() || id_history_ == NoticeId::History::duplicate) return notice_.end(rows, *this, duplicate);
  if (id_history_ == NoticeId::History::other_command) {
    notice_.message.message.headers[known_id_header] = "true";
    return notice_.refuse(rows, *this, wait(), "its id has come before with other fields, and its step has no reader");
  }
  if (const auto* failure = result.failure()) return notice_.fail(rows, *this, *failure);
  const auto* decision = result.is_admitted() ? result.decision() : nullptr;
  record_refusal(rows.transaction, rows.now);
  if (decision != nullptr && cause().is_unclaimed)
    return objection().empty() ? notice_.end(rows, *this, dropped) : notice_.refuse(rows, *this, wait(), {});
  if (decision == nullptr || !objection().empty()) return notice_.refuse(rows, *this, wait(), objection());
  if (!decision->events.empty()) return notice_.end(rows, *this, handled);
  const auto& step = *notice_.context.part.step(step_name()).declared;
  if (step.cancels) return notice_.refuse(rows, *this, wait(), {});  // it has come too late
  notice_.end(rows, *this, step.emits().empty() ? handled : duplicate);
}

void NoticeJob::finished() {
  if (result.is_cancelled())
    notice_.result = NoticeTry::Result::none;
  else if (result.failure() == nullptr)
    answer();  // logs and counts the command
  notice_.report();
  result_.set_value(notice_.result);
}

UnclaimedNoticeJob::UnclaimedNoticeJob(JobSource& its_source, NoticeTry notice, std::optional<Failure> failure)
    : Job(its_source, {.id = notice.message.message_id}), notice_(std::move(notice)) {
  if (failure) result.set_failure(std::move(*failure));
}

IdempotencyKeys::Name UnclaimedNoticeJob::delivery() const {
  return {notice_.message.step, NoticeTerms(notice_.message).request.idempotency_key};
}

void UnclaimedNoticeJob::request(RowRequest& rows) {
  rows.pending.insert(notice_.name());
  rows.requests.push_back(delivery());
  NoticeId(notice_.name().first, notice_.message).request(rows);
}

void UnclaimedNoticeJob::record(JobRows& rows) {
  const auto& row = rows.find_pending(notice_.name());
  // The event that opens its wait names its aggregate.
  if (!row || row->aggregate != notice_.message.aggregate || !notice_.is_current(rows)) return;
  // An operator has discarded an earlier delivery, or its saga has been archived since.
  const auto history = NoticeId(notice_.name().first, notice_.message).history(rows);
  if (rows.responses.contains(delivery()) || history == NoticeId::History::duplicate)
    return notice_.end(rows, *this, NoticeTry::Result::duplicate);
  if (const auto* failure = result.failure()) return notice_.fail(rows, *this, *failure);
  notice_.refuse(rows, *this, {}, {});
}

}  // namespace quadrille::runtime
