#pragma once

#include "adapters/ports/row_text.hpp"
#include "core/uuid.hpp"

#include <array>
#include <random>

namespace quadrille {

/// Draws the arguments of random operations on a store. The names come from small sets, so that operations meet on the
/// same rows. Each drawn argument is noted, for the report of a difference.
class RandomRows {
 public:
  using Names = std::vector<std::string>;
  static constexpr const char* participant = "shop";
  static constexpr const char* notices = "shop/notices";

  RandomRows(std::uint64_t seed, TimePoint now) : random_(seed), now_(now) {}

  std::uint32_t below(std::size_t end) { return static_cast<std::uint32_t>(random_() % end); }
  bool one_in(std::size_t count) { return below(count) == 0; }
  template <class Value>
  Value noted(Value value) {
    notes_ += RowText::of(value) + " ";
    return value;
  }
  [[nodiscard]] std::string take_notes() { return std::exchange(notes_, {}); }

  std::string one_of(const Names& names) { return noted(any(names)); }
  /// Distinct ones, in their order. There may be none.
  template <class Value>
  std::vector<Value> some_of(const std::vector<Value>& values) {
    return noted(subset(values, 2));
  }
  Names few_of(const Names& names) { return noted(subset(names, 5)); }
  std::uint32_t number(std::uint32_t first, std::uint32_t last) { return noted(first + below(last - first + 1)); }
  /// Smaller than most results.
  std::size_t page() { return number(1, 3); }
  TimePoint time() { return noted(any_time()); }
  /// It is over at once, or outlasts the test.
  std::chrono::milliseconds lifetime() { return std::chrono::minutes(noted(one_in(3) ? -1 : 60)); }
  /// Unlike every other.
  std::string text() { return "x\\\"{,}" + std::to_string(++serial_); }
  /// The same for a column that takes any bytes.
  std::string binary() { return std::string("\0\xff", 2) + text(); }

  StreamName stream() { return noted(streams[below(streams.size())]); }
  std::string consumer() { return one_of({participant, participant, participant, participant, "other"}); }
  std::vector<StreamRest> stream_rests() {
    std::vector<StreamRest> rests;
    for (const auto& stream : subset(streams, 2)) rests.push_back({stream, one_in(2) ? 0 : below(12)});
    return noted(rests);
  }
  Event event(const StreamName& stream, std::uint64_t version) {
    event_ids.push_back(name_uuid(text()));
    return noted(Event{.id = event_ids.back(),
                       .type = any(types),
                       .source = participant,
                       .subject = text(),
                       .stream = stream,
                       .version = version,
                       .saga_id = any(sagas),
                       .causation_id = text(),
                       .hops = below(9),
                       .contract = text(),
                       .traceparent = text(),
                       .attempt = 1 + below(2),
                       .payload = binary()});
  }
  /// Of the last few messages, so some are new and some are duplicates.
  std::vector<Inbox::Key> deliveries() {
    std::vector<Inbox::Key> drawn;
    for (auto count = below(4); count > 0; --count) {
      ++deliveries_;
      drawn.push_back({std::to_string(deliveries_ / 2 + below(4)), now_});
    }
    return noted(drawn);
  }

  /// Its id names its stream and version, as an event's id does. All else changes from one draw to the next.
  WaitingMessage pending_event(const std::string& id) {
    auto row = pending(id);
    row.stream = streams.at(static_cast<std::size_t>(id[0] - 'a'));
    row.version = static_cast<std::uint64_t>(id[1] - '0');
    if (one_in(2)) return noted(row);
    constexpr std::array passed{PendingKind::event, PendingKind::item, PendingKind::aside, PendingKind::follower};
    row.kind = passed.at(below(passed.size()));
    row.left_type = any(types);
    if (row.kind == PendingKind::item) row.item = {"Divide", 1 + below(3)};
    if (row.kind == PendingKind::follower && one_in(4)) row.aggregate = any_aggregate;
    return noted(row);
  }
  WaitingMessage pending_notice(const std::string& id) {
    auto row = pending(id);
    row.stream = streams.at(static_cast<std::size_t>(id[0] - 'x'));
    row.version = ++serial_;  // the time of its arrival
    row.kind = PendingKind::notice;
    return noted(row);
  }

  Deadline timer() {
    return noted(Deadline{.id = any(timer_ids),
                          .step = any(steps),
                          .key = any(keys),
                          .saga_id = any(sagas),
                          .causation_id = text(),
                          .hops = below(9),
                          .traceparent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01" +
                                         std::string(any({"", " item=1", " item=2"})),
                          .due_at = any_time()});
  }
  TimerChange timer_change() {
    TimerChange change{any(steps), any(keys), one_in(2) ? "" : any(sagas), any({"", "", "item=1"}), {}};
    if (one_in(2)) change.due_at = any_time();
    return noted(change);
  }

