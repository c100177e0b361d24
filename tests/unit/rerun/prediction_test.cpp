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

#include <random>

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
  Inputs recorded_inputs;  ///< without the commands that have found no saga to record them in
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

  /// Runs one order on the runtime, in memory and in virtual time.
  Outcome sell(const Inputs& inputs) {
    quadrille::SystemClock clock;
    quadrille::memory::MemoryStore no_tables(clock);
    patterns::RecordingWorld world(no_tables);
    for (auto& role : roles_) world.add(role);
    if (!contracts_) contracts_.emplace(model_ = world.model());
    Outcome outcome{{}, "", {inputs.card, inputs.item, {}}};
    Buy buy;
    buy.set_id("1");
    buy.set_card(inputs.card);
    buy.set_item(inputs.item);
    const auto saga = world.command(buy);
    auto delay = 0min;
    for (const auto& command : inputs.commands) {
      world.advance(command.delay, skips_retries);
      delay += command.delay;
      const auto records = records_of(world).size();
      send(world, command, inputs.item);
      if (records_of(world).size() == records) continue;
      outcome.recorded_inputs.commands.push_back({std::exchange(delay, 0min), command.notice_status});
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

std::set<std::string> failed_steps(const quadrille::casefile::v1::Case& recording) {
  std::set<std::string> steps;
  for (const auto& record : recording.header().step_record())
    if (!record.error().empty()) steps.insert(record.participant() + "." + record.step());
  return steps;
}

/// A program, inputs, and the same program with another decision of one step for those inputs.
struct GeneratedChange {
  explicit GeneratedChange(std::uint32_t seed) : random(seed) {
    for (auto* table : {&before.charge, &before.finish, &before.ship}) table->at(draw(3)) = draw_decision();
    inputs = {draw(3), draw(3), {}};
    constexpr std::array delays{1min, 4min, 17min};  // the saga times out after 15 minutes
    for (auto left = 1 + draw(3); left > 0; --left)
      inputs.commands.push_back({delays.at(draw(3)), draw(5) == 0 ? std::nullopt : std::optional(draw(3))});
    after = before;
    const auto first_status = inputs.commands.front().notice_status.value_or(0);
    const std::array entries{&after.charge.at(inputs.card), &after.charge.at(inputs.card),
                             &after.finish.at(first_status), &after.ship.at(inputs.item)};
    auto& entry = *entries.at(draw(4));
    for (const auto old = entry; entry == old;) entry = draw_decision();
  }

  std::uint32_t draw(std::uint32_t end) { return static_cast<std::uint32_t>(random() % end); }
  Decision draw_decision() { return draw(8) == 0 ? Decision::throws : static_cast<Decision>(draw(3)); }

  std::mt19937 random;
  Decisions before;
  Decisions after;
  Inputs inputs;
};

/// QUADRILLE_DESIGNS=N tries more seeds.
TEST(PredictedEnding, IsThatOfARealRunOfTheChangedProgram) {
  const char* wanted = std::getenv("QUADRILLE_DESIGNS");  // NOLINT(concurrency-mt-unsafe)
  const auto seeds = wanted == nullptr ? 60 : std::stoi(wanted);
  std::map<Prediction::Kind, int> counts;
  Bazaar bazaar({});
  for (int seed = 1; seed <= seeds; ++seed) {
    const GeneratedChange change(static_cast<std::uint32_t>(seed));
    bazaar.change(change.before);
    // A second run ends with the last recorded input, as the knowledge of a rerun does.
    const auto recorded = bazaar.sell(bazaar.sell(change.inputs).recorded_inputs);
    bazaar.change(change.after);
    const auto real = bazaar.sell(recorded.recorded_inputs);
    const auto rerun = bazaar.rerun(recorded.recording);
    const auto prediction = bazaar.predict(rerun);
    SCOPED_TRACE("seed " + std::to_string(seed) + "\n" + reports_of(rerun));
    ++counts[prediction.kind];
    if (prediction.kind == Prediction::Kind::step_fails) {
      EXPECT_THAT(failed_steps(real.recording), ::testing::Contains(prediction.reason));
    } else if (prediction.kind != Prediction::Kind::cannot_tell) {
      EXPECT_EQ(prediction.predicted, real.state);
    }
  }
  EXPECT_GT(counts[Prediction::Kind::other_ending], seeds / 10);
  EXPECT_LT(counts[Prediction::Kind::cannot_tell], seeds / 3);
}

TEST(PredictedEnding, IsNotKnownIfTheFixReleasesAMessageThatWasBlocked) {
  Bazaar bazaar({.charge = {Decision::throws, Decision::throws, Decision::throws}});
  const auto recorded = bazaar.sell({2, 0, {{1min, std::nullopt}}});
  bazaar.change({});
  EXPECT_EQ(bazaar.predict(bazaar.rerun(recorded.recording)).reason,
            "payment.Refund had not run yet when the saga was read");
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
  tally.add_changed(rerun, bazaar_.predict(rerun));
  EXPECT_EQ(tally.as_text(),
            "1 of 1 saga: COMPLETED -> CANCELLED\n"
            "  key: 1\n"
            "  first difference: payment.Charge on Placed: Charged -> Pending\n")
      << reports_of(rerun);
}

TEST_F(PaidTooEarly, ACancellationThatCameTooLateMayNowBeInTime) {
  const auto prediction = bazaar_.predict(rerun_fixed({{1min, std::nullopt}, {1min, 0}}));
  EXPECT_EQ(prediction.kind, Prediction::Kind::cannot_tell);
  EXPECT_THAT(prediction.reason, HasSubstr("RequestCancel needs the content of a command that came too late"));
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
  auto one = cancel_a_queued_order();
  one.mutable_header()->add_dropped_event(one.event(1).id());
  EXPECT_THAT(rerun_steps(one), ::testing::Contains("Charge"));
}

TEST_F(RecordedOutcomes, AreInferredForAnEndedSagaOfAnEarlierRelease) {
  auto one = cancel_a_queued_order();
  const auto records = one.header().step_record();
  one.mutable_header()->clear_step_record();
  for (auto record : records) {
    record.clear_outcome();
    if (!record.has_skipped()) *one.mutable_header()->add_step_record() = record;
  }
  EXPECT_THAT(rerun_steps(one), ::testing::UnorderedElementsAre("Charge", "Refund")) << "it may be in flight";
  one.mutable_header()->set_ended(true);
  EXPECT_THAT(rerun_steps(one), ElementsAre("Refund"));
}

TEST_F(RecordedOutcomes, NameARefusedCommandWithoutItsContent) {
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
  EXPECT_THAT(skips.front().SerializeAsString(), Not(HasSubstr("Ada")));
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
