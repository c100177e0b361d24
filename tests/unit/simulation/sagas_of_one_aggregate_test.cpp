// Several sagas are open on one aggregate, and each must end as it would alone.
#include "quadrille/testing/choreography.hpp"
#include "quadrille/testing/message.hpp"
#include "tab.steps.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>

namespace tab {
namespace {

using quadrille::testing::Choreography;
using quadrille::testing::message;

/// What each order has been charged and refunded.
using Bank = std::map<std::string, std::vector<std::int64_t>>;

struct PaidAccounts : steps::Accounts {
  explicit PaidAccounts(Bank& its_bank) : bank(its_bank) {}
  DebitResult debit(const Placed& order, Step& step) override {
    if (order.cents() % 7 == 0) return step.refuse<DebitRefused>("declined", order);
    step.call("charge", [&](const std::string&) { bank[order.order_id()].push_back(order.cents()); },
              {.keeps_keys = std::chrono::hours(6)});
    return quadrille::from<Debited>(order);
  }
  Refunded refund(const Debited& debited, Step& step) override {
    step.call("refund", [&](const std::string&) { bank[debited.order_id()].push_back(-std::int64_t{debited.cents()}); },
              {.keeps_keys = std::chrono::hours(6)});
    return quadrille::from<Refunded>(debited);
  }
  Reminded remind(const quadrille::v1::Timer&, Step&) override { return {}; }
  Bank& bank;
};

struct PickyCourier : steps::Courier {
  DeliverResult deliver(const Debited& order, Step& step) override {
    if (order.cents() % 3 == 0) return step.refuse<DeliveryRefused>("too heavy", order);
    return quadrille::from<Dispatched>(order);
  }
  Meaning read_deliver(const Arrival&, Reader& reader) override { return reader.succeeded(""); }
  FinishDeliverResult finish_deliver(const Arrival&, Step&) override { return Delivered{}; }
};

constexpr int tab_minutes = 25;

/// The times are minutes. Some arrivals and cancellations come after the saga's timeout.
struct TabOrder {
  int placed_at = 0;
  int cancelled_at = 0;
  int arrives_at = 0;
  int cents = 0;
};
using TabStory = std::vector<TabOrder>;

TabStory draw_tab_story(std::uint64_t seed) {
  std::mt19937_64 random(seed);
  const auto below = [&](int end) { return static_cast<int>(random() % static_cast<unsigned>(end)); };
  TabStory story;
  for (int order = 0; order < 4; ++order) {
    const int placed_at = below(6);
    story.push_back({placed_at, placed_at + below(40), placed_at + below(25), 100 + below(900)});
  }
  return story;
}

/// The state, the events and the calls of each order that takes part.
std::map<std::string, std::string> play_tab(const TabStory& story, const std::vector<std::size_t>& orders) {
  Bank bank;
  Choreography system;
  system.add<steps::Orders>().add(std::make_unique<PaidAccounts>(bank)).add<PickyCourier>();
  system.duplicate<Debited>().duplicate<DeliveryRefused>();
  std::map<std::string, std::string> sagas;
  for (int minute = 0; minute < tab_minutes; ++minute) {
    for (const auto index : orders) {
      const auto& order = story[index];
      const auto id = std::to_string(index);
      const auto fields = "order_id: '" + id + "' account: 'ada' ";
      if (minute == order.placed_at)
        sagas[id] = system.when(message<PlaceOrder>(fields + "cents: " + std::to_string(order.cents)));
      const auto is_open = [&] { return system.state(sagas[id]) == quadrille::testing::SagaState::running; };
      if (minute == order.cancelled_at && is_open()) system.when(message<CancelOrder>(fields));
      if (minute == order.arrives_at && is_open()) system.when(message<Arrival>("order_id: '" + id + "'"));
    }
    system.advance(std::chrono::seconds(20));
    if (minute % 8 == 3) system.crash("accounts");
    system.advance(std::chrono::seconds(40));
  }
  std::map<std::string, std::string> endings;
  for (const auto& [id, saga] : sagas) {
    auto events = system.said(saga);
    std::ranges::sort(events);
    endings[id] = testing::PrintToString(std::tuple(system.state(saga), events, bank[id]));
  }
  return endings;
}

TEST(SagasOfOneAggregate, EachEndsAsItWouldAlone) {
  std::string all;
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    const auto story = draw_tab_story(seed);
    for (const auto& [id, ending] : play_tab(story, {0, 1, 2, 3})) {
      EXPECT_EQ(ending, play_tab(story, {std::stoul(id)}).at(id)) << "seed " << seed << ", order " << id;
      all += ending;
    }
  }
  for (const auto* event : {"Completed", "DebitRefused", "Refunded", "Reminded", "Expired", "CancelRequested"})
    EXPECT_NE(all.find(event), std::string::npos) << "no story has " << event << ": " << all;
}

}  // namespace
}  // namespace tab
