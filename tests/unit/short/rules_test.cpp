#include "contract/fingerprint.hpp"
#include "decimal.steps.hpp"
#include "deposit.steps.hpp"
#include "lease.steps.hpp"
#include "purchase.steps.hpp"
#include "quadrille/testing.hpp"
#include "quadrille/testing/explore.hpp"
#include "quadrille/testing/message.hpp"
#include "rematch.steps.hpp"
#include "runtime/calls/call_journal.hpp"
#include "runtime/work/unit_of_work.hpp"
#include "steps.hpp"
#include "testing/world.hpp"
#include "voucher.steps.hpp"

#include <gmock/gmock.h>

#include <random>

namespace lease {
namespace {

using namespace quadrille::testing;
using namespace std::chrono_literals;
using quadrille::from;
using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::Not;

struct Desk : steps::Desk {
  Asked ask(const AskForLease& command, Step&, const State&) override { return from<Asked>(command); }
  CountResult count(const Lacking& lacking, Step& step) override {
    if (step.round().last) return GaveUp{};
    return from<Again>(lacking);
  }
};

/// It is stored in snapshots, which skip the events that the rules need.
struct Debt {
  std::uint32_t cents = 0;
  void apply(const Debited& event) { cents += event.cents(); }
  void apply(const Lacking&) {}
  void apply(const Repaid& event) {
    EXPECT_LE(event.cents(), cents);
    cents -= event.cents();
  }
  [[nodiscard]] Repaid snapshot() const { return message<Repaid>("cents: " + std::to_string(cents)); }
  void restore(const Repaid& stored) { cents = stored.cents(); }
};

struct Bank : steps::BankWith<Debt> {
  DebitResult debit(const Due& due, Step& step) override {
    if (step.take(step.key(), from<Debited>(due).cents())) return from<Debited>(due);
    return from<Lacking>(due);
  }
  Repaid repay(const Debited& debited, Step& step) override {
    step.give(step.key(), debited.cents());
    return from<Repaid>(debited);
  }
};

struct Depot : steps::Depot {
  HandOverResult hand_over(const Debited& debited, Step& step) override {
    if (step.take("lock", 1) && step.take("bicycle", 1)) return HandedOver{};
    return from<Refused>(debited);
  }
};

void open_shop(Choreography& system, int bicycles) {
  system.add<Desk>().add<Bank>().add<Depot>();
  system.resource("bank", "ada", 9000).resource("depot", "lock", 5).resource("depot", "bicycle", bicycles);
}
std::string ask(Choreography& system, int id) {
  return system.when(
      message<AskForLease>("account: 'ada' id: '" + std::to_string(id) + "' cents: " + std::to_string(id)));
}

TEST(Rules, HoldAcrossRoundsOnASharedAggregate) {
  const auto story = [](Choreography& system) {
    open_shop(system, 1);
    ask(system, 30);
  };
  EXPECT_GT(explore_saga(story, {.depth = 2}).runs, 50U);
}

TEST(Rules, ASecondSagaOnOneKeyIsJudgedByItself) {
  Choreography system;
  open_shop(system, 0);
  system.expect_state(ask(system, 30), SagaState::cancelled);
  system.resource("depot", "bicycle", 1);
  system.expect_state(ask(system, 30), SagaState::completed);
  system.expect_state(ask(system, 30), SagaState::cancelled);
  EXPECT_EQ(system.free("bank", "ada"), 8970);
  EXPECT_EQ(system.free("depot", "lock"), 4);
}

TEST(Rules, ACompensationFindsItsEventBehindASnapshot) {
  Choreography system;
  open_shop(system, 0);
  system.away("depot");
  for (int id = 1; id <= 110; ++id) ask(system, id);
  system.away("bank").back("bank").back("depot").advance(1min);
  EXPECT_EQ(system.count<Dropped>(), 110);
  EXPECT_EQ(system.free("bank", "ada"), 9000);
}

/// The compiler rejects `voucher::steps::Safe`, as it sees the whole design. It would not if each service had its own
/// file.
struct Safe : quadrille::detail::StepsBase {
  using State = quadrille::EventHistory<voucher::Drawn, voucher::Restored>;
  using Folded = quadrille::AggregateOf<State, voucher::Drawn, voucher::Restored>;

