#include "runtime/webhooks/notice_intake.hpp"

#include "core/busy.hpp"
#include "core/envelope.hpp"
#include "core/key.hpp"
#include "core/needs_other_version.hpp"
#include "runtime/calls/call_journal.hpp"
#include "runtime/exports/exports.hpp"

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
    if (calls_.size() >= max_calls) return true;  // the list is incomplete
    const auto* waiting = part_.declared().find_step(step);
    if (waiting == nullptr) return false;
    return std::ranges::any_of(calls_, [&](const CallRecord& call) {
      if (!call.is_open() || call.first_sent_at > sent_by) return false;
      const auto* caller = part_.declared().find_step(call.step);
      if (caller == nullptr) return false;
      const auto events = caller->emits();
      return std::ranges::find_first_of(events, waiting->continues) != events.end();
    });
  }

 private:
  static constexpr std::size_t max_calls = 10'000;

  const Part& part_;
  std::vector<CallRecord> calls_;
};

/// `keys` name the aggregates of the notices.
bool may_run_unstored(std::span<const Notice> notices, std::span<const std::string> keys) {
  // Only the pending messages keep the order within a request, and give every delivery the same generated key.
  if (notices.size() > 1 || keys.front().empty()) return false;
  // If a step ends the process before the response, the provider delivers the notice again. Without an id, each such
  // delivery would be a new notice, so its crashes would never add up.
  return notices.front().has_id;
}

}  // namespace

bool NoticeIntake::accept(std::span<const Notice> notices) {
  const auto now = context_.clock.now();
  std::vector<WaitingMessage> rows;
  for (const auto& notice : notices) rows.push_back(notice_row(context_.part, notice, now, rows.size()));
  if (rows.empty()) return true;
  const auto& settings = engine_.settings();
  const auto patience = settings.drive == Drive::threads ? settings.tuning.notice_patience : Tuning::Milliseconds();
  const auto arrived = context_.clock.steady();
  // Under load, most notices overtake the commit of their step. Storing each of them would add to that load.
  if (const auto& only = notices.front(); notices.size() == 1)
    engine_.environment().notice_waits.await_commit(only.step->correlation, only.value, arrived, 2 * patience);
  // Its own commit will take about as long as that one.
  const auto waited = context_.clock.steady() - arrived;
  const auto until = std::min(arrived + 2 * waited + patience, arrived + 4 * patience);
  const auto keys = aggregates_of(notices);
  // A row names its aggregate, so that it keeps its place in line. An unknown correlation value has none yet.
  for (std::size_t i = 0; i < rows.size(); ++i)
    if (!keys[i].empty() || notices[i].step->correlation.empty())
      rows[i].aggregate = index_key(keys[i].empty() ? rows[i].stream.key : keys[i]);
  if (may_run_unstored(notices, keys) && run_now(rows.front(), keys.front(), until)) return true;
  return store(std::move(rows));
}

std::vector<std::string> NoticeIntake::aggregates_of(std::span<const Notice> notices) {
  std::map<std::string, std::map<std::string, std::string>> known;  // by correlation field and value
  std::map<std::string, std::vector<std::string>> unknown;
  for (const auto& notice : notices) {
    const auto& field = notice.step->correlation;
    // Without a correlation field the value is the key. One that this instance has just bound needs no query.
    auto& waits = engine_.environment().notice_waits;
    if (const auto key = field.empty() ? notice.value : waits.recent_key(field, notice.value, context_.clock.now()))
      known[field][notice.value] = *key;
    else
      unknown[field].push_back(notice.value);
  }
  for (const auto& [field, values] : unknown) {
    const auto place = connections_.take([] { return false; });
    known[field].merge(context_.store.begin()->sagas().correlated_keys(field, values));
  }
  std::vector<std::string> keys;
  for (const auto& notice : notices) keys.push_back(known[notice.step->correlation][notice.value]);
  return keys;
}

bool NoticeIntake::run_now(const WaitingMessage& row, const std::string& key, Instant until) {
  const auto job = std::make_shared<NoticeJob>(*this, NoticeTry{context_, retry_, health_, row}, key);
  if (engine_.may_take_long(*job)) return false;
  auto future = job->future_result();
  engine_.submit({job});
  engine_.drain(key);
  if (future.wait_for(until - context_.clock.steady()) != std::future_status::ready) return false;
  const auto result = future.get();
  if (result == NoticeTry::Result::pending) {
    health_.note_added(1);
    wake_poller_();
  }
  return result != NoticeTry::Result::none;
}

