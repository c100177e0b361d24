#include "checker/check.hpp"
#include "checker/load.hpp"
#include "quadrille/testing/choreography.hpp"
#include "quadrille/testing/message.hpp"
#include "support/patterns/claim/steps.hpp"
#include "support/places.hpp"

#include <gmock/gmock.h>

namespace claim {
namespace {

using namespace quadrille::testing;
using namespace std::chrono_literals;

class OrchestratedWait : public ::testing::Test {
 protected:
  OrchestratedWait() { system_.add<Claim>().add<Cashier>().add<Manager>(); }
  std::string file(const std::string& id = "1") {
    return system_.when(message<FileClaim>("cents: 300 id: '" + id + "'"));
  }
  void decide(const std::string& approve) { system_.when(message<Decision>("id: '1' approve: " + approve)); }
  void expect_undone(const std::string& saga) {
    system_.expect_state(saga, SagaState::cancelled);
    EXPECT_EQ(system_.free("cashier", "recovered"), 300);
    EXPECT_EQ(system_.free("manager", "released"), 300);
  }
  Choreography system_;
};

TEST_F(OrchestratedWait, IsAcceptedByTheChecker) {
  using namespace quadrille::checker;
  for (const auto& finding : check(Contracts({quadrille::root() / "tests/support/patterns/claim"}, {})))
    EXPECT_EQ(finding.severity, Severity::note) << finding.message;
}

TEST_F(OrchestratedWait, EndsWithTheApproval) {
  const auto saga = file();
  system_.advance(59min).expect_state(saga, SagaState::running);
  decide("true");
  system_.advance(2h).expect_state(saga, SagaState::completed);
  EXPECT_EQ(system_.free("manager", "reserved"), 300) << "an unset field of a reply changes nothing";
  file("free");
  EXPECT_EQ(system_.free("manager", "reserved"), 300) << "a field that is set to 0 replaces the amount";
}

TEST_F(OrchestratedWait, ADenialUndoesTheStepThatOpenedIt) {
  const auto saga = file();
  decide("false");
  expect_undone(saga);
}

TEST_F(OrchestratedWait, RefusesAnAnswerAfterTheTimeout) {
  const auto saga = file();
  system_.advance(61min);
  EXPECT_THAT([&] { decide("true"); }, ::testing::ThrowsMessage<std::runtime_error>(::testing::HasSubstr("410")));
  expect_undone(saga);
}

TEST_F(OrchestratedWait, IsUndoneIfItsAnswerCrossesTheTimeout) {
  const auto saga = file();
  system_.advance(59min + 50s).delay<Approved>(3min);
  decide("true");
  system_.advance(5min);
  expect_undone(saga);
}

TEST_F(OrchestratedWait, ThatNeverOpenedRefusesAnAnswerForGood) {
  const auto saga = file("postpones");
  system_.advance(2h).expect_state(saga, SagaState::cancelled);
  EXPECT_THAT([&] { system_.when(message<Decision>("id: 'postpones'")); },
              ::testing::ThrowsMessage<std::runtime_error>(::testing::HasSubstr("410")));
}

}  // namespace
}  // namespace claim
