// The endings that `case what-if` predicts, against real runs of the changed program on the same inputs.
#include "replay/cases/prediction.hpp"

#include "bazaar.steps.hpp"
#include "orchestrated/checkout.hpp"
#include "orchestrated/parcels.hpp"
#include "orchestrated/shelf.hpp"
#include "orchestrated/till.hpp"
#include "replay/casefile/case_events.hpp"
#include "replay/casefile/report_text.hpp"
#include "replay/cases/ending_tally.hpp"
#include "replay/rerun/rerun.hpp"
#include "support/patterns/mix_world.hpp"

#include <gmock/gmock.h>

namespace bazaar {
namespace {

using namespace std::chrono_literals;
using quadrille::cases::Prediction;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

enum class Decision { succeeds, refuses, waits, throws };

/// A program is a table for each step: its decision for each kind of card, status of a notice, and item.
struct Decisions {
  using Table = std::array<Decision, 3>;
  Table charge{Decision::succeeds, Decision::refuses, Decision::waits};
  Table finish{Decision::succeeds, Decision::refuses, Decision::waits};
  Table ship{Decision::succeeds, Decision::refuses, Decision::succeeds};
};

void throw_if_decided(Decision decision) {
  if (decision == Decision::throws) throw quadrille::Error(quadrille::Disposition::park, "unexpected value");
}

struct TabledOrder : steps::Order {};

struct TabledPayment : steps::Payment {
  const Decisions* decisions = nullptr;
  std::function<void()> before_charge = [] {};

  ChargeResult charge(const Placed& order, Step& step) override {
    before_charge();
    const auto card =
        step.call("charge", [&](const std::string&) { return order.card(); }, {.keeps_keys = std::chrono::hours(6)});
    const auto decision = decisions->charge.at(card);
    throw_if_decided(decision);
    if (decision == Decision::refuses) return step.refuse<Declined>("declined");
    if (decision == Decision::waits) return quadrille::from<Pending>(order);
    return quadrille::from<Charged>(order);
  }
  Meaning read_charge(const Notice& notice, Reader& reader) override {
    const auto decision = decisions->finish.at(notice.status());
    return decision == Decision::refuses ? reader.failed("") : reader.succeeded("");
  }
  FinishChargeResult finish_charge(const Notice& notice, Step& step, const State&) override {
    const auto decision = decisions->finish.at(notice.status());
    throw_if_decided(decision);
    if (decision == Decision::refuses) return step.refuse<Declined>("failed");
    if (decision == Decision::waits) return step.already_recorded();
    return quadrille::from<Charged>(notice);
  }
  Refunded refund(const Charged&, Step&, const Refused& refused) override { return quadrille::from<Refunded>(refused); }
};

struct TabledShipping : steps::Shipping {
  const Decisions* decisions = nullptr;

  ShipResult ship(const Charged& order, Step& step) override {
    const auto decision = decisions->ship.at(step.read("stock", [&] { return order.item(); }));
    throw_if_decided(decision);
    if (decision == Decision::succeeds) return Shipped{};
    return step.refuse<Refused>("out of stock");
  }
};

/// What comes from outside. Each command follows the one before it after its delay.
struct Inputs {
  struct Command {
    std::chrono::minutes delay;
    std::optional<std::uint32_t> notice_status;  ///< without one, the customer cancels
  };
  std::uint32_t card = 0;
  std::uint32_t item = 0;
  std::vector<Command> commands;
};

/// A saga's recording and its state right after its last input.
struct Outcome {
  quadrille::casefile::v1::Case recording;
  std::string state;
};

/// The three participants with one set of decisions.
class Bazaar {
 public:
  explicit Bazaar(const Decisions& decisions) : decisions_(decisions) {
    payment_.decisions = &decisions_;
    shipping_.decisions = &decisions_;
    for (const auto& [name, participant] : participants_) {
      roles_.emplace_back(*participant);
      rerunners_.try_emplace(name, *participant);
    }
  }

  void change(const Decisions& decisions) { decisions_ = decisions; }
  void before_charge(std::function<void()> action) { payment_.before_charge = std::move(action); }

