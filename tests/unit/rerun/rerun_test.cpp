#include "replay/rerun/rerun.hpp"

#include "core/scope.hpp"
#include "install/walkthrough/double_void.hpp"
#include "install/walkthrough/recorded_shop.hpp"
#include "inventory/inventory_service.hpp"
#include "order/order_service.hpp"
#include "quadrille/testing.hpp"
#include "quadrille/testing/replayed.hpp"
#include "replay/casefile/case_events.hpp"
#include "replay/casefile/report_text.hpp"
#include "replay/cases/vary.hpp"
#include "shipping/shipping_service.hpp"
#include "unit/rerun/shop_cases.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <stdexcept>

namespace quadrille::rerun {
namespace {

using casefile::v1::Case;
using casefile::v1::Report;
using shop::cases_of;

template <class Service>
void expect_the_same(const std::vector<Case>& cases) {
  Service service;
  Rerunner rerunner(service);
  for (const auto& one : cases) {
    const auto report = rerunner.run(one);
    EXPECT_TRUE(report.could_not().empty()) << report.could_not();
    EXPECT_GT(report.run_size(), 0);
    for (const auto& run : report.run()) EXPECT_EQ(run.verdict(), casefile::v1::SAME) << casefile::as_text(report);
  }
}

TEST(Rerun, TheProgramThatWasRecordedSaysTheSameInEverySaga) {
  shop::payment::PaymentService payment;
  const auto cases = cases_of(shop::record_shop(payment, 40));
  expect_the_same<shop::payment::PaymentService>(cases);
  expect_the_same<shop::order::OrderService>(cases);
  std::vector<Case> shipped;
  std::ranges::copy_if(cases, std::back_inserter(shipped), [](const Case& one) {
    return std::ranges::count(one.event(), "shipping", &casefile::v1::RecordedEvent::source) > 0;
  });
  ASSERT_FALSE(shipped.empty());
  expect_the_same<shop::shipping::ShippingService>(shipped);
}

TEST(Rerun, EventsOfOtherSagasAreNotListedAsSteps) {
  shop::payment::PaymentService payment;
  auto one = cases_of(shop::record_shop(payment, 4)).back();
  for (auto& event : *one.mutable_event())
    if (event.type().ends_with("OrderPlaced") || event.type().ends_with("PaymentAuthorized"))
      event.set_saga_id("other");
  const auto text = casefile::as_text(Rerunner(payment).run(one));
  EXPECT_NE(text.find("1 event of other sagas"), std::string::npos) << text;
  EXPECT_EQ(text.find("not run"), std::string::npos) << text;
}

TEST(Rerun, CountsARunThatItCannotRepeatAsNotChecked) {
  shop::payment::PaymentService payment;
  auto one = cases_of(shop::record_shop(payment, 1)).back();
  one.clear_event();
  auto& record = *one.mutable_header()->add_step_record();
  record.set_participant("payment");
  record.set_unobserved_step("Authorize");
  record.set_error("it has crashed the process");
  one.mutable_header()->set_exported_by("quadrille 0.5.0");
  const auto report = Rerunner(payment).run(one);
  EXPECT_NE(casefile::as_text(report).find("Authorize: an attempt has left only its error"), std::string::npos);
  EXPECT_FALSE(casefile::is_fully_checked(report));
}

TEST(Rerun, RepeatsARedactedAttemptWithTheTriggerThatItHad) {
  struct Watching : Participant {
    shop::payment::PaymentService service;
    Participant& inner = service;
    std::vector<std::string> triggers;
    const google::protobuf::ServiceDescriptor& contract() const override { return inner.contract(); }
    std::string_view fingerprint() const override { return inner.fingerprint(); }
    std::unique_ptr<Aggregate> new_aggregate() const override { return inner.new_aggregate(); }
    runtime::MessagePtr handle(int index, const google::protobuf::Message& trigger, const Aggregate& state,
                               Step& step) override {
      triggers.push_back(trigger.SerializeAsString());
      return inner.handle(index, trigger, state, step);
    }
  } payment;
  auto one = cases_of(shop::record_shop(payment.service, 1)).back();
  const auto placed = *std::ranges::find(one.event(), "shop.order.v1.OrderPlaced", &casefile::v1::RecordedEvent::type);
  one.clear_event();
  *one.add_event() = placed;
  shop::order::v1::OrderPlaced edited;
  edited.set_order_id(placed.key());
  const auto add = [&](const char* step) {
    auto* record = one.mutable_header()->add_step_record();
    record->set_participant("payment");
    record->set_step(step);
    record->set_key(placed.key());
    record->set_cause_id(placed.id());
    return record;
  };
  add("Authorize")->set_error("(redacted)");
  add("")->set_edited_payload(edited.SerializeAsString());
  add("Authorize");
  static_cast<void>(Rerunner(payment).run(one));
  EXPECT_EQ(payment.triggers, (std::vector{placed.payload(), edited.SerializeAsString()}));
}

TEST(Replayed, StepRunsInTheRoundOfItsRecordedTrace) {
  struct NeedsThirdRound : testing::ReplayedBase {
    shop::shipping::ShippingService service;
    Participant& inner = service;
    const google::protobuf::ServiceDescriptor& contract() const override { return inner.contract(); }
    std::string_view fingerprint() const override { return inner.fingerprint(); }
    std::unique_ptr<Aggregate> new_aggregate() const override { return inner.new_aggregate(); }
    runtime::MessagePtr handle(int index, const google::protobuf::Message& trigger, const Aggregate& state,
                               Step& step) override {
      EXPECT_EQ(step.round().number, 3U);
      return inner.handle(index, trigger, state, step);
    }
  };
  Scope scope;
  scope.set_rounds("loop", 2);
  testing::Scenario<NeedsThirdRound> scenario;
  scenario.service().answers("Book").in_trace(scope.into(""));
  shop::payment::v1::PaymentCaptured captured;
  captured.set_order_id("o-1");
  scenario.when(captured);
}

TEST(Rerun, ShowsOnlyTheDecisionThatIsOtherToday) {
  shop::payment::DoubleVoidService recorded;
  const auto cases = cases_of(shop::record_shop(recorded, 10));
  shop::payment::PaymentService fixed;
  Rerunner rerunner(fixed);
  for (std::size_t i = 0; i < cases.size(); ++i) {
    const auto report = rerunner.run(cases[i]);
    std::map<std::string, casefile::v1::Verdict> verdicts;
    for (const auto& run : report.run()) verdicts[run.step()] = run.verdict();
    EXPECT_EQ(casefile::has_findings(report), i == 0) << casefile::as_text(report);
    if (i > 0) continue;
    EXPECT_EQ(verdicts["Authorize"], casefile::v1::SAME);
    EXPECT_EQ(verdicts["Capture"], casefile::v1::SAME);
    EXPECT_EQ(verdicts["Void"], casefile::v1::DIFFERENT);
  }
}

TEST(Rerun, IsTheSameEveryTime) {
  shop::payment::DoubleVoidService recorded;
  const auto one = cases_of(shop::record_shop(recorded, 1)).front();
  shop::payment::PaymentService fixed;
  Rerunner rerunner(fixed);
  const auto first = casefile::to_json(rerunner.run(one));
  EXPECT_EQ(casefile::to_json(rerunner.run(one)), first);
  EXPECT_EQ(casefile::to_json(casefile::from_json(first)), first);
}

TEST(Rerun, TellsTheFieldThatDiffers) {
  shop::payment::PaymentService payment;
  auto one = cases_of(shop::record_shop(payment, 1)).front();
  for (auto& event : *one.mutable_event()) {
    if (event.type() != shop::payment::v1::PaymentCaptured::descriptor()->full_name()) continue;
    shop::payment::v1::PaymentCaptured captured;
    ASSERT_TRUE(captured.ParseFromString(event.payload()));
    captured.set_quantity(7);
    event.set_payload(captured.SerializeAsString());
  }
  const auto report = Rerunner(payment).run(one);
  const auto capture = std::ranges::find(report.run(), "Capture", &casefile::v1::Run::step);
  ASSERT_NE(capture, report.run().end());
  EXPECT_EQ(capture->verdict(), casefile::v1::DIFFERENT);
  ASSERT_EQ(capture->difference_size(), 1) << casefile::as_text(report);
  EXPECT_NE(capture->difference(0).find("quantity: 7 -> 1"), std::string::npos) << capture->difference(0);
}

TEST(Rerun, RefusesWhatItCannotFold) {
  shop::payment::PaymentService payment;
  auto one = cases_of(shop::record_shop(payment, 1)).front();
  auto& events = *one.mutable_event();
  events.erase(std::ranges::find(events, "shop.payment.v1.PaymentAuthorized", &casefile::v1::RecordedEvent::type));
  const auto report = Rerunner(payment).run(one);
  EXPECT_NE(report.could_not().find("the case holds 1 of 2 versions"), std::string::npos) << report.could_not();
}

const casefile::v1::Standing* standing(const Report& report) {
  return report.standing_size() == 1 ? &report.standing(0) : nullptr;
}

TEST(Rerun, AVariationEndsWhereThePartsOwnStepsLeadIt) {
  shop::payment::PaymentService payment;
  const auto one = cases_of(shop::record_shop(payment, 2)).front();
  Rerunner rerunner(payment);
  const auto end_of = [&](cases::Change change) {
    const auto report = rerunner.run(cases::vary(one, "payment", {std::move(change)}));
    EXPECT_NE(standing(report), nullptr) << casefile::as_text(report);
    return standing(report) == nullptr ? std::string() : standing(report)->last().type();
  };
  using Kind = cases::Change::Kind;
  EXPECT_EQ(end_of({Kind::twice, "StockReserved", {}}), "shop.payment.v1.PaymentCaptured") << "tolerates a repetition";
  EXPECT_EQ(end_of({Kind::drop, "StockReserved", {}}), "shop.payment.v1.PaymentVoided") << "nothing was captured";
  const auto unplaced = rerunner.run(cases::vary(one, "payment", {{Kind::drop, "OrderPlaced", {}}}));
  EXPECT_EQ(standing(unplaced), nullptr) << "what cannot be captured waits, and what comes after it behind it";
  EXPECT_EQ(unplaced.run_size(), 2) << casefile::as_text(unplaced);
  EXPECT_EQ(end_of({Kind::first, "StockRefused", {}}), "shop.payment.v1.PaymentVoided") << "the refusal came first";
  EXPECT_THROW(static_cast<void>(end_of({Kind::drop, "Nonsense", {}})), std::runtime_error);
}

/// Would get another code of the carrier today.
class OtherCarrier final : public shop::shipping::v1::steps::ShippingWith<shop::shipping::Shipment> {
 public:
  shop::shipping::v1::BookOutcome book(const shop::payment::v1::PaymentCaptured&, Step& step,
                                       const shop::shipping::Shipment&) override {
    shop::shipping::v1::BookOutcome outcome;
    outcome.mutable_booked()->set_tracking_code(step.call("book a parcel", [this](const std::string&) {
      ++calls;
      return std::string("another");
    }, {.keeps_keys = std::chrono::hours(6)}));
    return outcome;
  }
  int calls = 0;
};

TEST(Rerun, AnswersACallFromItsRecordAndCallsNobody) {
  shop::payment::PaymentService payment;
  auto one = cases_of(shop::record_shop(payment, 4)).back();
  OtherCarrier carrier;
  EXPECT_FALSE(casefile::has_findings(Rerunner(carrier).run(one)));
  one.mutable_header()->clear_step_record();
  const auto report = Rerunner(carrier).run(one);
  ASSERT_EQ(report.run_size(), 1) << casefile::as_text(report);
  EXPECT_EQ(report.run(0).verdict(), casefile::v1::NOT_RECORDED);
  EXPECT_EQ(carrier.calls, 0);
}

/// Asks the world.
class Curious : public shop::payment::v1::steps::PaymentWith<shop::payment::Payment> {
 public:
  shop::payment::v1::AuthorizeOutcome authorize(const shop::order::v1::OrderPlaced&, Step& step,
                                                const shop::payment::Payment&) override {
    static_cast<void>(step.sql("SELECT limit_cents FROM limits", {}));
    return {};
  }
  shop::payment::v1::LapseOutcome lapse(const v1::Timer&, Step&, const shop::payment::Payment&) override { return {}; }
  shop::payment::v1::VoidOutcome void_(const shop::inventory::v1::StockRefused&, Step&,
                                       const shop::payment::Payment&) override {
    throw std::runtime_error("out of paper");
  }
  shop::payment::v1::CaptureOutcome capture(const shop::inventory::v1::StockReserved&, Step& step,
                                            const shop::payment::Payment&) override {
    step.call("capture", [](const std::string&) {}, {.keeps_keys = std::chrono::hours(6)});
    return {};
  }
};

TEST(Rerun, SaysWhatAStepAskedThatIsNotRecordedAndWhatItThrows) {
  shop::payment::DoubleVoidService payment;
  const auto one = cases_of(shop::record_shop(payment, 1)).front();
  Curious curious;
  const auto report = Rerunner(curious).run(one);
  std::map<std::string, casefile::v1::Run> runs;
  for (const auto& run : report.run()) runs[run.step()] = run;
  EXPECT_EQ(runs["Authorize"].verdict(), casefile::v1::NOT_RECORDED);
  EXPECT_EQ(runs["Authorize"].asked(0), "the rows of `SELECT limit_cents FROM limits`");
  EXPECT_EQ(runs["Capture"].verdict(), casefile::v1::NOT_RECORDED);
  EXPECT_EQ(runs["Void"].verdict(), casefile::v1::NEW_ERROR);
  EXPECT_EQ(runs["Void"].error(), "out of paper");
}

TEST(Rerun, ReportsNoHoldOfAStepThatRefuses) {
  struct Refusing : Curious {
    shop::payment::v1::AuthorizeOutcome authorize(const shop::order::v1::OrderPlaced&, Step& step,
                                                  const shop::payment::Payment&) override {
      EXPECT_TRUE(step.hold("box", 1));
      shop::payment::v1::AuthorizeOutcome outcome;
      outcome.mutable_declined();
      return outcome;
    }
  } refusing;
  shop::payment::PaymentService payment;
  const auto report = Rerunner(refusing).run(cases_of(shop::record_shop(payment, 1)).front());
  EXPECT_EQ(report.run(0).verdict(), casefile::v1::DIFFERENT);
  EXPECT_EQ(report.resource_size(), 0) << casefile::as_text(report);
}

}  // namespace
}  // namespace quadrille::rerun
