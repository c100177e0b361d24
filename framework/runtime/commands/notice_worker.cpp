#include "runtime/commands/notice_worker.hpp"

#include "contract/key_field.hpp"
#include "core/envelope.hpp"
#include "core/key.hpp"
#include "core/needs_other_version.hpp"
#include "ports/reason.hpp"
#include "runtime/calls/call_journal.hpp"
#include "runtime/commands/command_job.hpp"
#include "runtime/steps/exports.hpp"
#include "runtime/steps/personal_text.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

/// The open calls of the steps that can open a wait. Until such a step commits, its reference is not known.
class OpenCalls {
 public:
  OpenCalls(const Part& part, Transaction& transaction, TimePoint now)
      : part_(part), calls_(transaction.calls().unknown(now, max_calls)) {
    std::ranges::move(unrecorded_calls(transaction, part.name(), max_calls), std::back_inserter(calls_));
  }

  /// Whether one that was sent by that time may still open the wait of this step.
  [[nodiscard]] bool may_open(const std::string& step, TimePoint sent_by) const {
    const auto* waiting = part_.declared().find_step(step);
    return calls_.size() >= max_calls || std::ranges::any_of(calls_, [&](const CallRecord& call) {
             const auto* caller = part_.declared().find_step(call.step);
             if (!call.is_open() || call.first_sent_at > sent_by || caller == nullptr || waiting == nullptr)
               return false;
             const auto events = caller->emits();
             return std::ranges::find_first_of(events, waiting->continues) != events.end();
           });
  }

 private:
  static constexpr std::size_t max_calls = 10'000;

  const Part& part_;
  std::vector<CallRecord> calls_;
};

}  // namespace

NoticeWorker::NoticeWorker(Engine& engine, CommandRunner& commands, const RetryPolicy& retry,
                           const std::set<std::string>& steps)
    : JobSource(commands.traits),
      engine_(engine),
      retry_(retry),
      queue_(notice_queue(context_.part.name())),
      has_routes_(!steps.empty()) {
  for (const auto& name : steps) {
    const auto& step = context_.part.step(name);
    const auto* first = context_.part.declared().find_step(step.declared->finishes);
    for (const auto& event : first != nullptr ? first->emits() : step.declared->continues)
      awaiting_.emplace(event, &step);
  }
  task_.start([this] { return run(); }, std::chrono::minutes(1));
}

void NoticeWorker::start() {
  if (has_routes_) task_.wake();
}

void NoticeWorker::record_last_attempts() try {
  record_attempts();
  wake_awaited();
} catch (const std::exception& error) {
  context_.log.warn(std::string("some notices will be tried again later: ") + error.what());
}

bool NoticeWorker::accept(std::span<const Notice> notices) {
  if (notices.empty()) return true;
  if (stored_ >= max_stored) return false;
  const auto now = context_.clock.now();
  std::map<std::string, WaitingMessage> rows;  // by id, which is the order of locks
  for (const auto& notice : notices) {
    const auto row = notice_row(context_.part, notice, now, rows.size());
    rows.emplace(row.message_id, row);
  }
  const auto transaction = context_.store.begin();
  std::vector<WaitingMessage> added;
  for (auto& [id, row] : rows)
    if (!transaction->pending().find_waiting(queue_, id)) added.push_back(std::move(row));
  if (!added.empty()) transaction->pending().put_waiting(queue_, added);
  transaction->commit();
  stored_ += added.size();
  context_.instruments.metrics.add(telemetry::Counter::notices, {"duplicate"},
                                   static_cast<double>(notices.size() - added.size()));
  task_.wake();
  return true;
}

void NoticeWorker::note_recorded(std::span<const Outbox::Entry> entries) {
  constexpr std::size_t max_remembered = 10'000;  // the others are found by their next try
  for (const auto& [position, event] : entries)
    for (auto [awaited, end] = awaiting_.equal_range(event.type); awaited != end; ++awaited) {
      const auto& step = *awaited->second;
      const auto message = context_.part.parse(event.type, event.payload);
      const auto* field = message->GetDescriptor()->FindFieldByName(step.correlation);
      if (!step.correlation.empty() && (field == nullptr || !contract::can_be_key(*field))) continue;
      const auto value = step.correlation.empty() ? event.stream.key : string_field(*message, step.correlation);
      if (!is_key(value)) continue;  // no notice can find it
      const std::scoped_lock lock(mutex_);
      if (opened_.size() < max_remembered) opened_[notice_stream(step.declared->name, value)] = 0;
      task_.wake(std::chrono::milliseconds(20));
    }
}

void NoticeWorker::finished(std::span<const JobPtr> jobs) {
  for (const auto& job : jobs) static_cast<CommandJob&>(*job).answer();
  const std::scoped_lock lock(mutex_);
  finished_.insert(finished_.end(), jobs.begin(), jobs.end());
  task_.wake();
}