  /// Runs one order on the runtime, in memory and in virtual time.
  Outcome sell(const Inputs& inputs) {
    quadrille::SystemClock clock;
    quadrille::memory::MemoryStore no_tables(clock);
    patterns::RecordingWorld world(no_tables);
    for (auto& role : roles_) world.add(role);
    if (!contracts_) contracts_.emplace(model_ = world.model());
    Outcome outcome;
    Buy buy;
    buy.set_id("1");
    buy.set_card(inputs.card);
    buy.set_item(inputs.item);
    const auto saga = world.command(buy);
    for (const auto& command : inputs.commands) {
      world.advance(command.delay, skips_retries);
      send(world, command, inputs.item);
    }
    world.settle();
    outcome.state = name_of(world.state(saga).value_or(quadrille::history::State::stuck));
    auto& header = *outcome.recording.mutable_header();
    header.set_saga_id(saga);
    header.set_ended(outcome.state == "COMPLETED" || outcome.state == "CANCELLED");
    for (const auto& record : records_of(world)) header.add_step_record()->ParseFromString(record);
    for (const auto& event : world.recorded(saga))
      *outcome.recording.add_event() = quadrille::casefile::to_recorded(event);
    return outcome;
  }

  quadrille::cases::SagaRerun rerun(const quadrille::casefile::v1::Case& recording) {
    std::vector<quadrille::cases::Program> programs;
    programs.reserve(participants_.size());
    for (const auto& [name, participant] : participants_) programs.push_back({name, "", {}, {}});
    const auto run_here = [&](const quadrille::cases::Program& program, const auto& sagas) {
      return std::vector{rerunners_.at(program.participant).run(sagas.front())};
    };
    return quadrille::cases::rerun(programs, {recording}, run_here).front();
  }

  [[nodiscard]] Prediction predict(const quadrille::cases::SagaRerun& rerun,
                                   const std::set<std::string>& names = {"order", "payment", "shipping"}) const {
    return quadrille::cases::predict_ending(rerun, contracts_ ? &*contracts_ : nullptr, names);
  }

  [[nodiscard]] quadrille::cases::Forecast forecast(const quadrille::cases::SagaRerun& rerun) const {
    return quadrille::cases::forecast_alone(rerun, contracts_ ? &*contracts_ : nullptr,
                                            {"order", "payment", "shipping"});
  }

 private:
  static constexpr bool skips_retries = true;

  static void send(patterns::RecordingWorld& world, const Inputs::Command& command, std::uint32_t item) {
    if (command.notice_status) {
      Notice notice;
      notice.set_id("1");
      notice.set_status(*command.notice_status);
      notice.set_item(item);
      static_cast<void>(world.try_command(notice));
    } else {
      CancelSale cancel;
      cancel.set_id("1");
      static_cast<void>(world.try_command(cancel));
    }
    world.settle();
  }

  static std::vector<std::string> records_of(const patterns::RecordingWorld& world) {
    std::vector<std::string> records;
    for (const auto& store : world.stores)
      for (const auto& record : store.committed().step_records) records.push_back(record.bytes);
    return records;
  }

