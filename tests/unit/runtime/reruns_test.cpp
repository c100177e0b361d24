// Which jobs run again after an error in a step's SQL or in their batch, and when that becomes a failure.
#include "core/busy.hpp"
#include "unit/runtime/engine_bench.hpp"

namespace quadrille::scripted {
namespace {

using ::testing::HasSubstr;

class Reruns : public EngineBench {
 protected:
  /// A job whose first run has deferred these changes.
  static Job decided(const std::string& key, std::vector<runtime::ResourceUse> changes) {
    auto one = job(key);
    one->result.set_decision({.deferred = {.resources = std::move(changes)}});
    return one;
  }
  static runtime::ResourceUse adding(const std::string& resource) {
    return {.resource = resource, .amount = 1, .result = 1};
  }
  void fail_next_commit(const std::function<void()>& fail) {
    memory_.on_moment([once = fail](memory::MemoryStore::Moment moment) mutable {
      if (moment == memory::MemoryStore::Moment::before_commit && once) std::exchange(once, nullptr)();
    });
  }
  /// The first run of Charge makes two calls, and a rival then changes the row that it has read. `rest` ends each run.
  void charge_with_changed_row(const std::string& sale, bool calls_again,
                               const std::function<bool(Step&, bool is_first)>& rest) {
    store_.script = {};
    kiosk_.on_charge = [&](Step& step) {
      const auto cents = step.sql(lookup, Texts{"ada"}).at(0).at(0).value_or("");
      step.execute(update, "ada");
      step.keep_changes();
      step.call("charge", [](const auto&) {}, {.keeps_keys = std::chrono::hours(6)});
      if (cents == "5" || calls_again)
        step.call("tax on " + cents, [](const auto&) {}, {.keeps_keys = std::chrono::hours(6)});
      if (cents == "5") fail_next_commit([] { throw Conflict("a rival has won"); });
      store_.script.rows = {{"9"}};
      return rest(step, cents == "5");
    };
    run({delivery(opened(sale))});
  }
};

TEST_F(Reruns, ConflictsAreNoFailedAttempts) {
  int conflicts = 0;
  store_.script.on = [&](const std::string& word) {
    if (word != "update" || ++conflicts > 150) return;
    if (conflicts % 2 == 0) throw Conflict("at a statement");
    fail_next_commit([] { throw Conflict("at the commit"); });
  };
  kiosk_.on_charge = [](Step& step) { return step.query(update).empty(); };
  run({delivery(opened("a"))});
  for (int round = 0; round < 200; ++round) pass(20ms);
  EXPECT_EQ(recorded(), Texts{"Charged"});
  EXPECT_EQ(logged("step Charge keeps conflicting"), 1);
  EXPECT_GE(metric("reason=\"conflict\""), 50);
}

TEST_F(Reruns, ARunAfterACallAsksNoProviderAgain) {
  Texts asked;
  const std::string long_answer(100'000, 'x');
  kiosk_.on_charge = [&](Step& step) {
    step.query(lookup);
    EXPECT_EQ(step.read("rate", [&] { return asked.emplace_back("rate"); }), "rate");
    step.query(lookup);
    EXPECT_EQ(step.call("report", [&](const auto&) { return asked.emplace_back("report"), long_answer; }), long_answer);
    try {
      step.call("charge", [&](const auto&) { throw Error(Disposition::park, asked.emplace_back("charge")); });
    } catch (const Error& error) {
      step.execute(update, error.what());
    }
    return true;
  };
  run({delivery(opened("a"))});
  EXPECT_EQ(recorded(), Texts{"Charged"});
  EXPECT_EQ(asked, (Texts{"rate", "report", "charge"}));
  EXPECT_EQ(metric("reason=\"read_before_call\""), 2);
  EXPECT_EQ(runtime::unknown_calls(*memory_.begin(), clock_.now() + 1h, 9).size(), 0U);
}

TEST_F(Reruns, TheFunctionOfACallMayQueryAndChangeNothing) {
  int mails = 0;
  kiosk_.on_charge = [&](Step& step) {
    step.query(lookup);
    step.call_once("mail", [&](const auto&) {
      step.query(lookup);
      if (step.key() == "writes") step.execute(update);
      if (step.key() == "gives") step.give("pens", 1);
      ++mails;
    });
    step.execute(update);
    return true;
  };
  run({delivery(opened("queries")), delivery(opened("writes")), delivery(opened("gives"))});
  EXPECT_THAT(recorded(), ::testing::UnorderedElementsAre("Charged", "StepStuck", "StepStuck"));
  EXPECT_EQ(mails, 1);
  for (const auto* id : {"writes@1", "gives@1"})
    EXPECT_THAT(pending(id).reason, HasSubstr("make the change after step.call()"));
}

TEST_F(Reruns, ARunThatTakesAnotherPathGetsNoResultOfACallThatItHasNotMade) {
  int charges = 0;
  kiosk_.on_charge = [&](Step& step) {
    const auto charge = [&] { step.call("charge", [&](const auto&) { ++charges; }); };
    if (std::get<0>(step.query<int>(lookup).at(0)) == 5)
      step.read("rate", [] {});
    else
      charge();
    charge();
    store_.script.rows = {{"9"}};
    step.execute(update);
    return true;
  };
  run({delivery(opened("a"))});
  EXPECT_EQ(recorded(), Texts{"Charged"});
  EXPECT_EQ(charges, 2);
}

TEST_F(Reruns, ARunAfterACallTakesNoSecondShareOfARate) {
  settings_.step_limits["Charge"].rate = 1;
  kiosk_.on_charge = [](Step& step) {
    step.query(lookup);
    step.call("charge", [](const auto&) {});
    step.execute(update);
    return true;
  };
  run({delivery(opened("a")), delivery(opened("b"))});
  EXPECT_EQ(recorded(), Texts{"Charged"});
  pass(1s);
  EXPECT_EQ(recorded(), (Texts{"Charged", "Charged"}));
}

TEST_F(Reruns, ALockTimeoutRepeatsTheRunEvenIfTheStepCatchesIt) {
  settings_.tuning.free_busy_runs = 1;
  store_.script.on = [](const std::string& word) {
    if (word == "update") throw Busy("the row is locked");
  };
  kiosk_.on_charge = [](Step& step) {
    try {
      step.sql(lookup, {});
      step.sql(update, {});
    } catch (const Error&) {
      return false;
    }
    return true;
  };
  run({delivery(opened("a"))});
  pass(99ms);
  EXPECT_EQ(kiosk_.charged.size(), 1U);
  EXPECT_EQ(logged("step Charge has waited too long for a lock or a connection, and runs again: the row is locked"), 1);
  store_.take_trace();
  pass(1ms);
  EXPECT_THAT(store_.take_trace(), HasSubstr("select update"));
  pass(200ms);
  EXPECT_EQ(pending("a@1").reason, "the row is locked");
  EXPECT_EQ(pending("a@1").attempts, 1U);
  EXPECT_EQ(recorded(), Texts());
}

TEST_F(Reruns, AfterAConflictACallMayBeLeftOutButNeitherChangedNorReversed) {
  charge_with_changed_row("a", false, [](Step&, bool) { return true; });
  EXPECT_EQ(recorded(), Texts{"Charged"});
  const auto listed = runtime::unknown_calls(*memory_.begin(), clock_.now(), 9);
  ASSERT_EQ(listed.size(), 1U);
  EXPECT_EQ(listed.front().request, "tax on 5");

  charge_with_changed_row("b", true, [](Step&, bool) { return true; });
  charge_with_changed_row("c", false, [](Step&, bool is_first) { return !is_first; });
  for (const auto* id : {"b@1", "c@1"}) {
    EXPECT_EQ(pending(id).state, Waiting::parked) << id;
    EXPECT_THAT(pending(id).reason, HasSubstr("the step has run again after its call")) << id;
  }
}

TEST_F(Reruns, ALockedResourceRepeatsOnlyItsUsers) {
  const auto pens = decided("a", {adding("pens"), adding("pens")});
  const auto inks = decided("b", {adding("inks")});
  fail_next_commit([] { throw Busy("pens is locked", "pens"); });
  run({pens, inks});
  EXPECT_EQ(memory_.resources()["inks"].total, 1);
  EXPECT_FALSE(pens->is_finished);
  pass(100ms);
  EXPECT_EQ(pens->runs, 1);
  EXPECT_EQ(inks->runs, 0);

  const auto delayed = decided("c", {adding("inks")});
  fail_next_commit([] { throw Busy("a table is locked"); });
  run({delayed});
  EXPECT_EQ(logged("batch of 1 not committed, retrying: a table is locked"), 1);
  pass(100ms);
  EXPECT_EQ(delayed->runs, 0);
  EXPECT_EQ(memory_.resources()["inks"].total, 2);
}

TEST_F(Reruns, AStaleBalanceCountsOnlyAgainstJobsThatHaveDeferredSomething) {
  settings_.tuning.commits_before_blame = 1;
  const auto user = decided("a", {adding("pens")});
  const auto other = decided("b", {});
  fail_next_commit([] { throw StaleBalance(); });
  run({user, other});
  EXPECT_EQ(user->runs, 1);
  EXPECT_FALSE(other->retries.is_suspected(settings_.tuning));
  EXPECT_TRUE(other->is_finished);
}

TEST_F(Reruns, AFailedWriteIsTheFaultOfItsJobUnlessThatReliesOnPredictions) {
  const runtime::Deferred failing{.writes = {[](Transaction&) { throw Error(Disposition::park, "taken"); }}};
  auto predicting = failing;
  predicting.resources = {adding("pens")};
  const auto blamed = job("a");
  const auto repeated = job("b");
  blamed->result.set_decision({.deferred = failing});
  repeated->result.set_decision({.deferred = predicting});
  run({blamed, repeated});
  EXPECT_EQ(reason_of(blamed), "taken");
  EXPECT_EQ(blamed->runs, 0);
  EXPECT_EQ(reason_of(repeated), "");
  EXPECT_EQ(repeated->runs, 1);
}

TEST_F(Reruns, AWrongSetUpStopsTheInstanceUnlessAClientOrAProviderHasMetIt) {
  const auto fails = [this](const Job& one) {
    one->run = [](runtime::UnitOfWork&) { throw Error(Disposition::stop, "no such table"); };
    run({one});
    return logged("stops: no such table");
  };
  EXPECT_EQ(fails(job("a", commands())), 0);
  EXPECT_EQ(fails(std::make_shared<ScriptedJob>(runtime::Job::Description{.id = "n", .key = "b", .is_notice = true})),
            0);
  const auto message = job("c");
  EXPECT_EQ(fails(message), 1);
  EXPECT_TRUE(message->is_finished && message->result.is_cancelled());
  EXPECT_EQ(attempt("c").starts, 0U);
  const auto next = job("d");
  run({next});
  EXPECT_EQ(next->runs, 0);

  fail_next_commit([] { throw Error(Disposition::stop, "no such column"); });
  run({decided("e", {})});
  EXPECT_EQ(logged("stops: no such column"), 1);
}

}  // namespace
}  // namespace quadrille::scripted
