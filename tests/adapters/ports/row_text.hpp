#pragma once

#include "ports/store.hpp"

#include <algorithm>
#include <ranges>
#include <string>
#include <type_traits>
#include <vector>

namespace quadrille {

/// The results of the store's ports as text, so that two stores can be compared and a difference can be read.
/// It leaves out what each store chooses itself: positions, and the times of its own clock.
struct RowText {
  template <class... Values>
  static std::string fields(const Values&... values) {
    std::string text = "(";
    (text.append(of(values)).append(" "), ...);
    text.back() = ')';
    return text;
  }
  /// For a result whose order the port leaves open.
  template <class Rows>
  static std::string in_any_order(const Rows& rows) {
    std::vector<std::string> lines;
    for (const auto& row : rows) lines.push_back(of(row));
    std::sort(lines.begin(), lines.end());
    return of(lines);
  }
  /// For a result that is sorted by one member. The order of equal values is open.
  template <class Row, class Value>
  static std::string column(const std::vector<Row>& rows, Value Row::* member) {
    std::string text;
    for (const auto& row : rows) text += of(row.*member) + " ";
    return text;
  }

  static std::string of(const std::string& text) { return text.empty() ? "''" : text; }
  template <class Number>
    requires std::is_integral_v<Number> || std::is_enum_v<Number>
  static std::string of(Number number) {
    return std::to_string(static_cast<std::int64_t>(number));
  }
  static std::string of(TimePoint time) { return std::to_string(time.time_since_epoch().count()); }
  template <class Value>
  static std::string of(const std::optional<Value>& value) {
    return value ? of(*value) : "nothing";
  }
  template <class First, class Second>
  static std::string of(const std::pair<First, Second>& pair) {
    return fields(pair.first, pair.second);
  }
  template <std::ranges::range Rows>
  static std::string of(const Rows& rows) {
    std::string text = "[";
    for (const auto& row : rows) text += of(row) + ", ";
    return text + "]";
  }

  static std::string of(const StreamName& stream) { return stream.text(); }
  static std::string of(const StreamRest& rest) { return fields(rest.stream, rest.after); }
  static std::string of(const Event& event) {
    return fields(event.id, event.type, event.source, event.subject, event.stream, event.version, event.saga_id,
                  event.causation_id, event.hops, event.contract, event.traceparent, event.attempt, event.payload);
  }
  static std::string of(const History& history) {
    return fields(history.snapshot.version, history.snapshot.state, history.events, history.has_more);
  }
  static std::string of(const EventLog::Place& place) { return fields(place.event, place.published); }
  static std::string of(const Outbox::Entry& entry) { return of(entry.event); }
  static std::string of(const Inbox::Key& key) { return key.message_id; }
  static std::string of(const WaitingMessage& row) {
    return "\n  " + fields(row.message_id, row.stream, row.version, row.kind, row.left_type, row.state, row.attempts,
                           row.stuck, row.waits_for, row.step, row.saga_id, row.aggregate, row.due_at,
                           row.first_failed_at, row.reason, row.reason_class, row.sequence, row.item.fan_out,
                           row.item.number, row.awaited, row.needs_settlement, row.moved_to, row.message.subject,
                           row.message.headers, row.message.payload);
  }
  static std::string of(const PassedMessage& row) {
    return fields(row.kind, row.saga_id, row.aggregate, row.item.fan_out, row.item.number);
  }
  static std::string of(const PendingMessages::Count& count) {
    return fields(count.state, count.stuck, count.reason_class, count.messages);
  }
  static std::string of(const Deadline& timer) {
    return "\n  " + fields(timer.id, timer.step, timer.key, timer.saga_id, timer.causation_id, timer.hops,
                           timer.traceparent, timer.due_at);
  }
  static std::string of(const TimerChange& change) {
    return fields(change.step, change.key, change.saga_id, change.item, change.due_at);
  }
  static std::string of(const CallRecord& call) {
    return "\n  " + fields(call.saga_id, call.name, call.identity, call.stage, call.status.state, call.status.source,
                           call.handed_over, call.thrown, call.step, call.aggregate, call.job, call.cause_id, call.item,
                           call.position, call.shared, call.request, call.answer, call.command_hash, call.command,
                           call.started_at, call.first_sent_at, call.step_time, call.answer_type);
  }
  static std::string of(const Quantities::Quantity& quantity) { return fields(quantity.total, quantity.held); }
  static std::string of(const Quantities::Hold& hold) {
    return fields(hold.resource, hold.holder, hold.amount, hold.expires_at);
  }
  static std::string of(const Lease& lease) { return fields(lease.name, lease.epoch); }
  /// Without the blame, which only a store that outlives a crash works out.
  static std::string of(const KeyLocks::Attempt& attempt) {
    return fields(attempt.key, attempt.job, attempt.owner, attempt.starts, attempt.expires_at, attempt.running,
                  attempt.restart_at, attempt.crashes, attempt.owner_is_alive);
  }
  static std::string of(const IdempotencyKeys::Name& name) { return fields(name.scope, name.key); }
  static std::string of(const IdempotencyKeys::Entry& entry) {
    return fields(entry.request_hash, entry.status, entry.response);
  }
  static std::string of(const SagaRecords::Arrival& arrival) {
    return fields(arrival.slot, arrival.saga_id, arrival.trace_context, arrival.trigger);
  }
  static std::string of(const AuditTrail::Entry& entry) {
    return fields(entry.who, entry.act, entry.consumer, entry.message_id, entry.why, entry.original);
  }
};

}  // namespace quadrille
