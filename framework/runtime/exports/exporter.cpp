#include "runtime/exports/exporter.hpp"

#include "core/backoff.hpp"
#include "core/envelope.hpp"
#include "runtime/exports/exports.hpp"

#include <algorithm>

namespace quadrille::runtime {
namespace {

std::string event_id_of(const WaitingMessage& row) { return decoded_header(row.message, "ce-id"); }

std::set<std::string> still_in_outbox(Transaction& transaction, const std::vector<std::string>& event_ids) {
  std::set<std::string> ids;
  for (const auto& place : transaction.events().find(event_ids))
    if (!place.published) ids.insert(place.event.id);
  return ids;
}

}  // namespace

Exporter::Exporter(const Part& part, Store& store, Broker& broker, const Clock& clock, const telemetry::Log& log)
    : part_(part),
      store_(store),
      broker_(broker),
      clock_(clock),
      log_(log),
      queue_(export_queue(part.name())),
      speaker_{part.name(), part.fingerprint()},
      expects_work_(std::ranges::any_of(part.model().events, [&](const auto& event) {
        return !event.second.publish_to.empty() && event.second.context == part.name();
      })) {}

bool Exporter::publish_due() {
  constexpr std::size_t batch = 500;
  constexpr std::chrono::seconds slow_event{2};
  const auto now = clock_.now();
  if (store_.outlook().next_pending > now) return false;
  const auto transaction = store_.begin();
  auto due = transaction->pending().take_due(queue_, now, batch);
  if (due.empty()) return false;
  std::vector<std::string> event_ids;
  for (const auto& row : due) event_ids.push_back(event_id_of(row));
  const auto unpublished = still_in_outbox(*transaction, event_ids);

  std::vector<Message> copies;
  std::vector<WaitingMessage> sent;
  std::vector<WaitingMessage> later;
  std::vector<WaitingMessage> done;
  for (auto& row : due) {
    if (unpublished.contains(event_id_of(row))) {
      // A copy follows its event. If that is slow, the row is put off, or it would keep others out of the batch.
      row.due_at = now + slow_event;
      if (now >= row.first_failed_at + slow_event) later.push_back(std::move(row));
    } else if (auto copy = copy_in(row)) {
      copies.push_back(std::move(*copy));
      sent.push_back(std::move(row));
    } else {  // the row has only reported a rejection, and its event has been published since
      done.push_back(std::move(row));
    }
  }

  const auto results = copies.empty() ? std::vector<Published>() : broker_.publish(copies);
  for (std::size_t i = 0; i < results.size(); ++i) {
    if (results[i] != Published::stored) note_failure(*transaction, sent[i], copies[i], results[i]);
    (results[i] == Published::stored ? done : later).push_back(std::move(sent[i]));
  }
  if (done.empty() && later.empty()) return false;
  for (const auto& row : done) {
    transaction->pending().remove_waiting(queue_, std::span(&row.message_id, 1));
    if (row.stuck) say_resumed(*transaction, speaker_, row, v1::StepResumed::HANDLED, "", now);
  }
  if (!later.empty()) transaction->pending().put_waiting(queue_, later);
  if (!transaction->commit().empty()) store_.ring();
  return !done.empty() || due.size() == batch;
}

std::string Exporter::cause_of(const Message& message, Published result) const {
  const auto reason = broker_.why_not_stored(message.headers.at("Nats-Msg-Id"));
  if (result == Published::refused)
    return "NATS forbids this user to publish to " + message.subject + "; grant the permission";
  if (result == Published::rejected)
    return "the stream of " + message.subject + " rejects the message: " + reason + "; change the stream's limits";
  return "cannot publish to " + message.subject + (reason.empty() ? "" : ": " + reason) +
         "; check that a stream stores this subject";
}

void Exporter::note_failure(Transaction& transaction, WaitingMessage& row, const Message& copy,
                            Published result) const {
  constexpr std::chrono::minutes patience{5};
  const bool definite = result != Published::unknown;
  const Backoff backoff{std::chrono::milliseconds(200), std::chrono::seconds(definite ? 60 : 10)};
  const auto now = clock_.now();
  if (row.attempts++ == 0 && !row.stuck) row.first_failed_at = now;
  row.due_at = now + backoff.delay(row.attempts);
  row.reason = cause_of(copy, result);
  row.waits_for = WaitsFor::retry;
  row.reason_class = definite ? ReasonClass::configuration : ReasonClass::technical;
  const telemetry::Fields fields{.saga = decoded_header(row.message, "ce-sagaid"), .event = event_id_of(row)};
  if (row.attempts == 1) log_.warn(row.reason + "; retrying", fields);
  // A broker that does not answer may be back soon, but one that refuses the copy needs an operator.
  const bool may_pass = !definite && now < row.first_failed_at + patience;
  if (row.stuck || may_pass) return;
  row.stuck = true;
  say_stuck(transaction, speaker_, row, now);
}

void Exporter::adopt_outbox() {
  constexpr std::size_t page = 500;
  if (!expects_work_ || has_adopted_outbox_) return;
  for (std::uint64_t after = 0;;) {
    const auto entries = store_.begin()->outbox().oldest_after(after, page);
    adopt(entries);
    if (!Outbox::is_full(entries, page)) break;
    after = entries.back().position;
  }
  has_adopted_outbox_ = true;
}

void Exporter::adopt(std::span<const Outbox::Entry> entries) {
  std::map<std::string, const Event*> events;  // by the id of their copy
  PendingMessages::Filter filter;
  for (const auto& [position, event] : entries)
    if (const auto* type = part_.model().find_event(event.type); type != nullptr && !type->publish_to.empty())
      events[filter.message_ids.emplace_back(export_id(event))] = &event;
  if (events.empty()) return;
  const auto transaction = store_.begin();
  for (const auto& row : transaction->pending().list(queue_, filter, events.size())) events.erase(row.message_id);
  if (events.empty()) return;
  std::vector<std::string> event_ids;
  for (const auto& [id, event] : events) event_ids.push_back(event->id);
  const auto unpublished = still_in_outbox(*transaction, event_ids);
  std::vector<WaitingMessage> rows;
  for (const auto& [id, event] : events) {
    if (!unpublished.contains(event->id)) continue;  // its copy may have been sent and removed meanwhile
    try {
      if (const auto copy = export_of(part_, *event)) rows.push_back(export_row(*event, copy));
    } catch (const Error& error) {  // the version that recorded it did not export its type
      log_.error(std::string("cannot create the event's copy for publish_to: ") + error.what(),
                 {.saga = event->saga_id, .event = event->id});
    }
  }
  if (rows.empty()) return;
  transaction->pending().put_waiting(queue_, rows);
  transaction->commit();
}

void Exporter::report_rejected(const Event& event) {
  // A full stream rejects every event, and would reject the reports too.
  constexpr std::size_t max_reports = 100;
  auto row = export_row(event, std::nullopt);
  row.reason = cause_of(row.message, Published::rejected);
  row.waits_for = WaitsFor::retry;
  row.reason_class = ReasonClass::configuration;
  row.attempts = 1;
  row.stuck = true;
  log_.error(row.reason, {.saga = event.saga_id, .event = event.id, .type = event.type});
  const auto transaction = store_.begin();
  if (!stuck_step(row)) return;  // the event is itself such a report, and one about it would be rejected too
  const bool is_reported = transaction->pending().find_waiting(queue_, row.message_id).has_value();
  if (is_reported || clock_.steady() < is_full_until_) return;
  const auto reports =
      transaction->pending().list(queue_, {.stuck = true, .kind = PendingKind::rejection}, max_reports);
  if (reports.size() == max_reports) {
    is_full_until_ = clock_.steady() + std::chrono::seconds(10);
    return;
  }
  transaction->pending().put_waiting(queue_, std::span(&row, 1));
  say_stuck(*transaction, speaker_, row, clock_.now());
  transaction->commit();
  store_.ring();
}

}  // namespace quadrille::runtime
