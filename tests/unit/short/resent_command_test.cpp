// An orchestrator resends its command to a step that has already run.
#include "payout.steps.hpp"
#include "pending_orchestrated.steps.hpp"
#include "quadrille/testing/choreography.hpp"
#include "quadrille/testing/message.hpp"

#include <gtest/gtest.h>

namespace payout {
namespace {

using namespace quadrille::testing;
using namespace std::chrono_literals;

struct Bank : steps::Bank {
  QuoteResult quote(const Due&, Step&) override {
    if (++quotes == 1) return NoRate{};
    return Quoted{};
  }
  RepeatResult repeat(const NoRate&, Step&) override { return Repeated{}; }
  Sent send(const Quoted&, Step&) override { return {}; }
  int quotes = 0;
};

TEST(ResentCommand, DoesNotForkALoopThatLeadsToThePivot) {
  Choreography system;
  const auto saga = system.add<steps::Claims>().add<Bank>().delay<Repeated>(90s).when(message<Claim>("id: '1'"));
  system.advance(10min);
  EXPECT_EQ(system.count<Sent>(), 1);
  system.expect_state(saga, SagaState::completed);
}

}  // namespace
}  // namespace payout

namespace pending_orchestrated::resends {
namespace {

using namespace quadrille::testing;
using namespace std::chrono_literals;

struct Deposits : steps::Payment {
  ChargeResult charge(const ChargeCard&, Step&) override { return Charged{}; }
  Meaning read_charge(const Notice&, Reader& reader) override { return reader.succeeded(""); }
  FinishChargeResult finish_charge(const Notice&, Step&) override { return Charged{}; }
  Refunded refund(const Charged&, Step&) override { return {}; }
};

struct RefusesOnce : steps::Bank {
  DebitResult debit(const CollectRest&, Step&) override {
    if (++debits == 1) return Bounced{};
    return Collected{};
  }
  Meaning read_debit(const Statement&, Reader& reader) override { return reader.succeeded(""); }
  FinishDebitResult finish_debit(const Statement&, Step&) override { return Collected{}; }
  int debits = 0;
};

TEST(ResentCommand, GetsThePivotsFirstRefusal) {
  Choreography system;
  system.add<steps::Trip>().add<Deposits>().add<RefusesOnce>().away("bank");
  const auto saga = system.when(message<BookTrip>("id: '1'"));
  system.advance(5min).back("bank").advance(1h);
  EXPECT_GT(system.count<CollectRest>(), 1);
  EXPECT_EQ(system.count<Collected>(), 0);
  system.expect_state(saga, SagaState::cancelled);
}

}  // namespace
}  // namespace pending_orchestrated::resends
