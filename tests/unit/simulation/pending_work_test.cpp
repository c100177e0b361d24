// Notices, step limits, catching up and the holds on timers, in virtual time.
#include "arcade.steps.hpp"
#include "core/random.hpp"
#include "quadrille/testing/choreography.hpp"
#include "runtime/exports/exports.hpp"
#include "testing/world.hpp"

#include <gmock/gmock.h>

#include <random>

namespace arcade {
namespace {

using namespace std::chrono_literals;
using quadrille::TimePoint;
using quadrille::testing::Role;
using quadrille::testing::World;

struct Till : steps::Till {
  ChargeResult charge(const Ordered& order, Step& step) override {
    step.call("charge",
              [&](const std::string&) {
                charges.push_back(order.id());
                if (std::exchange(loses_next_answer, false)) throw quadrille::Unknown("charge");
              },
              {.keeps_keys = std::chrono::hours(6)});
    Pending pending;
    pending.set_charge_id("ch-" + order.id());
    if (pays_at_once) return quadrille::from<Charged>(pending);
    return pending;
  }
  Meaning read_charge(const Paid& paid, Reader& reader) override { return reader.succeeded(paid.charge_id()); }
  FinishChargeResult finish_charge(const Paid& paid, Step&) override { return quadrille::from<Charged>(paid); }
  Refunded refund(const Charged&, Step& step) override {
    step.call("refund", [&](const std::string& key) { refunds[step.key()].insert(key); },
              {.keeps_keys = std::chrono::hours(6)});
    return {};
  }
  void withdraw_charge(const Pending& pending, Step&) override {
    if (pending.id() == "busy" && ++withdrawals == 1) throw quadrille::RetryAfter(1s, "too many requests");
  }
  int withdrawals = 0;  ///< of the game "busy"
  bool loses_next_answer = false;
  bool pays_at_once = false;
  std::vector<std::string> charges;
  std::map<std::string, std::set<std::string>> refunds;  ///< the keys of each game
};

struct Machine : steps::Machine {
  StartResult start(const Charged&, Step&) override { return Started{}; }
};

struct Desk : steps::Desk {};

struct Roles {
  Roles() { till_role.notice_steps = {"FinishCharge"}; }
  Desk desk;
  Till till;
  Machine machine;
  Role desk_role{desk};
  Role till_role{till};
  Role machine_role{machine};
};

/// Knows only the events, and when the broker or the participant has acknowledged a message.
class Arcade : public World {
 public:
  Arcade(Roles& roles, std::size_t instances, bool catches_up = true) : World({.catches_up = catches_up}) {
    roles.till.refunds.clear();
    for (auto* role : {&roles.desk_role, &roles.till_role, &roles.machine_role}) {
      add(*role, instances);
      actors().back()->on_commit = [this, &store = actors().back()->store] { check_commit(store); };
    }
  }
  void order(const std::string& id) {
    OrderGame game;
    game.set_id(id);
    command(game);
  }
  void pay(const std::string& id, std::size_t instance = 0) {
    Paid paid;
    paid.set_charge_id("ch-" + id);
    const auto& till = actor("till");
    const quadrille::runtime::Notice notice{&till.role.part.step("FinishCharge"), paid.SerializeAsString(),
                                            paid.charge_id(), id, 24h};
    ASSERT_TRUE(instances()[till.instances[instance]]->loops->notices().accept(std::span(&notice, 1)));
    paid_at.try_emplace(id, clock().now());
  }
  void run_for(std::chrono::milliseconds time, std::chrono::milliseconds tick) {
    for (const auto end = clock().now() + time; clock().now() < end; clock().set(clock().now() + tick)) {
      for (const auto& instance : instances())
        for (const auto loop : all_loops)
          if (loop != Loop::leases || instance->due[0] <= clock().now()) step(*instance, loop);
      settle();
    }
  }

  std::map<std::string, std::map<std::string, TimePoint>> events;  ///< by type and game
  std::map<std::string, TimePoint> paid_at;
  std::set<std::string> overtaken;  ///< "event" and "notice"