  Decisions decisions_;
  TabledOrder order_;
  TabledPayment payment_;
  TabledShipping shipping_;
  const std::map<std::string, quadrille::Participant*> participants_{
      {"order", &order_}, {"payment", &payment_}, {"shipping", &shipping_}};
  std::deque<quadrille::testing::Role> roles_;
  std::map<std::string, quadrille::rerun::Rerunner> rerunners_;
  quadrille::contract::Model model_;
  std::optional<quadrille::history::Declared> contracts_;
};

std::string reports_of(const quadrille::cases::SagaRerun& rerun) {
  std::string text;
  for (const auto& [program, report] : rerun.reports) text += quadrille::casefile::as_text(report);
  return text;
}

TEST(PredictedEnding, NamesTheAnswerThatARepairedStepNeeds) {
  Bazaar bazaar({});
  bazaar.before_charge([] { throw quadrille::Error(quadrille::Disposition::park, "broken"); });
  const auto recorded = bazaar.sell({0, 0, {}}).recording;
  bazaar.before_charge([] {});
  const auto with = [&](const std::vector<std::string>& answers) {
    auto one = recorded;
    for (const auto& answer : answers) *one.mutable_header()->add_answer() = quadrille::cases::parse_answer(answer);
    const auto prediction = bazaar.predict(bazaar.rerun(one));
    return prediction.predicted + prediction.reason;
  };
  EXPECT_EQ(with({}), "payment.Charge needs the answer to an outside call; add --answer 'charge=NUMBER'");
  EXPECT_EQ(with({"charge=0"}), "shipping.Ship needs the answer to an outside call; add --answer 'stock=NUMBER'");
  EXPECT_EQ(with({"charge=0", "stock=0"}), "COMPLETED");
  EXPECT_EQ(with({"charge@1=1", "charge=0", "stock=0"}), "CANCELLED");
  EXPECT_EQ(with({"charge@2=1", "charge=0", "stock=0"}), "COMPLETED");
  EXPECT_THAT(with({"charge=many"}), HasSubstr("needs a valid --answer: this call returns an integer"));
  for (const auto* wrong : {"charge", "charge@=1"}) EXPECT_THROW(with({wrong}), std::runtime_error) << wrong;
}

/// The recorded program takes the third kind of card as paid, and the fixed one waits for its webhook.
class PaidTooEarly : public ::testing::Test {
 protected:
  quadrille::cases::SagaRerun rerun_fixed(const std::vector<Inputs::Command>& commands) {
    const auto recorded = bazaar_.sell({2, 0, commands});
    EXPECT_EQ(recorded.state, "COMPLETED");
    bazaar_.change({});
    return bazaar_.rerun(recorded.recording);
  }

  Bazaar bazaar_{{.charge = {Decision::succeeds, Decision::refuses, Decision::succeeds}}};
};

TEST_F(PaidTooEarly, TheWebhookStillArrivesAndShipKeepsItsRecordedAnswers) {
  const auto rerun = rerun_fixed({{1min, 0}});
  EXPECT_THAT(reports_of(rerun), ::testing::AllOf(HasSubstr("FinishCharge on a command\n    recorded: nothing\n"
                                                            "    now:      Charged\n"),
                                                  HasSubstr("shipping: 1 same\n"), Not(HasSubstr("does not run"))));
  EXPECT_EQ(bazaar_.predict(rerun).kind, Prediction::Kind::same_ending);
  EXPECT_EQ(bazaar_.predict(rerun, {"order", "payment"}).reason, "shipping takes Charged, and was not rerun");
}

TEST_F(PaidTooEarly, AWebhookAfterTheTimeoutDoesNotCompleteTheOrder) {
  const auto rerun = rerun_fixed({{20min, 0}});
  quadrille::cases::EndingTally tally(10);
  tally.add(bazaar_.forecast(rerun));
  EXPECT_EQ(tally.as_text(),
            "1 of 1 saga: COMPLETED -> CANCELLED\n"
            "  key: 1\n"
            "  first difference: payment.Charge on Placed: Charged -> Pending\n")
      << reports_of(rerun);
}

TEST_F(PaidTooEarly, ACancellationThatCameTooLateIsNowInTime) {
  auto one = rerun_fixed({{1min, std::nullopt}, {1min, 0}}).saga;
  EXPECT_EQ(bazaar_.predict(bazaar_.rerun(one)).predicted, "CANCELLED");
  for (auto& record : *one.mutable_header()->mutable_step_record())
    if (record.has_skipped()) record.clear_command();
  const auto without_content = bazaar_.predict(bazaar_.rerun(one));
  EXPECT_EQ(without_content.kind, Prediction::Kind::cannot_tell);
  EXPECT_THAT(without_content.reason, HasSubstr("RequestCancel needs the content of a command"));
}

TEST_F(PaidTooEarly, ACancellationAfterTheWebhookIsStillTooLate) {
  const auto rerun = rerun_fixed({{1min, 0}, {1min, std::nullopt}});
  EXPECT_EQ(bazaar_.predict(rerun).kind, Prediction::Kind::same_ending) << reports_of(rerun);
}

/// What the runtime writes into its step records, and what a rerun makes of that.
class RecordedOutcomes : public ::testing::Test {
 protected:
  using StepRecord = quadrille::control::v1::StepRecord;
  using Case = quadrille::casefile::v1::Case;

