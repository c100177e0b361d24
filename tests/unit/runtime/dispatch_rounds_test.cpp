// What the dispatcher asks of the broker and answers to it, round by round.
#include "runtime/dispatch/dispatcher.hpp"
#include "unit/runtime/engine_bench.hpp"

namespace quadrille::scripted {
namespace {

/// Delivers and reports what a test says, and notes what its receiver is told.
struct Dictated final : Broker {
  struct Noting final : Receiver {
    explicit Noting(Dictated& its_broker) : broker(its_broker) {}
    void listen(Texts consumers) override {
      broker.told += " listen:";
      for (const auto& consumer : consumers) broker.told += consumer.back();
    }
    std::vector<Delivery> receive(std::size_t, std::chrono::milliseconds) override {
      return std::exchange(broker.deliveries, {});
    }
    void ack(std::span<const Delivery> these) override { note(" ack:", these); }
    void keep(std::span<const Delivery> these) override { note(" keep:", these); }
    void give_back(std::span<const Delivery> these) override { note(" back:", these); }
    void note(const std::string& answer, std::span<const Delivery> these) {
      std::multiset<std::string> tokens;
      for (const auto& delivery : these) tokens.insert(delivery.token);
      broker.told += answer;
      for (const auto& token : tokens) broker.told += token;
    }
    Dictated& broker;
  };

  void ensure(const Topology&) override {}
  std::vector<Published> publish(std::span<const Message>) override { return {}; }
  std::unique_ptr<Receiver> receiver() override { return std::make_unique<Noting>(*this); }
  std::unique_ptr<Serving> serve(const std::string&, const std::string&, Answerer) override { return nullptr; }
  Texts ask(const std::string&, const std::string&, std::size_t, std::chrono::milliseconds) override { return {}; }
  std::vector<ConsumerProgress> progress(std::span<const std::string> consumers) override {
    asked = consumers.size();
    return {report};
  }
  std::uint64_t last_sequence(const std::string&) override {
    if (last == 0) throw Error(Disposition::retry, "no answer");
    return last;
  }
  [[nodiscard]] std::size_t max_message_bytes() const override { return 1 << 20; }
  [[nodiscard]] bool connected() const override { return is_connected; }

  std::vector<Delivery> deliveries;
  ConsumerProgress report{.name = "kiosk-kiosk-0"};
  std::uint64_t last = 0;
  bool is_connected = true;
  std::size_t asked = 0;
  std::string told;
};

class Dispatching : public EngineBench {
 protected:
  ~Dispatching() override { engine_.reset(); }

  /// This instance has the first two partitions, as far as the layout has them.
  void start(Layout layout = initial_layout) {
    lanes_.step();
    engine_ = std::make_unique<runtime::Engine>(
        runtime::Engine::Context{*part_, store_, lanes_, clock_, log_, instruments_, *this, [](const auto&) {}},
        settings_);
    dispatcher_ = std::make_unique<runtime::Dispatcher>(*engine_, broker_, retry_, 0ms, layout,
                                                        runtime::WaitingRoom::JobMakers());
    EXPECT_EQ(round(), layout.partitions == 1 ? " listen:0" : " listen:01");
  }
  /// Its token is the sale.
  Delivery& deliver(const std::string& sale, std::uint64_t version = 1, const std::string& stream = "") {
    return broker_.deliveries.emplace_back(
        Delivery{to_message(opened(sale, version, stream)), "kiosk-kiosk-0", ++sequence_, 1, sale});
  }
  /// What the receiver is told in one round after this time.
  std::string round(std::chrono::milliseconds time = 0ms) {
    clock_.passed += time.count();
    pause_ = dispatcher_->step();
    return std::exchange(broker_.told, {});
  }
  void hand_over(const std::string& lane, const std::string& from, const std::string& to) {
    commit([&](Transaction& other) {
      other.leases().give_back(Texts{lane}, from);
      EXPECT_EQ(other.leases().acquire(Texts{lane}, to, 1h).size(), 1U);
    });
    lanes_.step();
  }
  /// Whether a timer that is due at this time may run, after the broker has reported so.
  bool reaches(TimePoint due, ConsumerProgress report) {
    report.name = broker_.report.name;
    broker_.report = std::move(report);
    dispatcher_->catch_up(due);
    return mark().received_until.load() >= due;
  }
  TimePoint soon() {
    clock_.passed += 1;
    return clock_.now();
  }
  runtime::BacklogMark& mark() { return engine().environment().backlog; }
  void fail_transactions(int count) {
    memory_.on_moment([count](auto) mutable {
      if (count-- > 0) throw Error(Disposition::retry, "the database is away");
    });
  }