Recurring::Pause NoticeWorker::run() try {
  record_attempts();
  wake_awaited();
  if (submit_due()) return {};
  return has_routes_ ? Recurring::Pause(200) : std::chrono::minutes(1);
} catch (const std::exception& error) {
  context_.log.warn(std::string("notice worker: ") + error.what());
  return std::chrono::seconds(1);
}

void NoticeWorker::wake_awaited() {
  std::unique_lock lock(mutex_);
  waking_.merge(std::exchange(opened_, {}));
  lock.unlock();
  if (waking_.empty()) return;
  const auto transaction = context_.store.begin();
  auto& pending = transaction->pending();
  auto waiting = pending.following(queue_, waking_, engine_.settings().batch);
  if (waiting.empty()) return waking_.clear();
  std::ranges::sort(waiting, {}, &WaitingMessage::message_id);  // the order of locks
  for (const auto& seen : waiting)
    if (auto row = pending.find_waiting(queue_, seen.message_id); row && row->attempts == 0 && !row->stuck) {
      row->due_at = row->first_failed_at;
      row->reason = notice_is_due;
      pending.put_waiting(queue_, std::span(&*row, 1));
    }
  transaction->commit();
  waking_.clear();
}

bool NoticeWorker::submit_due() {
  constexpr std::chrono::seconds claim{15};  // other instances leave a notice alone for this long
  const auto now = context_.clock.now();
  const auto batch = engine_.settings().batch;
  const bool has_work = running_.size() < batch && context_.store.outlook().next_pending <= now;
  const bool counts = (has_work || stored_ >= max_stored) && context_.clock.steady() >= next_count_;
  if (!has_work && !counts) return false;
  const auto transaction = context_.store.begin();
  if (counts) {
    std::uint64_t total = 0;
    for (const auto& count : transaction->pending().count_waiting(queue_, max_stored)) total += count.messages;
    stored_ = total;
    next_count_ = context_.clock.steady() + std::chrono::seconds(5);
  }
  std::vector<std::string> ids;
  for (const auto& [job, attempt] : running_) ids.push_back(attempt.row.message_id);
  auto due = transaction->pending().take_due(queue_, now, batch - running_.size(), {}, {{}, ids});
  if (due.empty()) return false;
  std::ranges::sort(due, {}, &WaitingMessage::version);
  std::vector<Attempt> attempts;
  std::optional<OpenCalls> calls;
  for (auto& row : due) {
    row.due_at = now + claim;
    auto& attempt = attempts.emplace_back(Attempt{row});
    // The calls are read before the wait, so a step that commits in between is seen in one of them.
    if (const auto keep_until = NoticeTerms(row).keep_until; now >= keep_until) {
      if (!calls) calls.emplace(context_.part, *transaction, now);
      attempt.is_last = !calls->may_open(row.step, keep_until);
    }
    prepare(attempt, *transaction);
  }
  transaction->pending().put_waiting(queue_, due);
  transaction->commit();
  std::vector<JobPtr> jobs;
  for (auto& attempt : attempts)
    if (attempt.job)
      running_.emplace(jobs.emplace_back(attempt.job).get(), std::move(attempt));
    else
      ended_.push_back(std::move(attempt));
  engine_.submit(std::move(jobs));
  return true;
}

void NoticeWorker::prepare(Attempt& attempt, Transaction& transaction) {
  const auto& part = context_.part;
  const auto& row = attempt.row;
  const auto* declared = part.declared().find_step(row.step);
  try {
    if (declared == nullptr || declared->input != decoded_header(row.message, "ce-type"))
      throw NeedsOtherVersion("this version has no step " + row.step + " for the notice");
    attempt.command = part.parse(declared->input, row.message.payload);
  } catch (const Error&) {
    attempt.failure = current_failure(row.step);
    return;
  }
  const auto& step = part.step(row.step);
  std::optional key = part.key_of(*attempt.command);
  if (!declared->continues.empty()) key = waiting_aggregate(step, transaction, *key);
  if (key)
    attempt.job =
        std::make_shared<CommandJob>(*this, context_, retry_, step, *key,
                                     part.parse(declared->input, row.message.payload), NoticeTerms(row).request);
}

