#include "runtime/delivery/batch.hpp"

#include "core/envelope.hpp"
#include "core/trace_context.hpp"
#include "core/utf8.hpp"
#include "quadrille/error.hpp"
#include "runtime/common/fault_point.hpp"
#include "runtime/delivery/left_to_newer.hpp"
#include "runtime/steps/supervision.hpp"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

namespace quadrille::runtime {
namespace {

/// What is stuck is spoken of in a stream that has the message's id in its name.
constexpr std::size_t longest_id = longest_header / 2;

/// Deduplicates even what has no readable id: its place in the broker's stream is unique.
std::string inbox_id(const Delivery& delivery) {
  const auto header = delivery.message.headers.find("Nats-Msg-Id");
  if (header != delivery.message.headers.end() && !header->second.empty() && header->second.size() <= longest_id &&
      is_text(header->second))
    return header->second;
  return "sequence-" + std::to_string(delivery.sequence);
}

}  // namespace

Batch::Batch(const Part& part, const EventHandler& handler, const RetryPolicy& retry, const telemetry::Log& log,
             KnownAggregates& known, const std::vector<Delivery>& deliveries)
    : part_(part), handler_(handler), retry_(retry), log_(log), known_(known) {
  for (const auto& delivery : deliveries) {
    Item item{.delivery = &delivery, .id = inbox_id(delivery), .event = {}, .unreadable = {}, .failure = {}};
    try {
      auto event = to_event(delivery.message);
      part.check_origin(event);
      item.event = std::move(event);
    } catch (const Error& error) {
      item.unreadable = error.what();
    }
    items_.push_back(std::move(item));
  }
  // A redelivery may have come in after newer versions of its stream: put each stream's in order, the rest as it came.
  std::map<StreamName, std::vector<std::size_t>> places;
  for (std::size_t i = 0; i < items_.size(); ++i)
    if (items_[i].event) places[items_[i].event->stream].push_back(i);
  for (const auto& [stream, indexes] : places) {
    std::vector<Item> ordered;
    for (const auto index : indexes) ordered.push_back(std::move(items_[index]));
    std::ranges::stable_sort(ordered, {}, [](const Item& item) { return item.event->version; });
    for (std::size_t i = 0; i < indexes.size(); ++i) items_[indexes[i]] = std::move(ordered[i]);
  }
}

bool Batch::concerns(const std::string& key) const {
  return std::ranges::any_of(items_, [&](const Item& item) { return item.event && item.event->stream.key == key; });
}

void Batch::exclude(std::size_t index, Failure failure) {
  constexpr int tolerated = 3;
  if (failure.contended && contentions_++ < tolerated) return;  // the same again, and nobody has to wait
  auto& item = items_[index];
  failure.reason = handler_.shown(std::move(failure.reason), *item.event);
  item.failure = std::move(failure);
}

void Batch::leave(std::span<const Delivery> deliveries) {
  std::erase_if(items_, [&](const Item& item) {
    return std::ranges::any_of(deliveries, [&](const Delivery& one) { return &one == item.delivery; });
  });
}

void Batch::run(Transaction& transaction, Rights rights, Limits limits, TimePoint now) {
  flush_.watch([&] {
    handle_all(transaction, rights, limits, now);
    fault_point(FaultPoint::recorded, [this](const auto& key) { return concerns(key); });
    recorded_ = transaction.commit();
  });
  for (auto& [key, aggregate] : aggregates_) known_.put(key, std::move(aggregate));
  aggregates_.clear();
}

void Batch::handle_all(Transaction& transaction, Rights rights, Limits limits, TimePoint now) {
  waiting_.clear();
  const auto keys = claims();
  const auto heard = streams();
  UnitOfWork unit(part_, transaction, limits, now);
  const auto decide = unit.recall(aggregates(), known_);
  auto start = transaction.start_batch(
      {rights.leases, rights.owner, part_.name(), keys, heard, decide, part_.snapshot_shape(), handler_.heard_types()});
  if (!start.leases_held) throw Error(Disposition::retry, "the lease of a lane has gone to another instance");
  fault_point(FaultPoint::claimed, [this](const auto& key) { return concerns(key); });
  auto& inbox = transaction.inbox();
  Gate gate(inbox, part_.name(), std::move(start.applied), std::move(start.waiting));
  unit.fold(decide, start.histories);
  for (std::size_t i = 0; i < items_.size(); ++i) {
    if (start.claimed[i]) {
      take(i, gate, unit, now);
    } else {
      ++unit.tally().duplicates;
      log_.debug("heard before, dropped", about(items_[i]));
    }
  }
  flush_.at_the_end(unit);
  aggregates_ = unit.take_aggregates();
  gate.store();
  tally_ = std::move(unit.tally());
  if (waiting_.empty()) return;
  inbox.put_waiting(part_.name(), waiting_);
  say_what_is_stuck(transaction, now);
  count_waiting();
}

void Batch::say_what_is_stuck(Transaction& transaction, TimePoint now) const {
  for (const auto& message : waiting_)
    if (message.stuck) say_stuck(transaction, {part_.name(), part_.fingerprint()}, message, now);
}

void Batch::count_waiting() {
  for (const auto& message : waiting_) {
    if (message.state == Waiting::gap) ++tally_.gaps;
    if (message.state == Waiting::retry) ++tally_.retries[message.reason_class];
    if (message.state == Waiting::parked) ++tally_.parked[message.reason_class];
  }
}

void Batch::take(std::size_t index, Gate& gate, UnitOfWork& unit, TimePoint now) {
  const auto& item = items_[index];
  if (!item.event) return park(item, item.unreadable, now);
  const auto& event = *item.event;
  switch (gate.judge(event.stream, event.version)) {
    case Gate::Verdict::old:
      ++unit.tally().stale;
      return log_.warn("older than what was applied of its stream, dropped", about(item));
    case Gate::Verdict::behind:
      return wait(item, Waiting::behind, "an older message of stream " + event.stream.text() + " waits", now, now);
    case Gate::Verdict::gap:
      gate.hold_back(event.stream);
      return wait(item, Waiting::gap,
                  "version " + std::to_string(event.version) + " of stream " + event.stream.text() +
                      " came before an older one",
                  now, now + retry_.gap_wait);
    case Gate::Verdict::next:
      break;
  }
  if (item.failure) {
    gate.hold_back(event.stream);
    return wait_after_failure(item, now);
  }
  if (handler_.leaves(event))  // nothing here reacts to it, so it holds back nobody
    waiting_.push_back(left_to_newer({.message_id = item.id,
                                      .stream = event.stream,
                                      .version = event.version,
                                      .first_failed_at = now,
                                      .sequence = item.delivery->sequence,
                                      .message = item.delivery->message},
                                     event.type, now));
  else if (part_.knows(event.type))
    failing_as(index, unit, [&] {
      handler_.handle(event, unit, item.delivery->attempt);
      flush_.after_each(unit);
    });
  else
    log_.debug("no step was ever built for its type, passed over", about(item));
  gate.pass(event.stream, event.version);
}

void Batch::wait(const Item& item, Waiting state, const std::string& reason, TimePoint now, TimePoint due_at) {
  WaitingMessage message;
  message.message_id = item.id;
  message.stream = item.event->stream;
  message.version = item.event->version;
  message.state = state;
  message.reason = reason;
  message.first_failed_at = now;
  message.due_at = due_at;
  message.sequence = item.delivery->sequence;
  message.message = item.delivery->message;
  waiting_.push_back(std::move(message));
}

void Batch::park(const Item& item, const std::string& reason, TimePoint now) {
  WaitingMessage message;
  message.message_id = item.id;  // and no stream: it waits alone
  message.state = Waiting::parked;
  message.reason = reason;
  message.reason_class = ReasonClass::contract;
  message.stuck = true;
  message.first_failed_at = message.due_at = now;
  message.message = item.delivery->message;
  log_.error("parked: " + reason, about(item));
  waiting_.push_back(std::move(message));
}

void Batch::wait_after_failure(const Item& item, TimePoint now) {
  WaitingMessage message;
  message.message_id = item.id;
  message.stream = item.event->stream;
  message.version = item.event->version;
  message.sequence = item.delivery->sequence;
  message.message = item.delivery->message;
  const bool stuck = retry_.note_failure(message, *item.failure, handler_.compensates(*item.event), now);
  if (message.state == Waiting::parked)
    log_.error("parked: " + message.reason, about(item));
  else if (stuck)
    log_.error("compensation is stuck, tried again later: " + message.reason, about(item));
  else
    log_.warn("failed, tried again later: " + message.reason, about(item));
  waiting_.push_back(std::move(message));
}

std::vector<Inbox::Key> Batch::claims() const {
  std::vector<Inbox::Key> keys;
  for (const auto& item : items_) keys.push_back({item.id, item.event ? item.event->recorded_at : TimePoint{}});
  return keys;
}

std::vector<StreamName> Batch::streams() const {
  std::set<StreamName> unique;
  for (const auto& item : items_)
    if (item.event) unique.insert(item.event->stream);
  return {unique.begin(), unique.end()};
}

std::set<std::string> Batch::aggregates() const {
  std::set<std::string> keys;
  for (const auto& item : items_)
    if (item.event && !item.failure) keys.merge(handler_.keys(*item.event));
  return keys;
}

telemetry::Fields Batch::about(const Item& item) const {
  if (!item.event) return {.event = item.id};
  return {.saga = item.event->saga_id,
          .event = item.event->id,
          .type = item.event->type,
          .trace = trace_id(item.event->traceparent)};
}

}  // namespace quadrille::runtime
