// What a step may ask of the framework, and what it is told otherwise.
#include "runtime/runner/step_context.hpp"

#include "support/payment_bench.hpp"

#include <gmock/gmock.h>

namespace quadrille {
namespace {

class Holding : public PaymentBench {
 protected:
  std::optional<runtime::OpenTransaction> database_;
  const runtime::Cause cause_{"order-1", "saga-1"};
  const Scope scope_{};
  runtime::CallJournal journal_;
  runtime::SagaFacts facts_;
  std::optional<runtime::StepRunner> runner_;
  /// What step the event starts, in a transaction of its own with 100 cents of ada's.
  runtime::StepContext started_by(const std::string& event) {
    const auto& step = *part().started_by(event).front();
    auto& database = database_.emplace(*transaction_);
    return {step, runner_.emplace(runtime::StepCalls::Run{part(), *step.declared, cause_, scope_, database, journal_, clock_.now()},
                                  facts_)};
  }
  static std::string refusal(runtime::StepContext& step, std::int64_t amount) {
    try {
      return step.hold("account/ada", amount) ? "held" : "not enough";
    } catch (const Error& error) {
      EXPECT_EQ(error.disposition(), Disposition::park);
      return error.what();
    }
  }
  void SetUp() override { ASSERT_TRUE(transaction_->quantities().add("account/ada", 100)); }

  std::unique_ptr<Transaction> transaction_ = store_.begin();
};

TEST_F(Holding, IsDoneOnceForAResource) {
  auto step = started_by("shop.order.v1.OrderPlaced");
  EXPECT_EQ(refusal(step, 101), "not enough");
  EXPECT_EQ(refusal(step, 30), "held") << "less may be asked for then";
  EXPECT_THAT(refusal(step, 30), ::testing::HasSubstr("holds account/ada twice; a saga has one hold on a resource"));
  EXPECT_EQ(transaction_->quantities().find("account/ada")->held, 30);
  EXPECT_EQ(step.release("account/ada"), 30);
  EXPECT_EQ(refusal(step, 30), "held") << "that is another hold";
  auto repetition = started_by("shop.order.v1.OrderPlaced");
  EXPECT_EQ(refusal(repetition, 30), "held");
  EXPECT_EQ(transaction_->quantities().find("account/ada")->held, 30);
}

TEST_F(Holding, TakesAnAmountAndAnEnd) {
  auto step = started_by("shop.order.v1.OrderPlaced");
  EXPECT_THAT(refusal(step, 0), ::testing::HasSubstr("the amount must be more than 0"));
  auto endless = started_by("shop.inventory.v1.StockRefused");
  EXPECT_THAT(refusal(endless, 1), ::testing::HasSubstr("arms no timer step"));
}

TEST_F(Holding, TakesNoNameThatAStoreWouldTakeForAnother) {
  auto step = started_by("shop.order.v1.OrderPlaced");
  for (const std::string& odd : {std::string("account/ada\0x", 13), std::string("account/\xff")})
    EXPECT_THROW(static_cast<void>(step.hold(odd, 1)), Error);
  EXPECT_EQ(transaction_->quantities().find("account/ada")->held, 0);
}

}  // namespace
}  // namespace quadrille