  RecordedOutcomes() {
    payment_.decisions = &decisions_;
    shipping_.decisions = &decisions_;
  }

  void open() {
    for (auto* role : {&order_role_, &payment_role_, &shipping_role_}) world_.add(*role, 1);
  }

  std::string buy(const std::string& id) {
    Buy order;
    order.set_id(id);
    auto saga = world_.command(order);
    world_.settle();
    return saga;
  }

  /// The second of two orders waits for the step limit, and is cancelled meanwhile. Shipping is away until then, since
  /// its refusal would let Refund overrule Charge before the queue could skip it.
  Case cancel_a_queued_order() {
    payment_role_.step_limits["Charge"].rate = 0.01;
    open();
    auto& shipping = *world_.instances().back();
    world_.stop(shipping, true);
    buy("1");
    const auto saga = buy("2");
    CancelSale cancel;
    cancel.set_id("2");
    static_cast<void>(world_.try_command(cancel));
    world_.advance(5min);
    world_.start(shipping);
    world_.advance(1min);
    return case_of(saga);
  }

  Case case_of(const std::string& saga) {
    Case one;
    one.mutable_header()->set_saga_id(saga);
    for (const auto& store : world_.stores)
      for (const auto& record : store.committed().step_records)
        if (record.saga_id == saga) one.mutable_header()->add_step_record()->ParseFromString(record.bytes);
    for (const auto& event : world_.recorded(saga)) *one.add_event() = quadrille::casefile::to_recorded(event);
    return one;
  }

  static std::vector<StepRecord> skips_in(const Case& one) {
    std::vector<StepRecord> skips;
    std::ranges::copy_if(one.header().step_record(), std::back_inserter(skips), &StepRecord::has_skipped);
    return skips;
  }

  std::vector<std::string> rerun_steps(const Case& one) {
    const auto report = quadrille::rerun::Rerunner(payment_).run(one);
    std::vector<std::string> steps;
    for (const auto& run : report.run()) steps.push_back(run.step());
    return steps;
  }

