// A message on a stream of many sagas waits for an outside call of its own saga.
#include "concert.steps.hpp"
#include "quadrille/testing/message.hpp"
#include "quadrille/testing/provider.hpp"

#include <gmock/gmock.h>

#include <random>

namespace concert {
namespace {

using namespace quadrille::testing;
using namespace std::chrono_literals;
using quadrille::Step;
using ::testing::ElementsAre;

struct FullHall : steps::Hall {
  FindResult find(const Asked& asked, Step&) override { return quadrille::from<Full>(asked); }
};

enum class Trouble { unknown, parked };

struct TroubledTill : steps::Till {
  PayResult pay(const Asked& asked, Step& step) override {
    const auto has = [&](Trouble trouble) { return troubles.contains(asked.id()) && troubles[asked.id()] == trouble; };
    step.call("pay",
              [&](const std::string&) {
                if (has(Trouble::unknown)) throw quadrille::Unknown("no answer");
              },
              {.keeps_keys = std::chrono::hours(6)});
    if (has(Trouble::parked)) throw quadrille::Error(quadrille::Disposition::park, "broken");
    return Paid{};
  }
  Repaid repay(const Paid&, Step& step) override {
    step.give("repaid/" + step.key(), 1);
    return {};
  }
  Mailed mail(const Offered& offered, Step& step) override {
    step.give("mailed/" + offered.id(), 1);
    if (std::ranges::count(mailed[offered.guest()], offered.id()) == 0) mailed[offered.guest()].push_back(offered.id());
    return {};
  }

  std::map<std::string, Trouble> troubles;                 ///< by visit
  std::map<std::string, std::vector<std::string>> mailed;  ///< the visits of each guest
};

struct Evening {
  explicit Evening(std::uint64_t seed = 1) : system(seed) {
    auto made = std::make_unique<TroubledTill>();
    till = made.get();
    struct Seller : steps::Counter {
      Sold sell(const PaidAndFound&, Step&) override { return {}; }
    };
    system.add<Seller>().add<FullHall>().add(std::move(made));
  }
  void ask(const std::string& id, const std::string& guest) {
    system.away("hall");  // so that the payment begins first
    sagas[id] = system.when(message<AskForPlace>("hall: 'main' id: '" + id + "' guest: '" + guest + "'"));
    system.back("hall");
  }
  void repair() {
    till->troubles.clear();
    system.retry("till").advance(3h);
  }
  /// How often the visit was repaid, and how often its guest was mailed about it.
  std::pair<std::int64_t, std::int64_t> effects(const std::string& id) {
    return {system.free("till", "repaid/" + id), system.free("till", "mailed/" + id)};
  }

  Choreography system;
  TroubledTill* till;
  std::map<std::string, std::string> sagas;
};

constexpr std::pair<std::int64_t, std::int64_t> none{0, 0};
constexpr std::pair<std::int64_t, std::int64_t> each_once{1, 1};

class SharedStream : public ::testing::TestWithParam<Trouble>, protected Evening {};

TEST_P(SharedStream, AWaitingCompensationHoldsUpOnlyItsOwnSaga) {
  till->troubles = {{"1", GetParam()}, {"3", GetParam()}};
  for (const std::string id : {"1", "2", "3", "4"}) ask(id, "guest " + id);
  system.advance(1min);
  EXPECT_EQ(effects("1"), none) << "the mail comes after the refund in the hall's stream";
  EXPECT_EQ(effects("3"), none);
  for (const auto* id : {"2", "4"}) EXPECT_EQ(effects(id), each_once) << id;

  till->troubles.erase("3");
  system.retry("till").advance(1h);
  EXPECT_EQ(effects("1"), none);
  EXPECT_EQ(effects("3"), each_once) << "it does not wait for the older wait of another saga";
  repair();
  for (const auto& [id, saga] : sagas) {
    EXPECT_EQ(effects(id), each_once) << id;
    system.expect_state(saga, SagaState::cancelled);
  }
}

TEST_P(SharedStream, AnAggregateGetsItsMessagesInOrder) {
  till->troubles = {{"1", GetParam()}};
  ask("1", "ada");
  ask("2", "ada");
  ask("3", "bob");
  system.advance(1min);
  EXPECT_EQ(effects("2"), std::pair(std::int64_t{1}, std::int64_t{0}));
  EXPECT_EQ(effects("3"), each_once);
  repair();
  EXPECT_THAT(till->mailed["ada"], ElementsAre("1", "2"));
}

INSTANTIATE_TEST_SUITE_P(Calls, SharedStream, ::testing::Values(Trouble::unknown, Trouble::parked),
                         [](const auto& trouble) { return trouble.index == 0 ? "Unknown" : "Parked"; });

TEST(SharedStreamInDisorder, LosesAndDoublesNothing) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    std::mt19937_64 random(seed);
    Evening evening(seed);
    evening.system.disorder(seed);
    for (int visit = 0; visit < 6; ++visit) {
      const auto id = std::to_string(visit);
      if (random() % 3 == 0) evening.till->troubles[id] = random() % 2 == 0 ? Trouble::unknown : Trouble::parked;
      if (random() % 3 == 0) evening.system.crash_before_next_commit();
      evening.ask(id, "guest " + id);
    }
    evening.system.advance(1h);
    // A refund that overtakes its payment has nothing to undo, and the payment then does not run.
    const auto expect_done = [&](const std::string& id, const std::string& saga) {
      const auto payments = std::ranges::count(evening.system.said(saga), "till.Paid");
      EXPECT_EQ(evening.effects(id), std::pair(std::int64_t{payments}, std::int64_t{1})) << id;
      evening.system.expect_state(saga, SagaState::cancelled);
    };
    for (const auto& [id, saga] : evening.sagas)
      if (!evening.till->troubles.contains(id)) expect_done(id, saga);
    evening.repair();
    for (const auto& [id, saga] : evening.sagas) expect_done(id, saga);
  }
}

}  // namespace
}  // namespace concert