 private:
  void check_commit(quadrille::memory::MemoryStore& store) {
    auto& position = positions_[&store];
    const auto recorded = store.begin()->events().read_all(position, 1000);
    for (const auto& [place, event] : recorded) {
      position = place;
      const auto& id = event.stream.key;
      const auto type = event.type.substr(event.type.find('.') + 1);
      EXPECT_TRUE(events[type].emplace(id, event.recorded_at).second) << type << " twice for " << id;
      const auto is_before = [&](const auto& times, TimePoint due) { return times.contains(id) && times.at(id) < due; };
      const bool expires = event.source == "desk" && type != "Ordered" && type != "Completed" && type != "Cancelled";
      if (expires && is_before(start_published_at_, events["Ordered"].at(id) + 20s)) overtaken.insert("event");
      if (type == "Declined" && !events["ChargedLate"].contains(id) &&
          is_before(paid_at, events["Pending"].at(id) + 6s))
        overtaken.insert("notice");
    }
    if (actors().size() == 3 && actor("machine").store.unpublished() == 0)
      for (const auto& [id, time] : events["Started"]) start_published_at_.try_emplace(id, clock().now());
  }

  std::map<const quadrille::Store*, quadrille::EventLog::Position> positions_;
  std::map<std::string, TimePoint> start_published_at_;
};

/// Returns what a timer has overtaken.
std::set<std::string> play(Roles& roles, std::uint64_t seed, bool catches_up) {
  SCOPED_TRACE("seed " + std::to_string(seed));
  const quadrille::SeededRandom ids(seed);
  std::mt19937_64 random(seed);
  const auto limit = [&](const char* step) {
    quadrille::runtime::StepLimits limits;
    if (random() % 2 == 0) limits[step].rate = 0.2;
    return limits;
  };
  roles.desk_role.step_limits = limit("Complete");
  roles.till_role.step_limits = limit(seed % 2 == 0 ? "FinishCharge" : "Charge");
  const std::size_t instances = 1 + random() % 2;
  constexpr std::size_t games = 6;
  Arcade arcade(roles, instances, catches_up);
  for (std::size_t moves = 0, ordered = 0; moves < 700; ++moves) {
    auto& instance = *arcade.instances()[random() % arcade.instances().size()];
    const auto choice = random() % 400;
    if (choice < 30 && ordered < games) {
      arcade.order(std::to_string(ordered++));
    } else if (choice < 50) {
      if (choice >= 34) arcade.pay(std::to_string(random() % games), random() % instances);
    } else if (choice == 50) {
      arcade.crash_before_next_commit();
    } else if (choice == 51) {
      arcade.broker().lose_acks(1);
    } else if (choice < 90) {
      arcade.clock().set(arcade.clock().now() + std::chrono::milliseconds(random() % 1000));
    } else {
      arcade.step(instance, World::all_loops.at(random() % World::all_loops.size()));
    }
  }
  arcade.run_for(120s, 3s);
  for (const auto& [id, time] : arcade.events["Ordered"]) {
    const auto has = [&, &game = id](const char* type) { return arcade.events[type].count(game); };
    EXPECT_EQ(has("Completed") + has("Cancelled"), 1U) << id;
    EXPECT_EQ(has("Pending") * arcade.paid_at.count(id), has("Completed") + roles.till.refunds[id].size()) << id;
  }
  return arcade.overtaken;
}

TEST(PendingWork, NoTimerOvertakesAnEarlierMessageAndNoNoticeIsLost) {
  Roles roles;
  const char* given = std::getenv("QUADRILLE_SEEDS");
  for (std::uint64_t seed = 1; seed <= (given == nullptr ? 40 : std::stoull(given)); ++seed)
    EXPECT_THAT(play(roles, seed, true), ::testing::IsEmpty()) << "seed " << seed;
}

TEST(PendingWork, TheCheckNoticesTimersThatDoNotWait) {
  Roles roles;
  std::set<std::string> overtaken;
  for (std::uint64_t seed = 1; seed <= 200 && overtaken.size() < 2; ++seed) overtaken.merge(play(roles, seed, false));
  EXPECT_THAT(overtaken, ::testing::ElementsAre("event", "notice"));
}

/// The desk gets a timely event only after its timeout.
std::vector<std::string> events_with_a_late_delivery(quadrille::testing::Choreography& system) {
  auto till = std::make_unique<Till>();
  till->pays_at_once = true;
  system.add<Desk>().add(std::move(till)).add<Machine>().delay<Started>(30s);
  OrderGame game;
  game.set_id("1");
  const auto saga = system.when(game);
  return system.advance(1min).said(saga);
}

TEST(PendingWork, TheTimersOfAChoreographyWaitOnlyIfItCatchesUp) {
  using quadrille::testing::Choreography;
  Choreography as_in_production;
  EXPECT_THAT(events_with_a_late_delivery(as_in_production),
              ::testing::ElementsAre("desk.Ordered", "till.Charged", "machine.Started", "desk.Completed"));
  Choreography without_catching_up(1, Choreography::CatchUp::off);
  EXPECT_THAT(events_with_a_late_delivery(without_catching_up), ::testing::Contains(::testing::EndsWith("Expired")));
}

TEST(PendingWork, TheUsualNoticeIsHandledBeforeItsAnswer) {
  Roles roles;
  Arcade arcade(roles, 1);
  arcade.order("1");
  arcade.settle();
  arcade.pay("1");
  EXPECT_EQ(arcade.events["Charged"].size(), 1U);
  EXPECT_TRUE(
      arcade.actor("till").store.begin()->pending().list(quadrille::runtime::notice_queue("till"), {}, 1).empty());
}

TEST(PendingWork, ANoticeWhoseTransactionFailsIsStored) {
  Roles roles;
  Arcade arcade(roles, 1);
  for (const auto* id : {"1", "2", "3", "4"}) arcade.order(id);
  arcade.settle();
  for (const auto* id : {"2", "3", "4"}) arcade.pay(id);  // from then on, the step needs only one transaction
  arcade.actor("till").store.fail_next_commit(quadrille::memory::MemoryStore::Fault::before_commit);
  arcade.pay("1");
  EXPECT_FALSE(arcade.events["Charged"].contains("1"));
  arcade.run_for(3s, 500ms);
  EXPECT_TRUE(arcade.events["Charged"].contains("1"));
}

TEST(PendingWork, ARememberedReferenceExpires) {
  const Roles roles;
  quadrille::runtime::NoticeWaits waits(roles.till_role.part, roles.till_role.notice_steps);
  waits.remember(std::vector<quadrille::SagaRecords::Correlation>{{"charge_id", "ch-1", "1"}}, TimePoint(1h));
  EXPECT_EQ(waits.recent_key("charge_id", "ch-1", TimePoint(1h + 1s)), "1");
  EXPECT_FALSE(waits.recent_key("charge_id", "ch-1", TimePoint(1h + 1min))) << "retention may have freed it";
}

TEST(PendingWork, ANoticeWaitsOnlyForACommitThatIsExpected) {
  const Roles roles;
  quadrille::runtime::NoticeWaits waits(roles.till_role.part, {"FinishCharge"});
  std::vector<quadrille::SagaRecords::Correlation> charge(1);
  charge[0].field = "charge_id";
  charge[0].value = "ch-1";
  charge[0].key = "1";
  waits.expect(charge, {});
  waits.await_commit("charge_id", "ch-2", {}, 1h);
  waits.await_commit("charge_id", "ch-1", quadrille::runtime::Instant(2h), 1h);
  EXPECT_FALSE(waits.recent_key("charge_id", "ch-1", {}));
  const std::jthread commit([&] { waits.remember(charge, {}); });
  waits.await_commit("charge_id", "ch-1", {}, 1h);
  EXPECT_EQ(waits.recent_key("charge_id", "ch-1", {}), "1");
}

TEST(PendingWork, OrdersThatTimeOutInTheBacklogAreNotChargedAndLaterOnesStart) {
  Roles roles;
  roles.till.pays_at_once = true;
  roles.till_role.step_limits["Charge"].rate = 0.45;
  Arcade arcade(roles, 1);
  for (int i = 10; i < 30; ++i) arcade.order("burst-" + std::to_string(i));
  for (int i = 10; i < 20; ++i) {
    arcade.run_for(3s, 250ms);
    arcade.order("later-" + std::to_string(i));
  }
  arcade.run_for(20s, 250ms);
  EXPECT_GT(arcade.events["Cancelled"].size(), 5U);
  EXPECT_THAT(roles.till.refunds, ::testing::IsEmpty());
  EXPECT_TRUE(std::ranges::is_partitioned(roles.till.charges, [](const auto& id) { return id.starts_with("burst"); }))
      << ::testing::PrintToString(roles.till.charges);
  for (int i = 10; i < 20; ++i) EXPECT_EQ(arcade.events["Completed"].count("later-" + std::to_string(i)), 1U) << i;
}

TEST(PendingWork, OrdersThatTimeOutInTheBacklogAreNotChargedIfRefundsHaveALimitToo) {
  Roles roles;
  roles.till.pays_at_once = true;
  for (const auto* step : {"Charge", "Refund"}) roles.till_role.step_limits[step].rate = 0.45;
  Arcade arcade(roles, 1);
  for (int i = 10; i < 40; ++i) arcade.order(std::to_string(i));
  arcade.run_for(75s, 250ms);
  EXPECT_EQ(arcade.events["Completed"].size() + arcade.events["Cancelled"].size(), 30U);
  EXPECT_EQ(roles.till.charges.size(), arcade.events["Completed"].size());
}

TEST(PendingWork, AWithdrawalDoesNotWaitForTheBacklogOfItsStep) {
  Roles roles;
  roles.till_role.step_limits["Charge"].rate = 0.45;
  Arcade arcade(roles, 1);
  arcade.order("busy");
  for (int i = 0; i < 20; ++i) {
    arcade.run_for(1s, 250ms);
    arcade.order(std::to_string(i));
  }
  EXPECT_EQ(roles.till.withdrawals, 2);
  arcade.pay("busy");
  arcade.run_for(5s, 250ms);
  EXPECT_EQ(roles.till.refunds["busy"].size(), 1U) << "the late payment waits behind the withdrawal";
}

TEST(PendingWork, AChargeWithAnUnknownResultGoesBeforeTheBacklog) {
  Roles roles;
  roles.till.pays_at_once = true;
  roles.till_role.step_limits["Charge"].rate = 0.45;
  Arcade arcade(roles, 1);
  for (int i = 10; i < 30; ++i) arcade.order(std::to_string(i));
  arcade.run_for(2s, 250ms);
  roles.till.loses_next_answer = true;
  arcade.run_for(30s, 250ms);
  EXPECT_THAT(roles.till.refunds, ::testing::IsEmpty()) << ::testing::PrintToString(roles.till.charges);
}

TEST(PendingWork, AnUnclaimedNoticeInABacklogHoldsNoTimer) {
  Roles roles;
  roles.till_role.step_limits["FinishCharge"].rate = 0.2;
  Arcade arcade(roles, 1);
  for (const auto* id : {"unpaid", "1", "2", "3", "4", "5"}) arcade.order(id);
  for (const auto* id : {"1", "2", "3", "4", "5", "of-another-shop"}) {
    arcade.run_for(250ms, 250ms);
    arcade.pay(id);
  }
  arcade.run_for(12s, 250ms);
  EXPECT_TRUE(arcade.events["Declined"].contains("unpaid"));
}

TEST(PendingWork, ANoticeThatIsStoredWhileItsWaitOpensHoldsItsTimer) {
  using Moment = quadrille::memory::MemoryStore::Moment;
  Roles roles;
  int transactions = 0;
  Arcade arcade(roles, 1);
  auto& till = arcade.actor("till");
  auto& instance = *arcade.instances()[till.instances.front()];
  arcade.run_for(1s, 250ms);
  arcade.order("1");
  // The charge commits between the look-up of the notice and its insertion.
  till.store.on_moment([&](Moment moment) {
    if (moment == Moment::before_begin && ++transactions == 2) arcade.settle();
  });
  arcade.pay("1");
  EXPECT_THAT(
      till.store.begin()->pending().list(quadrille::runtime::notice_queue("till"), {}, 1),
      ::testing::ElementsAre(::testing::Field(&quadrille::WaitingMessage::aggregate, ::testing::AnyOf("", "1"))));
  arcade.stop(instance, true);
  arcade.advance(8s);
  arcade.start(instance);
  for (const auto loop : {World::Loop::leases, World::Loop::sweeper}) arcade.step(instance, loop);
  arcade.run_for(3s, 250ms);
  EXPECT_TRUE(arcade.events["Completed"].contains("1"));
  EXPECT_THAT(roles.till.refunds, ::testing::IsEmpty());
}

}  // namespace
}  // namespace arcade
