// When a failed step runs again, and under which idempotency key.
#include "card.hpp"
#include "quadrille/testing/message.hpp"
#include "quadrille/testing/provider.hpp"
#include "testing/world.hpp"

#include <gmock/gmock.h>

namespace card {
namespace {

using namespace quadrille::testing;
using namespace std::chrono_literals;
using quadrille::Disposition;
using quadrille::Error;
using ::testing::Contains;
using ::testing::HasSubstr;

/// A card payment whose provider runs `before_charge` and `before_refund`, and notes the keys that it gets.
class Retry : public ::testing::Test {
 protected:
  std::string place(const std::string& item) {
    auto payment = std::make_unique<CardPayment>();
    payment->provider.charge = [this](const std::string& key, const std::string& request, std::uint32_t cents) {
      keys_.push_back(key);
      before_charge_();
      return fake_.create_charge(key, request, cents);
    };
    payment->provider.refund = [this](const std::string& key, const std::string& id) {
      keys_.push_back(key);
      before_refund_();
      fake_.refund(key, id);
    };
    system_.add<Order>().add(std::move(payment)).add<Shipping>().resource("shipping", "stock/book", 1);
    return system_.when(message<PlaceOrder>("order_id: '1' cents: 300 item: '" + item + "'"));
  }
  [[nodiscard]] std::size_t distinct_keys() const { return std::set(keys_.begin(), keys_.end()).size(); }