  static voucher::Drawn draw(const voucher::Wanted& wanted, Step& step, const auto&...) {
    EXPECT_TRUE(step.take(wanted.series(), 1));
    return from<voucher::Drawn>(wanted);
  }
  static voucher::Restored restore(const voucher::Vetoed&, Step& step, const auto&...) { return NoCode(step); }
  static voucher::Restored restore(const voucher::Drawn& drawn, Step& step, const auto&...) {
    step.give(drawn.series(), 1);
    return {};
  }

  const quadrille::detail::StepTable& step_table() const override {
    using Rows = quadrille::detail::Rows<Safe>;
    static const quadrille::detail::StepTable table{
        Rows::with_code<voucher::Drawn, voucher::Wanted>([](auto&, auto&... in) { return draw(in...); }),
        Rows::with_code<voucher::Restored, voucher::Vetoed, voucher::Drawn>(
            [](auto&, auto&... in) { return restore(in...); })};
    return table;
  }
  const google::protobuf::ServiceDescriptor& contract() const override { return ServiceOf<voucher::Drawn>("Safe"); }
  std::string_view fingerprint() const override { return print; }
  std::unique_ptr<quadrille::Aggregate> new_aggregate() const override { return NewAggregate<Folded>(); }

  std::string print = quadrille::contract::fingerprint(ServiceOf<voucher::Drawn>("Safe"));
};

TEST(Rules, ACompensationOnAnotherAggregateWaitsForItsStep) {
  struct Auditor : voucher::steps::Auditor {
    voucher::Vetoed veto(const voucher::Wanted&, Step&) override { return {}; }
  };
  struct Counter : voucher::steps::Counter {
    voucher::Wanted want(const voucher::WantVoucher& command, Step&) override { return from<voucher::Wanted>(command); }
  };
  Choreography system;
  system.add<Counter>().add<Auditor>().add(std::unique_ptr<quadrille::Participant>(std::make_unique<Safe>()));
  system.resource("safe", "spring", 5).fail("safe", "Draw", 2);
  const auto saga = system.when(message<voucher::WantVoucher>("id: '1' series: 'spring'"));
  system.advance(1h).expect_state(saga, SagaState::cancelled);
  EXPECT_EQ(system.free("safe", "spring"), 5);
}

TEST(ShortForm, CompletionKeepsOnlyTheWrittenJsonNames) {
  EXPECT_TRUE(Leased::descriptor()->field(0)->has_json_name());
  EXPECT_FALSE(purchase::OrderPlaced::descriptor()->field(0)->has_json_name());
}

/// Runs `code` in a step that refuses. Returns what is free of two resources that began with 10.
std::pair<std::int64_t, std::int64_t> after_refusal(std::function<void(quadrille::Step&)> code) {
  struct Refusing : steps::Depot {
    HandOverResult hand_over(const Debited&, Step& step) override {
      body(step);
      return Refused{};
    }
    std::function<void(Step&)> body;
  };
  Scenario<Refusing> scenario;
  scenario.service().body = std::move(code);
  scenario.resource("a", 10).resource("b", 10).when(message<Debited>("id: '1' account: 'ada'"));
  return {scenario.free("a"), scenario.free("b")};
}

TEST(Rules, ARefusalUndoesAnExchange) {
  using Free = std::pair<std::int64_t, std::int64_t>;
  EXPECT_EQ(after_refusal([](auto& step) {
              if (step.take("a", 3)) step.give("b", 3);
            }),
            Free(10, 10));
  EXPECT_EQ(after_refusal([](auto& step) {
              if (step.take("a", 3)) step.give("a", 3);
            }),
            Free(10, 10));
  EXPECT_EQ(after_refusal([](auto& step) {
              step.give("a", 1);
              return step.take("b", 11);
            }),
            Free(10, 10));
  EXPECT_THROW(after_refusal([](auto& step) { return step.take("a", -1); }), quadrille::Error);
  EXPECT_THROW(after_refusal([](auto& step) { step.give("a", std::uint64_t{1} << 63U); }), quadrille::Error);
  EXPECT_THROW(after_refusal([](auto& step) { step.give("a", INT64_MAX); }), quadrille::Error);
}

/// A ledger of its own says what each random program must leave behind, or that it has not said so.
TEST(Rules, ARefusalLeavesOnlyWhatItsStepHasAskedToKeep) {
  enum Ending : std::uint8_t { silent, undoes, keeps };
  std::mt19937 random(1);  // NOLINT(cert-msc32-c,cert-msc51-cpp): the test repeats
  int parked = 0;
  for (int run = 0; run < 300; ++run) {
    const auto ending = static_cast<Ending>(run % 3);
    const bool gives = random() % 2 == 0;
    std::vector<std::pair<std::string, int>> adds(random() % 3);
    std::map<std::string, std::int64_t> kept{{"a", 10}, {"b", 10}};
    for (auto& [name, delta] : adds) {
      name = random() % 2 == 0 ? "a" : "b";
      delta = static_cast<int>(random() % 5) - 2;
      kept[name] += delta;
    }
    const bool takes = random() % 2 == 0;
    if (gives && !takes) kept["b"] += 1;  // a gift, whereas an exchange is undone with its take
    const auto program = [&](quadrille::Step& step) {
      for (const auto& [name, delta] : adds) ASSERT_TRUE(step.add(name, delta));
      if (gives) step.give("b", 1);
      ASSERT_TRUE(!takes || step.take("a", 3));
      if (ending == undoes) step.undo_changes();
      if (ending == keeps) step.keep_changes();
    };
    const std::pair<std::int64_t, std::int64_t> untouched(10, 10);
    const std::pair changed(kept["a"], kept["b"]);
    if (ending == silent && changed != untouched) {
      EXPECT_THAT([&] { after_refusal(program); },
                  ::testing::ThrowsMessage<quadrille::Error>(::testing::HasSubstr("step.undo_changes()")))
          << run;
      ++parked;
    } else {
      EXPECT_EQ(after_refusal(program), ending == keeps ? changed : untouched) << run;
    }
  }
  EXPECT_GT(parked, 30);
}

TEST(Rules, ADeclinedCallIsNotRefunded) {
  struct Card : purchase::steps::Payment {
    ChargeResult charge(const purchase::OrderPlaced&, Step& step) override {
      step.call("charge", [](const std::string&) {}, {.keeps_keys = std::chrono::hours(6)});
      return purchase::PaymentDeclined{};
    }
    purchase::PaymentRefunded refund(const purchase::PaymentCharged&, Step& step) override {
      step.give("points", 5);
      ADD_FAILURE() << "refunded";
      return {};
    }
  };
  Choreography system;
  system.add<purchase::Order>().add<Card>().add<purchase::Shipping>().delay<purchase::PaymentDeclined>(16min);
  const auto saga = system.when(message<purchase::PlaceOrder>("order_id: '1'"));
  system.advance(1h).expect_state(saga, SagaState::cancelled);
  EXPECT_EQ(system.count<purchase::PaymentRefunded>(), 1);
  EXPECT_EQ(system.free("payment", "points"), 0);
}

TEST(Rules, ACompensationThatCannotTellWhichOfItsStepsRanIsParked) {
  struct Payment : deposit::steps::Payment {
    deposit::Deposited deposit(const deposit::Placed&, Step&) override { return {}; }
    deposit::Charged charge(const deposit::Checked&, Step&) override { return {}; }
    deposit::Refunded refund(const deposit::Refused&, Step&) override { return {}; }
  };
  struct Shipping : deposit::steps::Shipping {
    ShipResult ship(const deposit::Charged&, Step&) override { return deposit::Refused{}; }
  };
  for (const bool is_checked : {true, false}) {
    Choreography system;
    system.add<deposit::steps::Order>().add<Payment>().add<Shipping>().add<deposit::steps::Risk>();
    if (!is_checked) system.away("risk");
    const auto saga = system.when(message<deposit::Buy>("id: '1'"));
    system.advance(1h).expect_state(saga, is_checked ? SagaState::cancelled : SagaState::stuck);
  }
}

TEST(Rules, ASharedAggregateGetsNoAmountFromACompensationWithNothingToUndo) {
  struct Payment : decimal::steps::Payment {
    decimal::Charged charge(const decimal::Checked&, Step&) override { return {}; }
    decimal::Refunded refund(const decimal::Charged&, Step&) override { return {}; }
  };
  quadrille::testing::Scenario<Payment>()
      .when(message<decimal::Refused>("id: '1' account: 'ada' amount: '3.50'"))
      .then(message<decimal::Refunded>("id: '1' account: 'ada'"));
}

TEST(Rules, AnEventCanLeaveItsQuestionOpen) {
  struct Player : rematch::steps::Player {
    rematch::Entered enter(const rematch::EnterMatch&, Step& step) override {
      step.call("fee", [](const std::string&) {}, {.keeps_keys = std::chrono::hours(6)});
      return {};
    }
    RepayResult repay(const rematch::Entered&, Step& step) override {
      if (!step.round().last) return rematch::Postponed{};
      step.give("fee", 1);
      return rematch::Repaid{};
    }
  };
  struct Umpire : rematch::steps::Umpire {
    ScoreResult score(const rematch::Served&, Step& step) override {
      if (step.take("luck", 1)) return rematch::Won{};
      return rematch::Missed{};
    }
    StopResult stop(const rematch::Pleaded&, Step&) override { return rematch::Denied{}; }
  };
  for (const int luck : {0, 1}) {
    Choreography system;
    const auto saga = system.add<Player>().add<Umpire>().when(message<rematch::EnterMatch>("id: '1'"));
    system.when(message<rematch::ServeBall>("id: '1'"));
    system.when(message<rematch::AskToStop>("id: '1'"));
    system.resource("umpire", "luck", luck).when(message<rematch::ServeBall>("id: '1'"));
    system.advance(1h).expect_state(saga, luck > 0 ? SagaState::completed : SagaState::cancelled);
    EXPECT_EQ(system.free("player", "fee"), 1 - luck);
  }
}

/// The README's saga, in which shipping gets the timeout before the charge.
struct LateCharge {
  explicit LateCharge(quadrille::Participant& shipping) : roles{Role(order), Role(payment), Role(shipping)} {
    for (auto& role : roles) {
      world.add(role);
      const auto transaction = world.actor(role.part.name()).store.begin();
      EXPECT_TRUE(transaction->quantities().add("balance/ada", 500) && transaction->quantities().add("stock/book", 5));
      transaction->commit();
    }
    const auto end = world.clock().now() + 16min;
    world.broker().decide_fates([&, end](const std::string& consumer, const auto&) {
      const bool waits = consumer.starts_with("shipping-payment") && world.clock().now() < end;
      return quadrille::memory::MemoryBroker::Fate{.lost = waits ? std::optional(30s) : std::nullopt};
    });
    world.command(message<purchase::PlaceOrder>("order_id: '1' account: 'ada' cents: 300 item: 'book'"));
    world.advance(20min);
  }
  std::int64_t books() { return world.actor("shipping").store.resources().at("stock/book").total; }
  std::vector<std::string> types() {
    std::vector<std::string> names;
    for (const auto& event : world.recorded()) names.push_back(event.type);
    return names;
  }
  quadrille::history::Standing standing(std::vector<quadrille::Event> events) {
    const auto model = world.model();
    const quadrille::history::Declared declared(model);
    return quadrille::history::standings(&declared, std::move(events), {}).front();
  }