  Dictated broker_;
  runtime::LeaseKeeper lanes_{store_, log_, "me", {"lane-0", "lane-1"}, 1000h, nullptr, {}, runtime::Drive::steps,
                              clock_};
  std::unique_ptr<runtime::Dispatcher> dispatcher_;
  std::optional<std::chrono::milliseconds> pause_;
  std::uint64_t sequence_ = 0;
};

TEST_F(Dispatching, ListensToThePartitionsOfItsLeasesAndShowsTheirBacklog) {
  start({});
  const auto backlog = [this] { return metric("consumer_pending_messages"); };
  for (const std::uint32_t lane : {0U, 1U}) {
    auto& delivery = deliver(std::to_string(lane));
    delivery.consumer = consumer_name("kiosk", "kiosk", lane);
    delivery.message.subject = "evt." + std::to_string(lane) + ".kiosk.sale.Opened";
    delivery.pending = 3 + lane;
    EXPECT_EQ(round(), " ack:" + std::to_string(lane));
  }
  EXPECT_EQ(backlog(), 7);
  hand_over("lane-0", "me", "other");
  EXPECT_EQ(round(), " listen:1");
  EXPECT_EQ(backlog(), 4);
  EXPECT_EQ(round(), "");
  hand_over("lane-1", "me", "other");
  hand_over("lane-1", "other", "me");
  EXPECT_EQ(round(), " listen:1") << "the lease has a new epoch";
  dispatcher_->follow({32, 2});
  EXPECT_EQ(round(), " listen: listen:1") << "the consumer is on another stream";
  static_cast<void>(reaches(soon(), {}));
  EXPECT_EQ(broker_.asked, 32U) << "a timer waits for the partitions of others too";
  hand_over("lane-1", "me", "other");
  EXPECT_EQ(round(1s), " listen:");
  EXPECT_EQ(backlog(), 0);
  EXPECT_LT(mark().returned_at.load(), clock_.now());
  hand_over("lane-0", "other", "me");
  EXPECT_EQ(round(1s), " listen:0");
  EXPECT_EQ(mark().returned_at.load(), clock_.now()) << "a standby has read nothing";
  dispatcher_->stop();
  EXPECT_EQ(broker_.told, " listen:");
}

TEST_F(Dispatching, SortsEachStreamWithinABatchAndSkipsStrays) {
  start();
  deliver("b", 2, "s");
  deliver("x").consumer = "kiosk-kiosk-17";
  deliver("a", 1, "s");
  EXPECT_THAT(round(), ::testing::MatchesRegex(" ack:x ack:a( ack:)?b"));
  EXPECT_EQ(kiosk_.charged, (Texts{"a", "b"}));
  EXPECT_EQ(metric("batch_messages_sum"), 2);
  EXPECT_EQ(logged("consumer kiosk-kiosk-17 received a message on subject " + opened("x").subject + ", which"), 1);
}

TEST_F(Dispatching, LearnsOfANewerVersionInTimeOrFromItsFirstEvent) {
  start();
  const auto note = [this](const std::string& type) {
    clock_.passed += 1;
    commit([&](Transaction& other) { other.deployments().note_version("kiosk", type, Texts{type}); });
  };
  const auto knows = [this](const std::string& type) {
    const auto newer = engine().handler().newer();
    return newer && newer->contains(type);
  };
  EXPECT_TRUE(engine().handler().knows_older());
  note("second");
  round(498ms);
  EXPECT_FALSE(knows("second"));
  round(1ms);
  EXPECT_TRUE(knows("second"));
  note("third");
  deliver("a").message.headers["ce-contract"] = "third";
  fail_transactions(1);
  EXPECT_EQ(round(), " back:a");
  EXPECT_EQ(logged("dispatcher: the database is away"), 1);
  deliver("a").message.headers["ce-contract"] = "third";
  EXPECT_EQ(round(), " ack:a");
  EXPECT_TRUE(knows("third"));
  note("fourth");
  deliver("b").message.headers["ce-contract"] = "third";
  EXPECT_EQ(round(), " ack:b");
  EXPECT_FALSE(knows("fourth")) << "a known contract costs no query";
}

TEST_F(Dispatching, PausesLongerAfterEachFailureInARow) {
  start();
  for (const int longest : {100, 200, 400, 800, 1'600, 3'200, 6'400, 10'000, 10'000, 0, 100}) {
    fail_transactions(longest == 0 ? 0 : 1);
    round(1s);
    EXPECT_THAT(pause_.value_or(-1ms).count(), ::testing::AllOf(::testing::Ge(longest / 2), ::testing::Le(longest)));
  }
}

TEST_F(Dispatching, KeepsWhatItHoldsFourTimesWithinTheAckDeadline) {
  settings_.step_limits["Charge"].rate = 0.001;
  settings_.catches_up = false;
  start();
  for (const auto* sale : {"a", "b", "c"}) deliver(sale);
  EXPECT_EQ(round(), " ack:a");
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(round(2'499ms), "");
    EXPECT_EQ(round(1ms), " keep:bc");
  }
  EXPECT_TRUE(reaches(soon(), {.pending = 9}));
}

TEST_F(Dispatching, StoresWhatWaitsForALimitAfterASecondOrSoonerForATimer) {
  settings_.step_limits["Charge"].rate = 0.001;
  start();
  for (const auto* sale : {"a", "b"}) deliver(sale);
  EXPECT_EQ(round(), " ack:a");
  EXPECT_EQ(round(999ms), "");
  EXPECT_EQ(round(199ms), "") << "it looks five times a second";
  EXPECT_EQ(round(1ms), " ack:b");
  EXPECT_EQ(pending("b@1").reason, "waits for a step limit or for other work on its key");

  const auto due = soon();
  for (const auto* sale : {"c", "d"}) deliver(sale);
  EXPECT_EQ(round(), "");
  EXPECT_FALSE(reaches(due, {.unacknowledged = 2, .delivered = 4, .ack_floor = 2}));
  EXPECT_EQ(round(200ms), " ack:cd");
  EXPECT_TRUE(reaches(due, {.delivered = 4, .ack_floor = 4}));

  deliver("e");
  EXPECT_EQ(round(), "");
  EXPECT_EQ(round(950ms), "") << "no timer waits any longer";
  fail_transactions(1);
  EXPECT_EQ(round(200ms), " back:e");
  EXPECT_EQ(mark().returned_at.load(), clock_.now());
  EXPECT_EQ(pending("e@1").message_id, "");
  EXPECT_EQ(kiosk_.charged, Texts{"a"});
}

TEST_F(Dispatching, AcknowledgesACopyOfADelayedDeliveryOnceWhileATimerWaits) {
  start();
  const std::vector<KeyLocks::Attempt> running{{"a", "another job", "other", 1, clock_.now() + 1h}};
  commit([&](Transaction& other) {
    EXPECT_EQ(other.leases().acquire(Texts{"instance/other"}, "other", 1h).size(), 1U);
    other.key_locks().begin(running);
  });
  deliver("a");
  EXPECT_EQ(round(), "");
  EXPECT_FALSE(reaches(soon(), {.unacknowledged = 1, .delivered = 1}));
  EXPECT_EQ(round(200ms), " ack:a");
  EXPECT_EQ(pending("a@1").due_at, clock_.now() + 10s);
  for (int i = 0; i < 2; ++i) EXPECT_EQ(round(2s), "");
  commit([&](Transaction& other) { other.key_locks().end(running); });
  round(4s);
  EXPECT_EQ(kiosk_.charged, Texts{"a"});
  EXPECT_EQ(pending("a@1").message_id, "");
}

TEST_F(Dispatching, ATimerWaitsForTheMessagesBeforeItAndNotForLaterOnes) {
  settings_.step_limits["Charge"].rate = 0.001;
  start();
  for (const std::uint64_t last : {8U, 0U}) {  // without an answer, the pending messages give the least end
    const auto due = soon();
    broker_.last = last;
    EXPECT_FALSE(reaches(due, {.pending = last == 0 ? 3U : 1U, .delivered = 5, .ack_floor = 5}));
    broker_.last = 99;
    EXPECT_FALSE(reaches(due, {.pending = 9, .delivered = 7, .ack_floor = 7}));
    EXPECT_FALSE(reaches(due, {.pending = 9, .unacknowledged = 1, .delivered = 8, .ack_floor = 7}));
    EXPECT_TRUE(reaches(due, {.pending = 9, .unacknowledged = 1, .delivered = 9, .ack_floor = 8}));
  }
  // The floor of an older server stays behind a redelivery. This instance holds the messages 2 to 4.
  for (const auto* sale : {"a", "b", "c", "d"}) deliver(sale);
  EXPECT_EQ(round(), " ack:a");
  const auto due = soon();
  EXPECT_FALSE(reaches(due, {.unacknowledged = 1, .delivered = 2}));
  EXPECT_FALSE(reaches(due, {.unacknowledged = 2, .delivered = 3}));
  EXPECT_TRUE(reaches(due, {.unacknowledged = 1, .delivered = 3}));
}

TEST_F(Dispatching, AnAbsenceBeginsTheCatchingUpAgain) {
  start();
  const auto due = soon();
  EXPECT_FALSE(reaches(due, {.unacknowledged = 1, .delivered = 1}));
  broker_.is_connected = false;
  EXPECT_FALSE(reaches(soon(), {.delivered = 1, .ack_floor = 1}));
  broker_.is_connected = true;
  EXPECT_FALSE(reaches(due, {.unacknowledged = 1, .delivered = 2, .ack_floor = 1}));
  EXPECT_EQ(mark().returned_at.load(), clock_.now());
  EXPECT_TRUE(reaches(due, {.delivered = 2, .ack_floor = 2}));
  round(4s);
  round(5s);
  EXPECT_EQ(mark().returned_at.load(), TimePoint::min());
  round(5'001ms);
  EXPECT_EQ(mark().returned_at.load(), clock_.now()) << "the process was paused";
}

}  // namespace
}  // namespace quadrille::scripted