  FakeProvider fake_;
  std::vector<std::string> keys_;
  std::function<void()> before_charge_ = [] {};
  std::function<void()> before_refund_ = [] {};
  Choreography system_;
};

TEST_F(Retry, AfterTheNamedDelayIsNoFailedAttempt) {
  before_charge_ = [this] {
    if (keys_.size() <= 20) throw quadrille::RetryAfter(30s, "the quota is used up");
  };
  const auto saga = place("book");
  system_.advance(29s);
  EXPECT_EQ(keys_.size(), 1U);
  system_.advance(9min).expect_state(saga, SagaState::running);
  system_.advance(2min).expect_state(saga, SagaState::completed);
  EXPECT_EQ(keys_.size(), 21U);
  EXPECT_EQ(distinct_keys(), 1U);
}

TEST_F(Retry, ThatIsPostponedForAnHourIsStuckAndCanBeHurried) {
  before_refund_ = [] { throw quadrille::RetryAfter(25min, "the quota is used up"); };
  const auto saga = place("lamp");
  system_.advance(49min).expect_state(saga, SagaState::compensating);
  system_.advance(2min).expect_state(saga, SagaState::stuck);
  before_refund_ = [] {};
  system_.retry("payment").advance(1s).expect_state(saga, SagaState::cancelled);
  EXPECT_EQ(distinct_keys(), 2U);
}

TEST_F(Retry, ByAnOperatorKeepsTheKeyAfterAFailedLogin) {
  before_charge_ = [] { throw Error(Disposition::park, "401", quadrille::ReasonClass::configuration); };
  const auto saga = place("book");
  before_charge_ = [] {};
  system_.retry("payment").advance(1s).expect_state(saga, SagaState::completed);
  EXPECT_EQ(distinct_keys(), 1U);
}

TEST_F(Retry, OfAnUnknownCallWaitsForTheNamedDelay) {
  before_charge_ = [this] {
    if (keys_.size() == 1) throw quadrille::Unknown("charge", 2min);
  };
  const auto saga = place("book");
  system_.advance(119s);
  EXPECT_EQ(keys_.size(), 1U);
  system_.advance(5s).expect_state(saga, SagaState::completed);
}

TEST(RetryAfter, KeepsItsDelayWithinADay) {
  EXPECT_EQ(quadrille::RetryAfter(std::chrono::hours::max(), "").retry_after(), 24h);
  EXPECT_EQ(quadrille::RetryAfter(-1s, "").retry_after(), 0s);
}

TEST_F(Retry, ByAnOperatorGivesARefusedCallANewKey) {
  before_refund_ = [this] {
    if (keys_.back() == keys_.at(1)) throw Error(Disposition::park, "400 is stored with the key");
  };
  const auto saga = place("lamp");
  system_.advance(1h).expect_state(saga, SagaState::stuck);
  EXPECT_GT(keys_.size(), 3U);
  EXPECT_EQ(distinct_keys(), 2U) << "automatic retries keep their key";
  EXPECT_THAT(system_.stuck("payment"), Contains(HasSubstr("refused the call " + keys_.back())));
  system_.retry("payment").advance(1s).expect_state(saga, SagaState::cancelled);
  EXPECT_EQ(distinct_keys(), 3U);
  EXPECT_EQ(fake_.balance(), 0);
}

TEST_F(Retry, ByAnOperatorKeepsTheKeyOfACallThatWasEverUnknown) {
  before_refund_ = [this] {
    if (keys_.size() == 2) throw quadrille::Unknown("refund");
    throw Error(Disposition::park, "401");
  };
  const auto saga = place("lamp");
  system_.advance(1h).expect_state(saga, SagaState::stuck);
  EXPECT_THAT(system_.stuck("payment"), Contains(HasSubstr("may have been applied before this refusal")));
  before_refund_ = [] {};
  system_.retry("payment").advance(1s).expect_state(saga, SagaState::cancelled);
  EXPECT_EQ(distinct_keys(), 2U);
}

TEST_F(Retry, ByAnOperatorKeepsTheKeyAfterATemporaryError) {
  before_charge_ = [] { throw Error(Disposition::retry, "a timeout that the program has misjudged"); };
  const auto saga = place("book");
  system_.advance(10min).expect_state(saga, SagaState::stuck);
  before_charge_ = [] {};
  system_.retry("payment").advance(1s).expect_state(saga, SagaState::completed);
  EXPECT_EQ(distinct_keys(), 1U);
}

/// The calls that are listed after an order for which shipping has no stock.
std::vector<quadrille::CallRecord> listed_after_refund(quadrille::Participant& payment) {
  Order order;
  Shipping shipping;
  Role ordering(order);
  Role paying(payment);
  Role shipper(shipping);
  World world;
  for (auto* role : {&ordering, &paying, &shipper}) world.add(*role);
  world.command(message<PlaceOrder>("order_id: '1' item: 'lamp'"));
  world.advance(1min);
  EXPECT_EQ(std::ranges::count(world.recorded(), "card.OrderCancelled", &quadrille::Event::type), 1);
  return quadrille::runtime::unknown_calls(*world.actor("payment").store.begin(), world.clock().now(), 9);
}

TEST(CaughtRefusal, OfARefundIsListedWhenItsStepCommits) {
  struct Careless : steps::Payment {
    ChargeResult charge(const OrderPlaced& order, Step&) override {
      return quadrille::from<PaymentCharged, "charge_id">(order);
    }
    PaymentRefunded refund(const PaymentCharged&, Step& step) override {
      EXPECT_THROW(step.call("refund 1", [](const std::string&) { throw Error(Disposition::park, "400"); },
                             {.keeps_keys = std::chrono::hours(6)}),
                   Error);
      step.call("refund 2", [](const std::string&) {}, {.keeps_keys = std::chrono::hours(6)});
      // The first result is rejected after the step has returned.
      return message<PaymentRefunded>(runs++ == 0 ? "order_id: 'another'" : "");
    }
    int runs = 0;
  } payment;
  const auto listed = listed_after_refund(payment);
  EXPECT_EQ(payment.runs, 2);
  ASSERT_EQ(listed.size(), 1U);
  EXPECT_EQ(listed[0].request, "refund 1");
}

TEST(PostponedStep, NamesItsAnsweredCallAndGetsOneNewKeyForEachRetry) {
  struct Capturing : steps::Payment {
    ChargeResult charge(const OrderPlaced&, Step& step) override try {
      step.call("authorize", [](const std::string&) {}, {.keeps_keys = std::chrono::hours(6)});
      step.call("capture",
                [this](const std::string& key) {
                  keys.insert(key);
                  throw Error(Disposition::park, "400");
                },
                {.keeps_keys = std::chrono::hours(6)});
      return PaymentCharged();
    } catch (const Error&) {
      throw quadrille::RetryAfter(10min, "the bank is closed");
    }
    PaymentRefunded refund(const PaymentCharged&, Step&) override { return {}; }
    std::set<std::string> keys;
  };
  auto owned = std::make_unique<Capturing>();
  const auto& keys = owned->keys;
  Choreography system;
  system.add<Order>().add(std::move(owned)).when(message<PlaceOrder>("order_id: '1'"));
  EXPECT_THAT(system.advance(70min).stuck("payment"), Contains(HasSubstr("the stored answers")));
  EXPECT_EQ(keys.size(), 1U);
  system.retry("payment").advance(70min);
  EXPECT_EQ(keys.size(), 2U);
}

TEST(RefuseCommand, AnswersItsClientAndParksAnyOtherStep) {
  struct Picky : steps::Payment {
    ChargeResult charge(const OrderPlaced&, Step& step) override { return step.refuse_command("no"); }
    PaymentRefunded refund(const PaymentCharged&, Step&) override { return {}; }
  };
  Choreography system;
  system.add<Order>().add<Picky>().add<Shipping>().when(message<PlaceOrder>("order_id: '1'"));
  EXPECT_THAT(system.stuck("payment"), Contains(HasSubstr("only a command can call refuse_command")));
}

}  // namespace
}  // namespace card
