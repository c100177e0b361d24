// Reminders and fallbacks win no race, although their contracts have no leaves_open.
#include "contract/expand.hpp"
#include "fallback_pivot.steps.hpp"
#include "local_servers/embedded/child_process.hpp"
#include "overdue_timer.steps.hpp"
#include "quadrille/testing/choreography.hpp"
#include "quadrille/testing/message.hpp"
#include "reminder_arms_expiry.steps.hpp"
#include "support/program.hpp"

#include <gmock/gmock.h>

#include <fstream>

namespace open_events {
namespace {

using namespace quadrille::testing;
using namespace std::chrono_literals;

TEST(ImpliedOpenEvents, AnOverdueOrderIsStillAccepted) {
  struct Order : slow::steps::Order {
    slow::Accepted accept(const slow::Checked&, Step&) override { return {}; }
  };
  struct Shipping : slow::steps::Shipping {
    ShipResult ship(const slow::Accepted&, Step&) override { return slow::Shipped{}; }
  };
  Choreography system;
  system.add<Order>().add<slow::steps::Risk>().add<Shipping>().away("risk");
  const auto saga = system.when(message<slow::Buy>("id: '1'"));
  system.advance(20min).back("risk").advance(1min).expect_state(saga, SagaState::completed);
  EXPECT_EQ(system.count<slow::Overdue>(), 1);
}

TEST(ImpliedOpenEvents, APaymentCountsAfterTheReminderButNotAfterTheExpiry) {
  struct Order : dun::steps::Order {
    dun::Completed collect(const dun::Checked&, Step&) override { return {}; }
  };
  for (const auto delay : {20min, 90min}) {
    Choreography system;
    system.add<Order>().add<dun::steps::Risk>().away("risk").when(message<dun::Buy>("id: '1'"));
    system.advance(delay).back("risk").advance(2h);
    EXPECT_EQ(system.count<dun::Completed>(), delay == 20min ? 1 : 0);
    EXPECT_EQ(system.count<dun::Cancelled>(), delay == 20min ? 0 : 1);
  }
}

TEST(ImpliedOpenEvents, AWithdrawalStopsTheFallback) {
  using namespace fall;
  struct Carrier : steps::Shipping {
    ShipResult ship(const Placed&, Step&) override { return Busy{}; }
    PostResult post(const Planned&, Step&) override { return Shipped{}; }
  };
  Choreography system;
  system.add<steps::Order>().add<Carrier>().add<steps::Planner>().away("planner");
  const auto kept = system.when(message<Buy>("id: '1'"));
  const auto withdrawn = system.when(message<Buy>("id: '2'"));
  system.when(message<No>("id: '2'"));
  system.back("planner").advance(1min).expect_state(kept, SagaState::completed);
  system.expect_state(withdrawn, SagaState::cancelled);
  EXPECT_THAT(system.said(withdrawn), ::testing::Not(::testing::Contains("shipping.Shipped")));
}

TEST(ImpliedOpenEvents, AreWrittenIntoTheLongForm) {
  const auto* file = dun::Buy::descriptor()->file();
  EXPECT_THAT(quadrille::contract::Expansion({file}).steps_file(*file->service(0)).DebugString(),
              ::testing::HasSubstr("leaves_open: \"Reminded\""));
}

/// The timer may be meant to shut its rival out if the saga can end without that, or if its event is a failure.
TEST(ImpliedOpenEvents, LeaveADoubtfulTimerToItsAuthor) {
  using namespace quadrille;
  const embedded::TemporaryFolder folder;
  for (const auto& [before, after] :
       std::map<std::string, std::string>{{"deadline:", "timeout: { seconds: 3600 }, deadline:"},
                                          {"  rpc Accept(", "  rpc Wave(Placed) returns (Accepted);\n  rpc Accept("},
                                          {"PUBLIC;", "PUBLIC; option (quadrille.v1.event).failure = true;"}}) {
    auto text = content(root() / "tests/unit/short/overdue_timer.proto");
    std::ofstream(folder.path() / "saga.proto") << text.replace(text.find(before), before.size(), after);
    EXPECT_THAT(tool({"check", folder.path()}).output, ::testing::HasSubstr("add leaves_open: \"Overdue\"")) << after;
  }
}

}  // namespace
}  // namespace open_events