void NoticeWorker::record_attempts() {
  std::unique_lock lock(mutex_);
  const auto jobs = std::exchange(finished_, {});
  lock.unlock();
  for (const auto& job : jobs) {
    auto& attempt = ended_.emplace_back(std::move(running_.extract(job.get()).mapped()));
    attempt.response = attempt.job->future().get();
    if (attempt.response.status >= 422) attempt.failure = job->state.failure;
  }
  // After an error, the rows of these attempts become due when their claim ends.
  auto attempts = std::exchange(ended_, {});
  if (attempts.empty()) return;
  std::ranges::sort(attempts, {}, [](const Attempt& attempt) { return attempt.row.message_id; });  // the order of locks
  std::vector<const char*> results;
  const auto transaction = context_.store.begin();
  for (const auto& attempt : attempts) {
    auto row = transaction->pending().find_waiting(queue_, attempt.row.message_id);
    if (!row) continue;
    const auto* result = conclude(attempt, *row, *transaction);
    if (result == nullptr) {
      if (row->state == Waiting::parked && std::exchange(row->version, parked_notice_version) != parked_notice_version)
        transaction->pending().remove_waiting(queue_,
                                              std::span(&row->message_id, 1));  // a replacement keeps its version
      transaction->pending().put_waiting(queue_, std::span(&*row, 1));
      continue;
    }
    results.push_back(result);
    transaction->pending().remove_waiting(queue_, std::span(&row->message_id, 1));
    if (row->stuck) say_resumed(*transaction, speaker_, *row, v1::StepResumed::HANDLED, "", context_.clock.now());
  }
  context_.publish(transaction->commit());
  for (const auto* result : results) context_.instruments.metrics.add(telemetry::Counter::notices, {result});
}

const char* NoticeWorker::conclude(const Attempt& attempt, WaitingMessage& row, Transaction& transaction) const {
  const int status = attempt.response.status;
  if (status < 300 && attempt.response.headers.contains("Idempotency-Replayed")) return "duplicate";
  const bool has_objection = attempt.job && !attempt.job->objection().empty();
  if (status < 300 && !attempt.job->state.not_admitted && !has_objection)
    return status == 201 || context_.part.step(row.step).declared->emits().empty() ? "handled" : "duplicate";
  if (row.state == Waiting::parked) return nullptr;  // by another instance
  if (attempt.failure)
    note_failure(attempt, *attempt.failure, row, transaction);
  else if (status < 300 || status == 404 || status == 410 || has_objection)
    return conclude_untaken(attempt, row, transaction);
  else
    row.due_at = context_.clock.now() + std::chrono::seconds(1);  // its key was busy
  return nullptr;
}

const char* NoticeWorker::conclude_untaken(const Attempt& attempt, WaitingMessage& row,
                                           Transaction& transaction) const {
  const auto now = context_.clock.now();
  const NoticeTerms terms(row);
  const bool is_early = attempt.response.status == 404;
  if (is_early && row.due_at <= row.first_failed_at) return nullptr;  // its wait has opened during the attempt
  if (is_early && !attempt.is_last) {
    // The event that opens the wait wakes the notice, so these tries only cover a wake-up that a crash has lost.
    const auto pause = std::clamp<TimePoint::duration>((now - terms.received_at) / 2, std::chrono::milliseconds(500),
                                                       std::chrono::minutes(5));
    row.due_at = now < terms.keep_until ? std::min(now + pause, terms.keep_until) : now + pause;
    row.attempts = 0;
    row.reason = notice_is_early;
    return nullptr;
  }
  const auto wait = attempt.job ? attempt.job->wait() : Wait{};
  if (wait.has_succeeded) return "duplicate";
  if (terms.may_be_dropped || (is_early && !wait.has_events)) {
    if (!terms.may_be_dropped)
      context_.log.warn("notice dropped: no saga has claimed it in time", {.step = row.step, .event = row.message_id});
    return "dropped";
  }
  std::string cause = is_early ? "its wait has not opened in time" : "its wait is over";
  if (attempt.job && !attempt.job->objection().empty()) cause = attempt.job->objection();
  note_failure(attempt,
               {Failure::Kind::permanent,
                "no step takes this notice, because " + cause +
                    "; check the payment or other matter at the provider, and discard the notice",
                ReasonClass::business},
               row, transaction);
  return nullptr;
}

void NoticeWorker::note_failure(const Attempt& attempt, Failure failure, WaitingMessage& row,
                                Transaction& transaction) const {
  const auto now = context_.clock.now();
  failure.step = row.step;
  if (attempt.command) failure.reason = without_personal(failure.reason, *attempt.command);
  const auto cause = attempt.job ? attempt.job->cause() : Cause{};
  if (!cause.id.empty()) {  // the notice has found its saga
    row.message.headers["ce-sagaid"] = cause.saga_id;
    row.message.headers["ce-id"] = cause.id;
  }
  const telemetry::Fields fields{.saga = cause.saga_id, .step = row.step, .event = row.message_id};
  const bool calls_again = attempt.job && attempt.job->has_open_call() && !failure.hopeless();
  if (retry_.note_failure(row, failure, calls_again, now)) {
    say_stuck(transaction, speaker_, row, now);
    context_.log.error((row.state == Waiting::parked ? "parked: " : "stuck: ") + failure.reason, fields);
  }
  if (failure.kind == Failure::Kind::waiting) return;
  const auto counter =
      row.state == Waiting::parked ? telemetry::Counter::messages_parked : telemetry::Counter::step_retries;
  context_.instruments.metrics.add(counter, {name_of(failure.reason_class)});
}

}  // namespace quadrille::runtime
