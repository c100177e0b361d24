// What becomes of a delivery that cannot run at once.
#include "core/republished.hpp"
#include "core/scope.hpp"
#include "core/time_text.hpp"
#include "runtime/common/import_headers.hpp"
#include "runtime/inbox/beginning.hpp"
#include "runtime/inbox/late_duplicate.hpp"
#include "runtime/inbox/left_to_newer.hpp"
#include "runtime/pending/pending_job.hpp"
#include "support/scripted_broker.hpp"
#include "unit/runtime/engine_bench.hpp"

namespace quadrille::scripted {
namespace {

class Deliveries : public EngineBench {
 protected:
  /// Stores the deliveries as pending in one transaction, as the dispatcher does with those that wait.
  runtime::Tally defer(const std::vector<runtime::JobPtr>& jobs) {
    runtime::Tally tally;
    commit([&](Transaction& transaction) {
      runtime::RowRequest request;
      for (const auto& one : jobs) one->request(request);
      const std::vector streams(request.streams.begin(), request.streams.end());
      auto start = transaction.start_batch(
          {.consumer = "kiosk", .keys = request.claims, .heard = streams, .reacts = engine().handler().heard_types()});
      runtime::JobRows rows{.transaction = transaction,
                            .now = clock_.now(),
                            .tally = tally,
                            .versions = runtime::VersionFence(start.applied),
                            .claimed = start.claimed};
      rows.order = runtime::StreamOrder(transaction.pending(), "kiosk", rows.versions, start.waiting);
      for (const auto& one : jobs) static_cast<runtime::DeliveryJob&>(*one).defer(rows);
      transaction.pending().put_waiting("kiosk", rows.new_pending);
    });
    return tally;
  }
  /// An item of a fan-out in the stream `basket`.
  Event item(const std::string& sale, std::uint32_t version, const std::string& fan_out = "first") {
    auto event = opened(sale, version, "basket");
    Scope scope;
    scope.enter_item(fan_out, {version, 9});
    event.traceparent = scope.into("00-0123456789abcdef0123456789abcdef-0123456789abcdef-01");
    return event;
  }
  runtime::JobPtr polled(const std::string& id, runtime::PendingJob::Terms terms = {}) {
    return std::make_shared<runtime::PendingJob>(test_source(), engine(), retry_, pending(id), std::move(terms));
  }
  void change_pending(const std::string& id, const std::function<void(WaitingMessage&)>& change) {
    auto row = pending(id);
    change(row);
    commit([&](Transaction& other) { other.pending().remove_waiting("kiosk", Texts{id}); });
    store(row);
  }
  /// The id, state and kind of each pending message.
  Texts waiting() {
    Texts rows;
    for (const auto& row : memory_.begin()->pending().list("kiosk", {}, 100))
      rows.push_back(row.message_id +
                     std::array{"", " retry", " gap", " behind", " parked"}.at(std::size_t(row.state)) +
                     std::array{"", " item", " aside", " follower", " import"}.at(std::size_t(row.kind)));
    return rows;
  }
  std::uint64_t applied(const std::string& key) {
    const auto stream = part_->stream_of(key);
    return memory_.begin()->versions().applied("kiosk", std::span(&stream, 1))[stream];
  }
};

TEST_F(Deliveries, ThatWaitAreStoredInTheOrderOfTheirStreams) {
  run({delivery(opened("done"))});
  auto repeated = opened("done");
  repeated.id = "another id";
  const auto duplicate = delivery(opened("done"));
  const auto next = delivery(opened("a"));
  const auto tally = defer({duplicate, delivery(repeated), next, delivery(opened("a", 2)), delivery(opened("b", 2)),
                            delivery(opened("b", 3))});
  EXPECT_FALSE(duplicate->became_pending());
  EXPECT_TRUE(next->became_pending()) << "the dispatcher wakes the poller for it";
  EXPECT_EQ(tally.duplicates, 1U);
  EXPECT_EQ(tally.stale, 1U);
  EXPECT_EQ(waiting(), (Texts{"a@1 behind", "a@2 behind", "b@2 gap", "b@3 behind"}));
  EXPECT_EQ(pending("a@1").reason, "waits for a step limit or for other work on its key");
  EXPECT_EQ(pending("b@2").due_at, clock_.now() + retry_.gap_wait);
  EXPECT_EQ(applied("a"), 0U);
}

TEST_F(Deliveries, WithoutAUsableIdAreKnownByTheirSequence) {
  const auto id_of = [this](const std::optional<std::string>& id) {
    Message message;
    if (id) message.headers["Nats-Msg-Id"] = *id;
    return delivery(message)->about.id;
  };
  const std::string longest(500, 'x');
  EXPECT_EQ(id_of(longest), longest);
  for (const auto& id : std::vector<std::optional<std::string>>{std::nullopt, "", "\xff", longest + "x"})
    EXPECT_EQ(id_of(id), "sequence-7");
  defer({delivery(Message())});
  EXPECT_EQ(waiting(), Texts{"sequence-7 parked"});
}

TEST_F(Deliveries, TakeThePlaceOfTheirStoredCopyUnlessAnotherInstanceHasTriedThat) {
  const auto copied = [this](const std::string& sale) {
    auto message = delivery(opened(sale));
    defer({message->make_copy()});
    return message;
  };
  const auto untried = copied("a");
  EXPECT_EQ(pending("a@1").reason, "its step is still running");
  EXPECT_EQ(pending("a@1").due_at, clock_.now() + 10s);
  const auto tried = copied("b");
  change_pending("b@1", [](WaitingMessage& row) { row.attempts = 1; });
  const auto passed = copied("c");
  change_pending("c@1", [](WaitingMessage& row) { row.left_type = "kiosk.Opened"; });
  commit([&](Transaction& other) { other.versions().set_applied("kiosk", {{part_->stream_of("c"), 1}}); });
  run({untried, tried, passed});
  EXPECT_EQ(kiosk_.charged, Texts{"a"});
  EXPECT_EQ(waiting(), (Texts{"b@1 behind", "c@1 behind"}));
}

TEST_F(Deliveries, ItemsOfAFanOutLeaveTheirStreamAndRunInAnyOrder) {
  run({delivery(item("a", 1)), delivery(item("a", 1)), delivery(item("b", 2)), delivery(item("c", 3, "second")),
       delivery(item("d", 4, "second"))});
  EXPECT_EQ(waiting(), (Texts{"basket@1 behind item", "basket@2 behind item", "basket@3 retry", "basket@4 behind"}));
  EXPECT_EQ(applied("basket"), 2U);
  const auto second = pending("basket@2");
  EXPECT_EQ(second.aggregate, "b");
  EXPECT_EQ(second.item.number, 2U);
  EXPECT_EQ(second.reason, "is an item of a fan-out, and waits for its turn");

  run({polled("basket@2"), polled("basket@3")});
  EXPECT_EQ(waiting(), (Texts{"basket@1 behind item", "basket@3 behind", "basket@4 behind"}));
  run({polled("basket@1")});
  run({polled("basket@3"), polled("basket@4")});
  EXPECT_EQ(waiting(), (Texts{"basket@3 behind item", "basket@4 behind item"}));
  EXPECT_EQ(kiosk_.charged, (Texts{"b", "a"}));

  defer({delivery(item("e", 5, "second")), delivery(item("f", 6, "second"))});
  EXPECT_EQ(pending("basket@5").state, Waiting::retry);
  EXPECT_EQ(pending("basket@6").state, Waiting::behind);
}

TEST_F(Deliveries, AnItemThatHasBegunKeepsItsPlaceAndHoldsUpTheNext) {
  kiosk_.on_charge = [](Step&) -> bool { throw std::runtime_error("not now"); };
  const auto interrupted = delivery(item("a", 1));
  interrupted->attempt.note_interruption();
  run({interrupted, delivery(item("b", 2))});
  EXPECT_EQ(waiting(), (Texts{"basket@1 retry", "basket@2 behind"}));
  EXPECT_EQ(applied("basket"), 0U);
}

TEST_F(Deliveries, AnItemThatWaitsForACallOnItsAggregateStepsAsideUnlessThatHasEnded) {
  run({delivery(item("a", 1))});
  const runtime::PendingJob::Terms waits{
      .wait = runtime::Failure{.kind = runtime::Failure::Kind::waiting, .delay = 1s, .waits_for = WaitsFor::call}};
  run({polled("basket@1", waits)});
  EXPECT_EQ(waiting(), Texts{"basket@1 behind item"});

  store(open_call("Charge", "a"));
  const auto message = polled("basket@1", waits);
  EXPECT_EQ(message->keys(), std::vector<std::string_view>{"basket"});
  run({message});
  EXPECT_EQ(waiting(), Texts{"basket@1 retry aside"});
  EXPECT_EQ(applied("basket"), 1U);
  EXPECT_EQ(kiosk_.charged, Texts());
}

TEST_F(Deliveries, APendingMessageWhoseVersionWasAppliedMeanwhileIsDropped) {
  defer({delivery(opened("a")), delivery(opened("b", 2))});
  commit([&](Transaction& other) {
    other.versions().set_applied("kiosk", {{part_->stream_of("a"), 1}, {part_->stream_of("b"), 1}});
  });
  run({polled("a@1"), polled("b@2", {.is_gap_accepted = true})});
  EXPECT_EQ(waiting(), Texts{"b@2 gap"}) << "its gap has closed, so the next poll runs it as any other";
  EXPECT_EQ(metric("inbox_stale_total"), 1);
  EXPECT_EQ(kiosk_.charged, Texts());
}

TEST_F(Deliveries, OlderThanAWeekAreLookedUpBeforeTheyRun) {
  const auto handled = to_message(opened("a"));
  const auto unknown = to_message(opened("b"));
  auto unreadable = handled;
  unreadable.headers.erase("ce-version");
  run({delivery(handled)});
  const auto week_later = clock_.now() + std::chrono::days(7);
  EXPECT_FALSE(runtime::is_late_duplicate(store_, "kiosk", handled, week_later - 1ms));
  EXPECT_TRUE(runtime::is_late_duplicate(store_, "kiosk", handled, week_later));
  for (const auto& message : {unknown, unknown, unreadable, Message()})
    EXPECT_FALSE(runtime::is_late_duplicate(store_, "kiosk", message, week_later));
  memory_.on_moment([](auto) { throw Error(Disposition::retry, "the database is away"); });
  EXPECT_THROW(static_cast<void>(runtime::is_late_duplicate(store_, "kiosk", handled, week_later)), Error);
}

TEST_F(Deliveries, ThatNoNewerVersionComesForAreStuckAfterFiveMinutes) {
  settings_.batch = 2;
  runtime::UnclaimedWork work(engine());
  const auto leave = [this](const std::string& sale, const std::string& type) {
    const auto event = opened(sale);
    const auto row = runtime::left_to_newer(
        {.message_id = sale, .stream = event.stream, .version = 1, .message = to_message(event)}, type, clock_.now());
    store(row);
  };
  for (const auto* sale : {"new", "reported", "taken"}) leave(sale, "kiosk.Wrapped");
  for (const auto* sale : {"external", "on-new-path", "on-old-path"}) leave(sale, "kiosk.Mailed");
  change_pending("reported", [](WaitingMessage& row) { row.stuck = true; });
  change_pending("taken", [](WaitingMessage& row) { row.attempts = 1; });
  change_pending("external", [](WaitingMessage& row) { row.message = {"till.paid", {{runtime::import_header, "1"}}}; });
  auto newer = opened("on-new-path");
  newer.type = "kiosk.Wrapped";
  commit([&](Transaction& other) { other.events().append({newer}); });
  pass(1ms);
  leave("young", "kiosk.Wrapped");

  const auto reported_after = [&](std::chrono::milliseconds time) {
    pass(time);
    for (int round = 0; round < 4; ++round) work.report();
    Texts ids;
    for (const auto& row : memory_.begin()->pending().list("kiosk", {.stuck = true}, 9)) ids.push_back(row.message_id);
    return ids;
  };
  EXPECT_EQ(reported_after(5min - 2ms), Texts{"reported"});
  EXPECT_EQ(reported_after(1ms), (Texts{"external", "new", "on-new-path", "reported"}));
  EXPECT_EQ(logged("stuck: waits for a newer version of this participant, which has a step for kiosk."), 3);
  EXPECT_EQ(recorded(), (Texts{"Wrapped", "StepStuck", "StepStuck"}));
  EXPECT_EQ(reported_after(29s).size(), 4U);
  EXPECT_EQ(reported_after(1s).back(), "young");
}

TEST_F(Deliveries, OfAnExternalServiceAreRecognizedByTheAbilityOfANewerVersion) {
  const std::string by_body = "import till.events|type|paid";
  const std::string by_subject = "import till.voids||";
  engine().handler().know_newer({"Charge", by_body, by_subject});
  const auto ability_for = [this](const std::string& subject, const std::string& body) {
    return runtime::newer_import(engine(), {subject, {}, body}).value_or("none");
  };
  EXPECT_EQ(ability_for("till.events", R"({"type": "paid"})"), by_body);
  EXPECT_EQ(ability_for("till.events", R"({"type": "voided"})"), "none");
  EXPECT_EQ(ability_for("till.events", "no JSON"), by_body);
  EXPECT_EQ(ability_for("till.voids", "no JSON"), by_subject);
  EXPECT_EQ(ability_for("till.other", "{}"), "none");
}

TEST_F(Deliveries, BeginAStreamOnceTheBrokerHasNothingOlder) {
  using enum runtime::Beginning::Answer;
  support::ScriptedBroker broker;
  runtime::Beginning beginning(*part_, store_, broker, log_, 1);
  const auto message = to_message(opened("a", 2));
  const auto answer = [&](std::uint64_t sequence, ConsumerProgress progress) {
    progress.name = beginning.consumer_of(message);
    broker.report = [progress](auto) { return std::vector{progress}; };
    return beginning.ask({.sequence = sequence, .message = message});
  };
  EXPECT_EQ(beginning.ask({.message = message}), not_yet);
  EXPECT_EQ(answer(5, {.pending = 1, .unacknowledged = 1, .ack_floor = 5}), here);
  EXPECT_EQ(answer(5, {.unacknowledged = 1, .delivered = 5, .ack_floor = 4}), not_yet);
  EXPECT_EQ(answer(0, {.unacknowledged = 1, .ack_floor = 4}), not_yet);
  EXPECT_EQ(answer(5, {.pending = 1, .delivered = 5}), here);
  EXPECT_EQ(answer(5, {.pending = 1, .delivered = 4}), not_yet);
  EXPECT_EQ(answer(5, {.delivered = 4}), here);

  // A restarted server may report the beginning of the same consumer up to a second off.
  const auto answer_since = [&](const std::string& since) {
    broker.report = [since](auto) { return std::vector<ConsumerProgress>{{.name = "other", .since = since}}; };
    return beginning.ask({.message = message});
  };
  for (const auto* time : {"10Z", "10.999Z", "09.001Z"})
    EXPECT_EQ(answer_since(std::string("2030-01-31T12:00:") + time), here) << time;
  for (const auto* time : {"11Z", "09Z", "never"})
    EXPECT_EQ(answer_since(std::string("2030-01-31T12:00:") + time), not_told) << time;
}

}  // namespace
}  // namespace quadrille::scripted