  /// The name of a call begins with its saga.
  CallRecord call(const std::string& name) {
    using State = CallStatus::State;
    using Source = CallStatus::Source;
    constexpr std::array<CallStatus, 6> statuses{{{State::unknown, Source::no_one},
                                                  {State::unknown, Source::function},
                                                  {State::answered, Source::function},
                                                  {State::answered, Source::operator_},
                                                  {State::voided, Source::function},
                                                  {State::voided, Source::operator_}}};
    CallRecord call{.saga_id = name.substr(0, 2),
                    .name = name,
                    .identity = one_in(5) ? "another identity" : name,
                    .step = any(steps),
                    .aggregate = any(keys),
                    .job = any(jobs),
                    .cause_id = text(),
                    .item = any({"", "item=1"}),
                    .position = 1 + below(3),
                    .shared = below(2),
                    .request = binary(),
                    .status = statuses.at(below(statuses.size())),
                    .stage = one_in(2) ? CallRecord::Stage::pending : static_cast<CallRecord::Stage>(1 + below(3)),
                    .handed_over = one_in(6),
                    .command_hash = any({"", "body 1", "body 2"}),
                    .command = binary(),
                    .started_at = any_time(),
                    .expires_at = any_time(),
                    .first_sent_at = one_in(3) ? TimePoint{} : now_ - std::chrono::hours(below(2)),
                    .step_time = any_time(),
                    .answer_type = any({"", "text"}),
                    .thrown = one_in(2) ? CallRecord::Thrown::nothing : static_cast<CallRecord::Thrown>(below(6))};
    if (call.has_answer()) call.answer = binary();
    return noted(call);
  }

  KeyLocks::Attempt attempt(const std::string& key, const std::string& owner) {
    return noted(KeyLocks::Attempt{.key = key,
                                   .job = any(jobs),
                                   .owner = owner,
                                   .starts = below(4),
                                   .expires_at = any_time(),
                                   .restart_at = any_time(),
                                   .crashes = below(2)});
  }

  const std::vector<StreamName> streams{{"order", "a"}, {"order", "b"}, {"parcel", "a"}};
  const Names keys{"a", "b", "c"};
  const Names sagas{"s1", "s2", "s3"};
  const Names steps{"Charge", "Ship"};
  const Names types{"shop.Paid", "shop.Placed"};
  const Names shapes{"", "old shape", "new shape"};
  const Names message_ids{"a1", "a2", "a3", "a4", "a5", "b1", "b2", "b3", "b4", "c1", "c2", "c3"};
  const Names notice_ids{"x1", "x2", "x3", "y1", "y2", "y3", "z1", "z2"};
  const Names timer_ids{name_uuid("1"), name_uuid("2"), name_uuid("3"), name_uuid("4"),
                        name_uuid("5"), name_uuid("6"), name_uuid("7"), name_uuid("8")};
  const Names jobs{"a1", timer_ids[0], name_uuid("a command")};
  const Names call_names{"s1 call 1", "s1 call 2", "s1 call 3", "s1 call 4",
                         "s2 call 1", "s2 call 2", "s2 call 3", "s3 call 1"};
  const Names resources{"account/ada", "stock/book", "stock/lamp"};
  const Names owners{"one", "two"};
  const Names lease_names{"instance/one", "instance/two", "lane-0", "lane-1", "lane-2", "relay"};
  const std::vector<IdempotencyKeys::Name> requests{{"ada", "1"}, {"ada", "2"}, {"bob", "1"}, {"bob", "3"}};

  Names event_ids{"no UUID"};                      ///< also of events that were not committed
  std::map<std::string, std::uint64_t> positions;  ///< of the committed events, by id

 private:
  std::string any(const Names& names) { return names[below(names.size())]; }
  template <class Value>
  std::vector<Value> subset(const std::vector<Value>& values, std::size_t rarity) {
    std::vector<Value> chosen;
    for (const auto& value : values)
      if (one_in(rarity)) chosen.push_back(value);
    return chosen;
  }
  /// Unlike every other. It is half an hour away from every full hour before or after now, so the real clock of
  /// PostgreSQL and a clock that stands still agree on whether it has passed.
  TimePoint any_time() {
    const std::chrono::hours hours(static_cast<int>(below(60)) - 36);
    return now_ + hours + std::chrono::minutes(30) + std::chrono::microseconds(++serial_);
  }
  WaitingMessage pending(const std::string& id) {
    constexpr std::array states{Waiting::retry, Waiting::retry,  Waiting::retry,  Waiting::gap,
                                Waiting::gap,   Waiting::behind, Waiting::behind, Waiting::parked};
    return {.message_id = id,
            .state = states.at(below(states.size())),
            .reason = any({"the bank is away", "100% of the stock is held"}),
            .attempts = one_in(3) ? 1 + below(2) : 0,
            .due_at = any_time(),
            .reason_class = one_in(2) ? ReasonClass::technical : ReasonClass::business,
            .step = any(steps),
            .stuck = one_in(8),
            .first_failed_at = any_time(),
            .sequence = ++serial_,
            .message = {text(), {{"header", text()}}, binary()},
            .saga_id = any(sagas),
            .aggregate = one_in(4) ? "" : any(keys),
            .waits_for = one_in(2) ? WaitsFor::turn : static_cast<WaitsFor>(below(11)),
            .awaited = any({"", "bank"}),
            .needs_settlement = one_in(4)};
  }

  std::mt19937_64 random_;
  const TimePoint now_;
  std::uint64_t serial_ = 0;
  std::uint32_t deliveries_ = 0;
  std::string notes_;
};

}  // namespace quadrille
