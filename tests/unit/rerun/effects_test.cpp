// How a rerun answers and compares the calls, takes and failures of a step.
#include "quadrille/provider.hpp"
#include "quadrille/testing/provider.hpp"
#include "replay/cases/forecast.hpp"
#include "replay/cases/program.hpp"
#include "replay/rerun/bench.hpp"
#include "replay/rerun/effect_comparison.hpp"
#include "replay/rerun/variation.hpp"
#include "unit/rerun/in_process.hpp"
#include "unit/rerun/parsed.hpp"
#include "unit/rerun/scripted_bazaar.hpp"

namespace bazaar::scripted {
namespace {

using quadrille::Disposition;
using quadrille::rerun::Rerunner;

class RerunEffects : public ScriptedBazaar {
 protected:
  std::string changed(const Script& before, const Script& now) { return outline(ship_.run(record_ship(before, now))); }

  Rerunner ship_{shipping_};
};

TEST_F(RerunEffects, AreDifferentIfOneIsOmittedAddedOrMoved) {
  const std::string different = "Ship different: Shipped -> Shipped | ";
  EXPECT_EQ(changed({take(2), ask("rate")}, {take(2), ask("rate", refusal)}), "Ship same: Shipped -> Shipped");
  EXPECT_EQ(changed({take(2), give(1), give(3)}, {take(2)}), different + "- add(stock, 1) | - add(stock, 3)");
  EXPECT_EQ(changed({take(2)}, {take(2), give(1)}), different + "+ add(stock, 1)");
  EXPECT_EQ(changed({ask("rate"), give(1), give(2)}, {give(2), give(1), ask("rate")}),
            different + "~ add(stock, 2) now precedes call(rate)");
}

TEST_F(RerunEffects, ATakeIsNotCheckedIfItsStepHasChangedTheBalanceAgainstIt) {
  const auto is_in_doubt = [&](const Script& before, const Script& now) {
    return changed(before, now).contains("after the step has changed its resource differently");
  };
  EXPECT_TRUE(is_in_doubt({give(5), take(9)}, {take(9)}));
  EXPECT_TRUE(is_in_doubt({give(5), take(9)}, {take(9), give(5)}));
  EXPECT_TRUE(is_in_doubt({take(9)}, {give(5), take(9)}));
  EXPECT_FALSE(is_in_doubt({take(2)}, {give(5), take(2)}));
  EXPECT_FALSE(is_in_doubt({give(5), take(9)}, {give(5), take(9)}));
}

TEST_F(RerunEffects, AreDifferentIfOnlyOneRunUndoesThem) {
  const Action keep = [](Step& step) { return step.keep_changes(), false; };
  const Action undo = [](Step& step) { return step.undo_changes(), false; };
  const std::string different = "Ship different: Refused -> Refused | ~ add(stock, 1) ";
  EXPECT_EQ(changed({give(1), keep}, {give(1), undo}), different + "is now undone");
  EXPECT_EQ(changed({give(1), undo}, {give(1), keep}), different + "now stays");
  EXPECT_EQ(changed({give(1), undo}, {give(1), undo}), "Ship same: Refused -> Refused");

  auto older = record_ship({take(1), refusal}, {take(1), refusal});
  record_of(older, "Ship").mutable_effect(0)->clear_is_undone();
  EXPECT_EQ(outline(ship_.run(older)), "Ship same: Refused -> Refused");
}

TEST_F(RerunEffects, AChangedTakeIsGrantedUnlessTheRecordHasARefusedOne) {
  const std::string open =
      " | unchecked whether a new or changed add finds enough of its resource available; assumed: ";
  const std::string instead = "Ship different: Shipped -> Shipped | - add(stock, -2) | + add(stock, ";
  EXPECT_EQ(changed({take(2)}, {take(1)}), instead + "-1)");
  EXPECT_EQ(changed({take(2)}, {take(3)}), instead + "-3)" + open + "yes");
  EXPECT_EQ(changed({take(9)}, {take(9)}), "Ship same: Refused -> Refused");
  EXPECT_EQ(changed({take(9)}, {take(1)}),
            "Ship different: Refused -> Refused | - add(stock, -9) | + add(stock, -1)" + open + "no");
  EXPECT_EQ(changed({refusal}, {take(9), refusal}),
            "Ship different: Refused -> Refused | + add(stock, -9)" + open + "yes");
}

TEST_F(RerunEffects, OnlyASmallerTakeInPlaceOfAGrantedOneIsSure) {
  const auto guess = [](const std::string& recorded, const std::vector<std::string>& calls) {
    const auto record = quadrille::parsed<StepRecord>(recorded);
    quadrille::rerun::EffectComparison comparison(record);
    quadrille::control::v1::Effect call;
    for (const auto& text : calls) comparison.match(call = quadrille::parsed<decltype(call)>(text));
    const std::string answer = comparison.assume_refusal(call, false) ? "refused" : "granted";
    return answer + std::string(comparison.unchecked().size(), '?');
  };
  const std::string one = "function: 'add' argument: ['a', '-1']";
  const std::string two = "effect { function: 'add' argument: ['a', '-2'] ";
  const std::string granted = two + "number: 1 }";
  EXPECT_EQ(guess(granted, {one}), "granted");
  EXPECT_EQ(guess(granted + two + "}", {one}), "granted");
  EXPECT_EQ(guess(granted + "truncated: true", {one}), "granted?");
  EXPECT_EQ(guess(granted, {"function: 'add' argument: ['b', '-1']"}), "granted?");
  EXPECT_EQ(guess(granted, {"function: 'hold' argument: ['a', '1']"}), "granted?");
  EXPECT_EQ(guess(granted, {one, one}), "granted?");
  EXPECT_EQ(guess(two + "number: 1 exception: RETRY }", {one}), "granted?");
  EXPECT_EQ(guess(two + "number: 1 redacted_argument: 0 }", {one}), "granted??");
  EXPECT_EQ(guess(two + "number: 1 redacted_result: true }", {one}), "granted?");
  EXPECT_EQ(guess("effect { function: 'hold' argument: ['a', '-2'] number: 1 }", {one}), "granted?");
  EXPECT_EQ(guess("effect { function: 'hold' argument: ['a', '2'] }", {one}), "refused?");
  EXPECT_EQ(guess("effect { function: 'release' argument: 'a' }", {one}), "granted?");
}

TEST_F(RerunEffects, OnlyCommittedWritesInAnotherOrderChangeATable) {
  namespace rerun = quadrille::rerun;
  const Rerunner payment(payment_);
  const auto has_changes = [&](const std::string& step, const std::string& more, bool is_earlier, bool is_done) {
    const auto record = quadrille::parsed<StepRecord>("effect { function: 'sql' argument: 'DELETE FROM a' } " + more);
    rerun::Plan plan;
    plan.items.resize(2);
    auto& writer = plan.items.at(is_earlier ? 0 : 1);
    auto& run = writer.run.emplace();
    run.step = &payment.part().step(step);
    run.record = &record;
    rerun::OwnTables tables(nullptr);
    rerun::note_other_order(plan, &plan.items.at(is_earlier ? 1 : 0), {is_done ? &writer : nullptr}, tables);
    return tables.has_changes();
  };
  for (const bool is_earlier : {false, true}) {
    EXPECT_FALSE(has_changes("Charge", "", is_earlier, is_earlier));
    EXPECT_TRUE(has_changes("Charge", "", is_earlier, !is_earlier));
  }
  EXPECT_FALSE(has_changes("Charge", "error: 'busy'", true, false));
  EXPECT_FALSE(has_changes("FinishCharge", "", true, false)) << "a repeated notice";
  EXPECT_TRUE(has_changes("FinishCharge", "event_id: 'e'", true, false));
}

TEST_F(RerunEffects, AreSummedUnlessTheirStepRefusesOrThrows) {
  const auto sums = [&](const Script& script) {
    return quadrille::casefile::sums_text(ship_.run(record_ship(script, script)));
  };
  EXPECT_EQ(sums({take(4), give(1)}), "  at the end    stock  held 0, taken 0, added -3\n");
  EXPECT_EQ(sums({take(4), take(2)}), "");
  EXPECT_EQ(sums({take(4), fail()}), "");
  const auto report = ship_.run(record_ship({take(4), take(2)}, {take(4), take(2)}));
  std::vector<std::pair<std::int64_t, bool>> wanted;
  for (const auto& one : report.run().at(0).wanted()) wanted.emplace_back(one.amount(), one.granted());
  EXPECT_THAT(wanted, ::testing::ElementsAre(::testing::Pair(4, true), ::testing::Pair(2, false)));
}

TEST_F(RerunEffects, AChangedRequestGetsTheAnswerOfOneOfItsKindAsAGuess) {
  const std::string replaced = " | - call(rate A) | + call(rate B)";
  const std::string guess = " | unchecked the answer to a changed request; the recorded request's answer is used";
  const std::string stopped = " | needs the answer to an outside call";
  EXPECT_EQ(changed({ask("rate A", refusal)}, {ask("rate B")}),
            "Ship different: Refused -> Refused" + replaced + guess);
  EXPECT_EQ(changed({ask("rate A")}, {ask("size A")}),
            "Ship different: Shipped -> could not be checked | - call(rate A) | + call(size A)" + stopped);
  EXPECT_EQ(changed({ask("rate A")}, {ask("rate B"), ask("rate C")}),
            "Ship different: Shipped -> could not be checked" + replaced + " | + call(rate C)" + stopped + guess);
  EXPECT_EQ(changed({ask("rate A", fail())}, {ask("rate B")}),
            "Ship different: an error -> could not be checked" + replaced + stopped);
  EXPECT_EQ(changed({ask("rate A")}, {ask("rate B"), fail()}),
            "Ship different: Shipped -> could not be checked" + replaced +
                " | needs the answer to a changed request; with a guess, the step throws: no carrier" + guess);
}

TEST_F(RerunEffects, ANewCallGetsAnEmptyAnswerOnlyForATest) {
  std::string text;
  auto one = record_ship({}, {[&](Step& step) {
                           text = step.read("name", [] { return std::string("real"); });
                           return step.read("count", [] { return 7; }) == 0;
                         }});
  EXPECT_TRUE(ship_.run(one).run().at(0).stopped());
  one.mutable_header()->set_for_test(true);
  EXPECT_EQ(outline(ship_.run(one)),
            "Ship different: Shipped -> Shipped | + call(name) | + call(count) | unchecked the answer to a new call; "
            "the test gives it an empty one, which you can replace in .outside()");
  EXPECT_EQ(text, "{}");
}

TEST_F(RerunEffects, OfFunctionsThatNoLongerExistLeaveTheirRunNotChecked) {
  const auto recorded_as = [&](const std::string& effect) {
    auto one = record_ship({ask("rate")}, {ask("rate")});
    *record_of(one, "Ship").mutable_effect(0) =
        quadrille::parsed<quadrille::control::v1::Effect>("answer: '1' " + effect);
    return outline(ship_.run(one));
  };
  const std::string needs = "Ship not checked: Shipped -> could not be checked | needs ";
  EXPECT_EQ(recorded_as("function: 'calls' argument: 'Charge'"),
            needs + "a recording without `calls`, which a step can no longer use");
  EXPECT_EQ(recorded_as("function: 'idempotency_key'"),
            needs + "a recording without `idempotency_key`, which a step can no longer use");
  EXPECT_EQ(recorded_as("function: 'outside'"), needs + "the request of its outside call");
  EXPECT_EQ(recorded_as("function: 'outside' argument: ''"), needs + "the request of its outside call");
  EXPECT_THAT(recorded_as("function: 'outside' argument: '' redacted_argument: 0"), ::testing::StartsWith("Ship same"));
  EXPECT_EQ(recorded_as("function: 'outside' argument: 'rate'"), "Ship same: Shipped -> Shipped");
}

TEST_F(RerunEffects, AFailureIsNewRepairedOrTheSame) {
  EXPECT_EQ(changed({}, {fail()}), "Ship new error: Shipped -> an error | throws no carrier");
  EXPECT_EQ(changed({fail()}, {}), R"(Ship different: an error -> Shipped | + Shipped {"id":"1"})");
  EXPECT_EQ(changed({fail()}, {fail()}), "Ship same: an error -> an error | throws no carrier");
  EXPECT_EQ(changed({give(1), fail()}, {fail()}),
            "Ship different: an error -> an error | throws no carrier | - add(stock, 1)");
}

TEST_F(RerunEffects, ARecordedExceptionIsThrownAgainWithItsType) {
  std::string caught;
  const auto catching = [&](const Action& answer) -> Action {
    return [&, answer](Step& step) {
      try {
        return ask("rate", answer)(step);
      } catch (const std::exception& error) {
        const auto* ours = dynamic_cast<const quadrille::Error*>(&error);
        caught = ours == nullptr ? "other" : ours->disposition() == Disposition::retry ? "retry" : "park";
        if (typeid(error) == typeid(quadrille::Unknown)) caught = "unknown";
        if (typeid(error) == typeid(quadrille::NotYet)) caught = "not yet";
        throw;
      }
    };
  };
  const std::map<std::string, Action> answers{{"park", fail()},
                                              {"retry", throws(quadrille::Error(Disposition::retry, "busy"))},
                                              {"unknown", throws(quadrille::Unknown("silence"))},
                                              {"not yet", throws(quadrille::NotYet("closed"))},
                                              {"other", throws(std::out_of_range("no such rate"))}};
  for (const auto& [kind, answer] : answers) {
    const auto one = record_ship({catching(answer)}, {catching(refusal)});
    caught.clear();
    const auto run = ship_.run(one).run().at(0);
    EXPECT_EQ(caught, kind);
    EXPECT_EQ(run.verdict(), quadrille::casefile::v1::SAME) << kind;
    EXPECT_EQ(run.error(), run.recorded_error());
    EXPECT_EQ(run.error_is_temporary(), kind != "park") << kind;
  }
}

TEST_F(RerunEffects, AStepThatCaughtAnExceptionOfAnotherTypeIsNotChecked) {
  const Action lenient = [](Step& step) {
    try {
      return ask("rate", throws(std::out_of_range("no such rate")))(step);
    } catch (const std::out_of_range&) {
      return true;
    }
  };
  EXPECT_EQ(changed({lenient}, {lenient}),
            "Ship not checked: Shipped -> could not be checked | needs the answer to an outside call");
}

TEST_F(RerunEffects, AStepSeesItsRecordedTimes) {
  std::vector<std::pair<quadrille::TimePoint, quadrille::TimePoint>> seen;
  shipping_.on_ship = {[&](Step& step) {
    using std::chrono::microseconds;
    seen.emplace_back(time_point_cast<microseconds>(step.trigger_time()), time_point_cast<microseconds>(step.now()));
    if (seen.size() == 1) throw std::runtime_error("busy");
    return true;
  }};
  const auto one = record([](auto& world) { world.advance(1min); });
  ASSERT_EQ(seen.size(), 2U);
  const auto recorded = seen.back();
  ASSERT_LT(recorded.first, recorded.second);
  EXPECT_EQ(ship_.run(one).run().at(0).trigger_time_us(), recorded.first.time_since_epoch().count());
  EXPECT_EQ(seen.size(), 4U);
  EXPECT_EQ(seen.back(), recorded);
}

TEST_F(RerunEffects, AnEndingThatDependsOnTheTimeOfAChangedStepCannotBeTold) {
  namespace cases = quadrille::cases;
  std::optional<std::chrono::system_clock::time_point> start;
  const Action begins = [&](Step& step) { return start = start.value_or(step.now()), true; };
  std::vector<quadrille::Participant*> present{&order_, &payment_, &shipping_};
  const auto ending = [&](const Script& before, const Script& now, std::chrono::seconds ships_within) {
    shipping_.on_ship = {
        [&, ships_within](Step& step) { return step.now() < start.value_or(step.now()) + ships_within; }};
    payment_.on_charge = before;
    const auto one = record();
    payment_.on_charge = now;
    cases::InProcess in_process;
    for (auto* participant : present) in_process.add(*participant);
    auto programs = in_process.programs();
    for (auto& program : programs) program.answers.push_back(cases::parse_answer("risk=1"));
    const quadrille::history::Declared contracts(model_);
    cases::Forecaster forecaster(programs, [&](const Case&) { return &contracts; }, in_process.runner());
    forecaster.add({{one}});
    const auto prediction = std::move(forecaster).finish().at(0).prediction;
    return prediction.predicted + prediction.reason.substr(0, prediction.reason.find(':'));
  };
  const auto slow_call = ask("risk", [this](Step&) { return let_time_pass_(8s), true; });
  EXPECT_EQ(ending({begins, slow_call}, {begins}, 5s), "a race decides its course");
  EXPECT_EQ(ending({begins, slow_call}, {begins}, 60s), "COMPLETED");
  EXPECT_EQ(ending({begins}, {begins, slow_call}, 1s), "a race decides its course");
  EXPECT_EQ(ending({begins}, {begins, slow_call}, 60s), "COMPLETED");
  present.pop_back();
  EXPECT_EQ(ending({begins}, {begins, slow_call}, 1s), "its steps now take another time, and shipping was not rerun");
}

TEST_F(RerunEffects, AnEarlierAttemptThatNowEndsOtherwiseIsNotChecked) {
  const auto after_one = [&](const Action& first, const Action& first_now) {
    const auto only_at_once = [](const Action& action) -> Action {
      return [action](Step& step) { return step.now() > step.trigger_time() || action(step); };
    };
    shipping_.on_ship = {only_at_once(first)};
    const auto one = record([](auto& world) { world.advance(1min); });
    shipping_.on_ship = {only_at_once(first_now)};
    return outline(ship_.run(one));
  };
  const auto busy = throws(std::runtime_error("busy"));
  const auto not_yet = throws(quadrille::NotYet("closed"));
  const std::string same = "Ship same: Shipped -> Shipped";
  EXPECT_EQ(after_one(busy, busy), same);
  EXPECT_EQ(after_one(busy, give(1)), same);
  EXPECT_EQ(after_one(busy, refusal),
            same + " | unchecked a failed attempt, which now returns other events than the last attempt has recorded");
  EXPECT_EQ(after_one(not_yet, not_yet), same);
  EXPECT_EQ(after_one(not_yet, give(1)),
            same + " | unchecked an earlier attempt, which has waited for another event, and now does not");
}

TEST_F(RerunEffects, ARepairedStepDoesNotChangeTheStateOfTheNextRecordedRun) {
  shipping_.on_ship = {throws(std::runtime_error("busy"))};
  const auto one = record([](auto& world) { world.advance(1h, true); });
  EXPECT_EQ(outline(ship_.run(one)), "Ship same: an error -> an error | throws busy\nAbandon same: Refused -> Refused");
  shipping_.on_ship = {};
  EXPECT_EQ(outline(ship_.run(one)), R"(Ship different: an error -> Shipped | + Shipped {"id":"1"}
Abandon same: Refused -> Refused)");
}

TEST_F(RerunEffects, AProviderGetsTheSuppliedAnswerToANewOrChangedRequest) {
  quadrille::testing::FakeProvider fake;
  const quadrille::Provider post("post", {.keeps_keys = std::chrono::hours(6)});
  const auto label = [&](int number) -> Action {
    return [&, number](Step& step) { return !post.post(step, "/labels", {{"n", number}}).is_declined(); };
  };
  fake.sends("/labels").responds("/labels", {.status = 200, .body = "{}"});
  const auto result = [&](Case one, const std::string& answer) {
    if (!answer.empty()) *one.mutable_header()->add_answer() = quadrille::cases::parse_answer(answer);
    const auto run = ship_.run(one).run().at(0);
    return quadrille::casefile::current_result(run) + (run.unchecked().empty() ? " " : "? ") + run.answer_flag();
  };
  const auto changed = record_ship({label(1)}, {label(2)});
  EXPECT_EQ(result(changed, ""), "Shipped? --answer 'post POST /labels=recorded'");
  EXPECT_EQ(result(changed, "post POST /labels=recorded"), "Shipped ");
  EXPECT_EQ(result(changed, "post POST /labels=402 {}"), "Refused ");
  const auto added = record_ship({}, {label(2)});
  EXPECT_EQ(result(added, "post POST /other=200 {}"), "could not be checked --answer 'post POST /labels=STATUS BODY'");
  EXPECT_EQ(result(added, "post=200 {}"), "Shipped ");
  EXPECT_EQ(result(added, "post={}"), "could not be checked ");
}

TEST_F(RerunEffects, AProvidersResponseIsJudgedAgain) {
  using quadrille::ProviderVerdict;
  auto verdict = ProviderVerdict::by_status;
  quadrille::testing::FakeProvider fake;
  const quadrille::Provider post("post", {.keeps_keys = std::chrono::hours(6),
                                          .judge = [&](const quadrille::ProviderResponse&) { return verdict; }});
  shipping_.on_ship = {[&](Step& step) { return !post.post(step, "/labels", {{"n", 1}}).is_declined(); }};
  const std::string judged = R"( | ~ call(post POST /labels {"n":1}) is now judged as )";
  fake.sends("/labels").responds("/labels", {.status = 200, .body = "{}"});
  auto one = record();
  EXPECT_EQ(outline(ship_.run(one)), "Ship same: Shipped -> Shipped");
  verdict = ProviderVerdict::declined;
  EXPECT_EQ(
      outline(ship_.run(one)),
      R"(Ship different: Shipped -> Refused | - Shipped {"id":"1"} | + Refused {"id":"1","reason":"out of stock"})" +
          judged + "declined instead of success");
  record_of(one, "Ship").mutable_effect(0)->clear_response();
  EXPECT_EQ(outline(ship_.run(one)),
            "Ship same: Shipped -> Shipped | note the provider's judge did not run, because the recording lacks the "
            "response");

  verdict = ProviderVerdict::by_status;
  fake.responds("/labels", {.status = 503, .body = "{}"});
  one = record([](auto& world) { world.advance(1min); });
  EXPECT_EQ(outline(ship_.run(one)), "Ship same: Shipped -> Shipped");
  verdict = ProviderVerdict::success;
  EXPECT_EQ(outline(ship_.run(one)), "Ship different: an error -> Shipped" + judged + "success instead of unknown");
  one.mutable_header()->set_keeps_events(true);
  EXPECT_EQ(outline(ship_.run(one)), "Ship same: Shipped -> Shipped");
}

}  // namespace
}  // namespace bazaar::scripted