bool NoticeIntake::store(std::vector<WaitingMessage> rows) {
  if (health_.is_full()) return false;
  const auto queue = notice_queue(context_.part.name());
  std::vector<PendingName> names;
  names.reserve(rows.size());
  for (const auto& row : rows) names.emplace_back(queue, row.message_id);
  std::ranges::sort(names);  // the order of locks
  std::ranges::stable_sort(rows, {}, &WaitingMessage::message_id);
  const auto place = connections_.take([] { return false; });
  const auto transaction = context_.store.begin();
  auto stored = transaction->start_batch({.pending = names}).pending;
  // A notice may be stored already, or occur twice in this request.
  const auto is_duplicate = [&](const WaitingMessage& row) {
    return std::exchange(stored[{queue, row.message_id}], row).has_value();
  };
  const auto duplicates = std::erase_if(rows, is_duplicate);
  if (!rows.empty()) transaction->pending().put_waiting(queue, rows);
  transaction->commit();
  health_.note_added(rows.size());
  context_.instruments.metrics.add(telemetry::Counter::notices, {"duplicate"}, static_cast<double>(duplicates));
  wake_poller_();
  return true;
}

std::vector<JobPtr> NoticeIntake::jobs_for(JobSource& poller, std::vector<WaitingMessage> rows) {
  const auto& part = context_.part;
  const auto now = context_.clock.now();
  std::ranges::sort(rows, {}, &WaitingMessage::version);  // the version of a notice is the time of its arrival
  std::vector<JobPtr> jobs;
  std::vector<JobPtr> unclaimed;
  std::vector<NoticeTry> tries;
  std::vector<Notice> readable;
  std::optional<OpenCalls> calls;
  for (const auto& row : rows) {
    NoticeTry notice{.context = context_, .retry = retry_, .health = health_, .message = row, .is_stored = true};
    notice.message.state = Waiting::retry;  // the poller takes none that is still behind another
    // A notice whose time is up waits on only if a running call may still open its wait. The calls are read before
    // the wait, so a step that commits in between is seen in one of them.
    if (const auto keep_until = NoticeTerms(row).keep_until; now >= keep_until) {
      if (!calls) calls.emplace(part, *context_.store.begin(), now);
      notice.is_last = !calls->may_open(row.step, keep_until);
    }
    try {
      const auto* step = part.declared().find_step(row.step);
      if (step == nullptr || step->input != decoded_header(row.message, "ce-type"))
        throw NeedsOtherVersion("this version has no step " + row.step + " for the notice");
      readable.push_back(
          {.step = &part.step(row.step), .value = part.key_of(*part.parse(step->input, row.message.payload))});
      tries.push_back(notice);
    } catch (const Error&) {
      unclaimed.push_back(std::make_shared<UnclaimedNoticeJob>(poller, notice, current_failure(row.step)));
    }
  }
  const auto keys = aggregates_of(readable);
  for (std::size_t i = 0; i < tries.size(); ++i)
    if (!keys[i].empty())
      jobs.push_back(std::make_shared<NoticeJob>(poller, tries[i], keys[i]));
    else if (tries[i].is_overdue())  // its reader needs a key, and gets the provider's reference
      jobs.push_back(std::make_shared<NoticeJob>(poller, tries[i], readable[i].value));
    else
      unclaimed.push_back(std::make_shared<UnclaimedNoticeJob>(poller, tries[i]));
  if (!unclaimed.empty()) record_unclaimed(unclaimed);
  return jobs;
}

void NoticeIntake::record_unclaimed(std::span<const JobPtr> jobs) try {
  const auto& name = context_.part.name();
  RowRequest request;
  for (const auto& job : jobs) job->request(request);
  const std::vector<PendingName> names(request.pending.begin(), request.pending.end());
  const auto transaction = context_.store.begin();
  transaction->limit_lock_waits(std::chrono::milliseconds(20));
  Tally tally;
  JobRows rows{.transaction = *transaction,
               .speaker = {name, context_.part.fingerprint()},
               .now = context_.clock.now(),
               .tally = tally,
               .pending = transaction->start_batch({.pending = names}).pending};
  rows.responses = transaction->idempotency().find(request.requests);
  for (const auto& job : jobs) job->record(rows);
  if (!rows.new_notices.empty()) transaction->pending().put_waiting(notice_queue(name), rows.new_notices);
  context_.publish(transaction->commit());
  tally.report(context_.instruments.metrics);
  for (const auto& job : jobs) job->finished();
} catch (const Busy&) {
  context_.log.debug("another transaction is changing a notice; the next poll looks again");
}

}  // namespace quadrille::runtime
