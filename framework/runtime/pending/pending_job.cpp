#include "runtime/pending/pending_job.hpp"

#include "core/key.hpp"
#include "runtime/engine/jobs/pending_retry.hpp"
#include "runtime/inbox/left_to_newer.hpp"
#include "runtime/pending/superseded.hpp"
#include "runtime/steps/edited_retry.hpp"

namespace quadrille::runtime {
namespace {

/// What is behind the pending messages of a batch. One query serves all of them.
std::span<const WaitingMessage> later_messages(JobRows& rows) {
  if (!rows.later_pending) {
    std::map<StreamName, std::uint64_t> versions;
    for (const auto& [name, row] : rows.pending)
      if (row && row->kind != PendingKind::notice) {
        auto& oldest = versions.try_emplace(row->stream, row->version).first->second;
        oldest = std::min(oldest, row->version);
      }
    rows.later_pending = rows.transaction.pending().following(rows.speaker.participant, versions, max_later_messages);
  }
  return *rows.later_pending;
}

Job::Description describe_pending(const WaitingMessage& message, const PendingJob::Terms& terms) {
  // A message that keeps its place advances its stream when it is done. One that has left the stream no longer does.
  const bool keeps_place = keeps_place_in_stream(message);
  const bool is_untried = message.attempts == 0 && !message.stuck;
  Job::Description about{.id = message.message_id,
                         .key = message.has_own_queue() ? message.aggregate : "",
                         .bytes = 2 * message.message.payload.size(),  // as the row, and as the parsed event
                         .isolate = terms.past == MessageJob::Past::suspect,
                         .has_begun = message.attempts > 0,
                         // An item of a fan-out may move to its aggregate's queue, unless it has begun in this one.
                         .is_movable_item = keeps_place && is_untried && !terms.is_gap_accepted,
                         // Its stream may pass it while it waits for a call. An item has been passed already.
                         .may_wait_aside = keeps_place || message.kind == PendingKind::item,
                         .is_retried_by_operator = message.stuck && message.attempts == 0,
                         .row_id = message.message_id,
                         .row_step = message.step};
  if (keeps_place) about.advances = StreamVersion{message.stream, message.version};
  if (terms.by_hand_until) {
    about.start_by = *terms.by_hand_until;
    about.is_by_hand = about.has_begun = true;
    about.is_movable_item = about.may_wait_aside = about.is_retried_by_operator = false;
  }
  return about;
}

MessageJob::Content content_of(Engine& engine, const WaitingMessage& message, const PendingJob::Terms& terms) {
  auto content = MessageJob::read(engine, message.message, terms.past);
  if (content.event) content.wait = terms.wait;
  return content;
}

/// Everything that a retry or an operator changes, apart from the due time.
bool is_same_try(const WaitingMessage& one, const WaitingMessage& other) {
  return std::tie(one.attempts, one.stuck, one.left_type, one.kind, one.message) ==
         std::tie(other.attempts, other.stuck, other.left_type, other.kind, other.message);
}

}  // namespace

PendingJob::PendingJob(JobSource& its_source, Engine& engine, const RetryPolicy& retry, WaitingMessage message,
                       Terms terms)
    : MessageJob(its_source, engine, retry, describe_pending(message, terms), content_of(engine, message, terms)),
      message_(std::move(message)),
      is_gap_accepted_(terms.is_gap_accepted) {}

void PendingJob::request(RowRequest& rows) {
  if (keeps_place_in_stream(message_)) rows.streams.insert(message_.stream);
  rows.pending.insert(pending_name());
  command_.request(rows);
}

bool PendingJob::admit(JobRows& rows) {
  is_skipped_ = command_.is_answered(rows);
  verdict_ = judge_row(rows);
  if (verdict_ != Verdict::next) return false;
  if (!needs_run()) return true;
  superseded_by_ = !is_skipped_ && was_held_up() ? find_superseding(rows) : "";
  if (!superseded_by_.empty()) is_skipped_ = true;
  return true;
}

std::optional<Verdict> PendingJob::judge_row(JobRows& rows) const {
  if (!is_unchanged(rows) || has_outlived_its_wait(rows)) return std::nullopt;
  // Its id is in the inbox by its own claim. If it is unreadable, its run fails with the reason.
  MessageFacts facts;
  if (keeps_place_in_stream(message_)) {
    rows.order.release(message_.stream, message_.version);
    facts = facts_of_order(rows, message_.stream, message_.version);
  }
  facts.is_gap_accepted = is_gap_accepted_;
  facts.needs_newer_version = result.failure() == nullptr && needs_newer_version();
  const auto verdict = judge(facts);
  if (verdict == Verdict::stale || verdict == Verdict::behind) return verdict;
  if (is_gap_accepted_ && !is_first_after_gap(facts, rows)) return std::nullopt;
  return verdict;
}

bool PendingJob::is_unchanged(JobRows& rows) const {
  const auto& row = rows.find_pending(pending_name());
  if (row && about.is_by_hand) return row->message == message_.message && row->left_type == message_.left_type;
  if (!row || row->state == Waiting::parked) return false;
  // A wait moves the due time without counting an attempt.
  const bool is_postponed = row->state == Waiting::retry && row->due_at > std::max(message_.due_at, rows.now);
  return !is_postponed && is_same_try(*row, message_);
}

bool PendingJob::has_outlived_its_wait(JobRows& rows) const {
  if (!content_.wait || content_.crash) return false;
  const auto key = index_key(sole_key());
  return std::ranges::none_of(rows.transaction.calls().of_jobs(std::span(&key, 1), {}), may_hold_up);
}

bool PendingJob::is_first_after_gap(const MessageFacts& facts, JobRows& rows) const {
  if (facts.position != Position::ahead) return false;  // the missing versions have come after all
  return rows.transaction.pending().oldest_waiting(part().name(), message_.stream) == message_.version;
}

bool PendingJob::was_held_up() const {
  if (about.is_by_hand) return false;  // the work is done, so a cancellation has to see it
  if (message_.attempts > 0 || message_.stuck) return true;
  if (engine_.has_had_limit(step_name())) return true;
  if (command_.is_command()) return false;
  if (engine_.settings().step_limits.contains(all_steps)) return true;
  const auto reason = message_.waits_for;
  return reason == WaitsFor::catch_up || reason == WaitsFor::provider || reason == WaitsFor::time;
}

std::string PendingJob::find_superseding(JobRows& rows) const {
  const auto later = [&rows] { return later_messages(rows); };
  return superseding_message(part(), rows.transaction, message_, later, rows.now);
}

void PendingJob::decide(UnitOfWork& unit) const {
  if (!keeps_place_in_stream(message_) && !part().knows(event().type))
    static_cast<void>(part().parse(event().type, event().payload));  // throws the reason
  if (!is_skipped_) engine_.handler().handle(event(), unit, message_.attempts + 1);
}

void PendingJob::set_aside(JobRows& rows) {
  if (admit(rows))
    record_behind(rows);  // a stream always passes an item that is next
  else
    record(rows);
}

void PendingJob::record(JobRows& rows) {
  if (!verdict_) return;
  switch (*verdict_) {
    case Verdict::duplicate:  // neither of these two is ever the verdict on a stored row; see judge_row()
    case Verdict::unreadable:
    case Verdict::early:  // it goes on waiting
      return;
    case Verdict::stale:
      ++rows.tally.stale;
      return finish_message(rows, part().name(), message_, *this, log());
    case Verdict::behind:
      return record_behind(rows);
    case Verdict::for_newer_version:
      advance_stream(rows);
      rows.remove_pending(pending_name());
      return rows.new_pending.push_back(left_to_newer(message_, event().type, rows.now));
    case Verdict::next:
      return record_run(rows);
  }
}

void PendingJob::record_run(JobRows& rows) const {
  if (const auto* failure = result.failure()) {
    auto message = message_;
    if (leave_stream_after(*failure, rows, message))
      rows.remove_pending(pending_name());  // an update would keep the row's place in its stream
    else if (keeps_place_in_stream(message))
      rows.order.hold_back(message.stream, message.version);
    return record_failure(rows, std::move(message), *failure);
  }
  record_success(rows, superseded_by_);
  advance_stream(rows);
  finish_message(rows, part().name(), message_, *this, log());
}

void PendingJob::record_behind(JobRows& rows) const {
  auto message = message_;
  if (leave_stream(rows, message)) {
    rows.remove_pending(pending_name());
  } else {
    rows.order.hold_back(message.stream, message.version);
    if (message.state == Waiting::behind) return;
    message.state = Waiting::behind;
    message.due_at = rows.now;
  }
  rows.new_pending.push_back(std::move(message));
}

void PendingJob::advance_stream(JobRows& rows) const {
  if (keeps_place_in_stream(message_)) rows.versions.advance(message_.stream, message_.version);
}

}  // namespace quadrille::runtime