  purchase::Order order;
  purchase::Payment payment;
  std::array<Role, 3> roles;
  World world;
};

TEST(Rules, AStepThatWouldContradictTheSagaHasNoEffectAndMakesNoCall) {
  struct Unguarded : purchase::steps::Shipping {
    ShipResult ship(const purchase::PaymentCharged&, Step& step) override {
      step.call("book a van", [](const std::string&) { ADD_FAILURE() << "booked"; },
                {.keeps_keys = std::chrono::hours(6)});
      EXPECT_TRUE(step.add("stock/book", -1));
      return purchase::ParcelShipped{};
    }
  } shipping;
  LateCharge run(shipping);
  EXPECT_THAT(run.types(), Not(Contains("purchase.ParcelShipped")));
  EXPECT_EQ(run.books(), 5);
  EXPECT_EQ(
      quadrille::runtime::unknown_calls(*run.world.actor("shipping").store.begin(), run.world.clock().now(), 9).size(),
      0U);
}

TEST(Rules, ASagaThatAnEarlierReleaseShippedAndRefundedIsStuck) {
  purchase::Shipping shipping;
  LateCharge run(shipping);
  auto events = run.world.recorded();
  EXPECT_TRUE(run.standing(events).violations.empty());
  auto shipped = *std::ranges::find(events, "purchase.ShipmentRefused", &quadrille::Event::type);
  shipped.id = "late";
  shipped.type = "purchase.ParcelShipped";
  shipped.causation_id = std::ranges::find(events, "purchase.PaymentCharged", &quadrille::Event::type)->id;
  ++shipped.version;
  events.push_back(shipped);
  EXPECT_THAT(run.standing(events).violations.back().what, HasSubstr("although ShipmentRefused had decided first"));
  for (auto& event : events) event.traceparent.clear();
  const auto standing = run.standing(events);
  EXPECT_EQ(standing.state, quadrille::history::State::stuck);
  EXPECT_THAT(standing.stuck.at(0).error, HasSubstr("pivot had passed"));
}

}  // namespace
}  // namespace lease
