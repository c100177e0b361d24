// The part of message_jobs.hpp that handles pending messages.
#include "core/key.hpp"
#include "runtime/engine/pending_retry.hpp"
#include "runtime/inbox/left_to_newer.hpp"
#include "runtime/inbox/message_jobs.hpp"
#include "runtime/inbox/superseded.hpp"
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

}  // namespace

PendingJob::PendingJob(JobSource& its_source, Engine& engine, const RetryPolicy& retry, WaitingMessage message,
                       bool despite_gap, bool is_suspect, std::optional<Failure> wait)
    : MessageJob(its_source, engine, retry,
                 {.id = message.message_id,
                  .key = message.has_own_queue() ? message.aggregate : "",
                  .bytes = 2 * message.message.payload.size(),
                  .isolate = is_suspect,
                  .has_begun = message.attempts > 0},
                 read(engine, message.message, is_suspect, std::move(wait))),
      message_(std::move(message)),
      despite_gap_(despite_gap) {
  state.calls.edited = message_.message.headers.contains(edited_header);
}

void PendingJob::request(RowRequest& rows) {
  if (is_ordered(message_)) rows.streams.insert(message_.stream);
  rows.pending.insert(pending_name());
  request_command(rows);
}

bool PendingJob::is_unchanged(JobRows& rows) const {
  const auto& row = rows.find_pending(pending_name());
  // A wait moves the due time without counting an attempt.
  if (row && row->state == Waiting::retry && row->due_at > std::max(message_.due_at, rows.now)) return false;
  return row && row->state != Waiting::parked && row->attempts == message_.attempts && row->stuck == message_.stuck &&
         row->left_type == message_.left_type && row->kind == message_.kind && row->message == message_.message;
}

bool PendingJob::has_outlived_its_wait(JobRows& rows) const {
  if (!content_.wait || content_.crash) return false;
  const auto key = index_key(sole_key_);
  return std::ranges::none_of(rows.transaction.calls().of_jobs(std::span(&key, 1), {}),
                              [this](const CallRecord& call) { return may_hold_up(engine_.context().part, call); });
}

bool PendingJob::may_wait_aside() const {
  return MessageJob::may_wait_aside() && (is_ordered(message_) || message_.kind == PendingKind::item);
}

void PendingJob::set_aside(JobRows& rows) {
  if (admit(rows)) finding_ = Finding::behind;  // an item that is next in its stream always passes
  record(rows, false);
}

bool PendingJob::admit(JobRows& rows) {
  finding_ = Finding::changed;
  check_command(rows);
  if (!is_unchanged(rows) || has_outlived_its_wait(rows)) return false;
  if (is_ordered(message_)) {
    rows.gate.release(message_.stream, message_.version);
    const auto verdict = rows.gate.judge(message_.stream, message_.version, subject_);
    if (verdict == Gate::Verdict::old) finding_ = Finding::stale;
    if (verdict == Gate::Verdict::behind) finding_ = Finding::behind;
    if (verdict != (despite_gap_ ? Gate::Verdict::gap : Gate::Verdict::next)) return false;
    if (despite_gap_ &&
        rows.transaction.pending().oldest_waiting(rows.speaker.participant, message_.stream) != message_.version)
      return false;
  }
  finding_ =
      !state.failure && content_.event && engine_.handler().leaves(event()) ? Finding::for_newer_version : Finding::due;
  const auto& limits = engine_.settings().step_limits;
  const bool was_held_up =
      message_.attempts > 0 || message_.stuck || limits.contains(step_name()) ||
      (about.command_key.empty() && (limits.contains(all_steps) || message_.waits_for == WaitsFor::catch_up ||
                                     message_.waits_for == WaitsFor::provider || message_.waits_for == WaitsFor::time));
  if (finding_ == Finding::due && needs_run() && was_held_up && !is_skipped_) {
    const auto later = [&rows] { return later_messages(rows); };
    is_skipped_ = !superseding_message(engine_.context().part, rows.transaction, message_, later, rows.now).empty();
  }
  return finding_ == Finding::due;
}

void PendingJob::assume_done(JobRows& rows) const {
  if (is_ordered(message_)) rows.gate.assume_passed(message_.stream, message_.version);
}

void PendingJob::decide(UnitOfWork& unit) const {
  const auto& part = engine_.context().part;
  if (!is_ordered(message_) && !part.knows(event().type))
    static_cast<void>(part.parse(event().type, event().payload));  // throws the reason
  if (!is_skipped_) engine_.handler().handle(event(), unit, message_.attempts + 1);
}

void PendingJob::join_items_or_wait(JobRows& rows) const {
  auto message = message_;
  if (make_item(rows, message)) {
    rows.remove_pending(pending_name());
  } else {
    if (message.state == Waiting::behind) return;
    message.state = Waiting::behind;
    message.due_at = rows.now;
  }
  rows.new_pending.push_back(std::move(message));
}

void PendingJob::record(JobRows& rows, bool admitted) {
  if (finding_ == Finding::changed) return;
  if (finding_ == Finding::behind) return join_items_or_wait(rows);
  if (admitted && state.failure) {
    auto message = message_;
    if (make_failed_item(rows, message, *state.failure))  // a row keeps its place in the stream
      rows.remove_pending(pending_name());
    else if (is_ordered(message))
      rows.gate.hold_back(message.stream, message.version);
    return record_failure(rows, std::move(message), *state.failure);
  }
  if (admitted) record_command(rows);
  if (finding_ == Finding::stale)
    ++rows.tally.stale;
  else if (is_ordered(message_))
    rows.gate.pass(message_.stream, message_.version);
  if (finding_ != Finding::for_newer_version)
    return finish_message(rows, rows.speaker.participant, message_, *this, engine_.context().log);
  rows.remove_pending(pending_name());
  rows.new_pending.push_back(left_to_newer(message_, event().type, rows.now));
}

}  // namespace quadrille::runtime