  Decisions decisions_;
  TabledOrder order_;
  TabledPayment payment_;
  TabledShipping shipping_;
  quadrille::testing::Role order_role_{order_};
  quadrille::testing::Role payment_role_{payment_};
  quadrille::testing::Role shipping_role_{shipping_};
  quadrille::SystemClock clock_;
  quadrille::memory::MemoryStore no_tables_{clock_};
  patterns::RecordingWorld world_{no_tables_};
};

TEST_F(RecordedOutcomes, TellAWaitFromAFailureWhateverTheirTexts) {
  int attempts = 0;
  payment_.before_charge = [&] {
    if (++attempts == 1) throw quadrille::NotYet("the card is locked");
    if (attempts == 2) throw std::runtime_error("the bank says not yet: try again");
  };
  open();
  const auto saga = buy("1");
  world_.advance(1min);
  const auto one = case_of(saga);
  std::vector<StepRecord::Outcome> outcomes;
  for (const auto& record : one.header().step_record())
    if (record.step() == "Charge") outcomes.push_back(record.outcome());
  EXPECT_THAT(outcomes, ElementsAre(StepRecord::NOT_YET, StepRecord::FAILED, StepRecord::RETURNED));
}

TEST_F(RecordedOutcomes, NameASupersededStepAndItsCancellation) {
  const auto one = cancel_a_queued_order();
  const auto skips = skips_in(one);
  ASSERT_EQ(skips.size(), 1U);
  const auto& record = skips.front();
  EXPECT_EQ(record.outcome(), StepRecord::SUPERSEDED);
  EXPECT_EQ(record.skipped().step(), "Charge");
  EXPECT_EQ(record.skipped().cause_id(), one.event(0).id());
  EXPECT_EQ(record.skipped().superseded_by(), one.event(1).id());
  EXPECT_EQ(record.step() + record.unobserved_step() + record.cause_id() + record.error(), "")
      << "release 0.6.0 would take it for a run";
  EXPECT_THAT(rerun_steps(one), ElementsAre("Refund"));
}

TEST_F(RecordedOutcomes, LetASupersededStepRunIfItsCancellationIsGone) {
  const auto one = quadrille::cases::vary(cancel_a_queued_order(), "payment",
                                          {{quadrille::cases::Change::Kind::drop, "OrderCancelRequested"}});
  EXPECT_THAT(rerun_steps(one), ::testing::Contains("Charge"));
}

TEST_F(RecordedOutcomes, AreNotNeededForACancelledStepThatIsStillQueued) {
  auto one = cancel_a_queued_order();
  auto& records = *one.mutable_header()->mutable_step_record();
  records.erase(std::ranges::find_if(records, &StepRecord::has_skipped));
  EXPECT_THAT(rerun_steps(one), ::testing::UnorderedElementsAre("Charge", "Refund")) << "it may be in flight";
  one.mutable_header()->set_ended(true);
  EXPECT_THAT(rerun_steps(one), ElementsAre("Refund"));
}

TEST_F(RecordedOutcomes, HaveARefusedCommandWithItsContent) {
  open();
  const auto saga = buy("1");
  CancelSale cancel;
  cancel.set_id("1");
  cancel.set_reason("Ada has moved");
  static_cast<void>(world_.try_command(cancel));
  const auto skips = skips_in(case_of(saga));
  ASSERT_EQ(skips.size(), 1U);
  EXPECT_EQ(skips.front().outcome(), StepRecord::REFUSED);
  EXPECT_EQ(skips.front().skipped().step(), "RequestCancel");
  EXPECT_EQ(skips.front().command(), cancel.SerializeAsString());
}

TEST(RecordedResend, IsLeftOutOfARerun) {
  orchestrated::checkout::CheckoutService checkout;
  orchestrated::till::TillService till;
  orchestrated::shelf::ShelfService shelf;
  orchestrated::parcels::ParcelsService parcels;
  using quadrille::testing::Role;
  std::array roles{Role(checkout), Role(till), Role(shelf), Role(parcels)};
  quadrille::SystemClock clock;
  quadrille::memory::MemoryStore no_tables(clock);
  patterns::RecordingWorld world(no_tables);
  for (auto& role : roles) world.add(role);
  for (const auto& [owner, resource] : {std::pair{"till", "account/ada"}, {"shelf", "item/clock"}}) {
    const auto opening = world.actor(owner).store.begin();
    ASSERT_TRUE(opening->quantities().add(resource, 1000));
    opening->commit();
  }
  world.settle();

  // The parcel service is away until the checkout has sent its command again.
  auto& away = *world.instances().back();
  world.stop(away, true);
  orchestrated::checkout::v1::StartCheckout order;
  order.set_order_id("1");
  order.set_customer_id("ada");
  order.set_item("clock");
  order.set_quantity(1);
  order.set_amount_cents(500);
  const auto saga = world.command(order);
  world.advance(2min);
  world.start(away);
  world.advance(1s);

  quadrille::casefile::v1::Case one;
  one.mutable_header()->set_saga_id(saga);
  for (const auto& event : world.recorded(saga)) *one.add_event() = quadrille::casefile::to_recorded(event);
  for (const auto& record : world.stores.back().committed().step_records)
    one.mutable_header()->add_step_record()->ParseFromString(record.bytes);
  ASSERT_GT(one.header().step_record_size(), 1);
  EXPECT_EQ(one.header().step_record(1).outcome(), quadrille::control::v1::StepRecord::RESENT);
  const auto report = quadrille::rerun::Rerunner(parcels).run(one);
  EXPECT_EQ(report.run_size(), 1) << quadrille::casefile::as_text(report);
}

}  // namespace
}  // namespace bazaar
