// Which jobs run again after an error in a step's SQL or in their batch, and when that becomes a failure.
#include "core/busy.hpp"
#include "unit/runtime/engine_bench.hpp"

namespace quadrille::scripted {
namespace {

using ::testing::StartsWith;

class Reruns : public EngineBench {
 protected:
  /// A job whose first run has deferred these changes.
  static Job decided(const std::string& key, decltype(runtime::Deferred::changes) changes) {
    auto one = job(key);
    one->result.set_decision({.deferred = {.changes = std::move(changes)}});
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
  std::shared_ptr<runtime::DeliveryJob> charge_with_changed_row(const std::string& sale, bool calls_again,
                                                                const std::function<bool(Step&, bool is_first)>& rest) {
    store_.script = {};
    kiosk_.on_charge = [&](Step& step) {
      const auto cents = step.sql(lookup, Texts{"ada"}).at(0).at(0).value_or("");
      step.call("charge", [](const auto&) {}, {.keeps_keys = std::chrono::hours(6)});
      if (cents == "5" || calls_again)
        step.call("tax on " + cents, [](const auto&) {}, {.keeps_keys = std::chrono::hours(6)});
      store_.change();
      step.sql(update, Texts{"ada"});
      return rest(step, cents == "5");
    };
    auto message = delivery(opened(sale));
    run({message});
    return message;
  }
};

TEST_F(Reruns, RowsThatKeepChangingFailTheAttempt) {
  settings_.tuning.free_changed_reads = 2;
  kiosk_.on_charge = [this](Step& step) {
    const auto column = "c" + std::to_string(kiosk_.charged.size());
    step.sql("SELECT sum(" + column + ") FROM funds", {});
    store_.script.rows = {{column}};
    return step.sql(update, {}).empty();
  };
  run({delivery(opened("a"))});
  EXPECT_EQ(kiosk_.charged.size(), 3U);
  EXPECT_EQ(pending("a@1").reason,
            "the rows that the step reads and then writes keep changing; add FOR UPDATE to its query");
  EXPECT_EQ(metric("reason=\"rows_changed\""), 2);
}

TEST_F(Reruns, LaterJobsLockEarlyForSomeRunsAfterARowHasChanged) {
  settings_.tuning.runs_with_early_locks = 2;
  kiosk_.on_charge = [this](Step& step) {
    step.sql(lookup, {});
    store_.change();
    return step.sql("UPDATE funds SET cents = 6 RETURNING cents", {}).size() == 1;
  };
  Texts traces;
  for (const auto* sale : {"a", "b", "c"}) {
    run({delivery(opened(sale))});
    traces.push_back(store_.take_trace());
  }
  EXPECT_EQ(traces, (Texts{"alone lock lock select update! end", "lock select update! end", "alone lock update end"}));
  EXPECT_EQ(logged("step Charge uses a transaction of its own, which is slower than a shared one: write_after_query"),
            1);
}

TEST_F(Reruns, ALockTimeoutRepeatsTheRunEvenIfTheStepCatchesIt) {
  settings_.tuning.free_busy_runs = 1;
  store_.script.on = [](const std::string& word) {
    if (word == "update") throw Busy("the row is locked");
  };
  kiosk_.on_charge = [](Step& step) {
    try {
      step.sql(sum, {});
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
  EXPECT_THAT(store_.take_trace(), StartsWith("await-update turn turn targets"));
  pass(200ms);
  EXPECT_EQ(pending("a@1").reason, "the row is locked");
  EXPECT_EQ(pending("a@1").attempts, 1U);
  EXPECT_EQ(recorded(), Texts());
}

TEST_F(Reruns, AStepThatComesToACallWithTheTurnOfATableRunsAgainWithANarrowOne) {
  kiosk_.on_charge = [](Step& step) {
    step.sql(lookup, {});
    step.sql(insert, {});
    return step.call("charge", [](const auto&) { return true; }, {.keeps_keys = std::chrono::hours(6)});
  };
  run({delivery(opened("a"))});
  EXPECT_EQ(store_.take_trace(), "alone narrow select insert! end");
  EXPECT_EQ(recorded(), Texts{"Charged"});
}

TEST_F(Reruns, AfterAChangedRowACallMayBeLeftOutButNeitherChangedNorReversed) {
  const auto left_out = charge_with_changed_row("a", false, [](Step& step, bool) {
    return step.call("receipt", [](const auto&) { return true; }, {.keeps_keys = std::chrono::hours(6)});
  });
  EXPECT_EQ(left_out->calls.discarded.value_or(runtime::DiscardedRuns()).next_requests,
            std::set<std::string>{"receipt"});
  EXPECT_EQ(recorded(), Texts{"Charged"});
  const auto listed = runtime::unknown_calls(*memory_.begin(), clock_.now(), 9);
  ASSERT_EQ(listed.size(), 1U);
  EXPECT_EQ(listed.front().request, "tax on 5");

  charge_with_changed_row("b", true, [](Step&, bool) { return true; });
  charge_with_changed_row("c", false, [](Step&, bool is_first) { return !is_first; });
  charge_with_changed_row("d", false, [](Step&, bool is_first) {
    if (is_first) throw std::runtime_error("the charge is reversed");
    return true;
  });
  for (const auto* id : {"b@1", "c@1", "d@1"}) {
    EXPECT_EQ(pending(id).state, Waiting::parked) << id;
    EXPECT_THAT(pending(id).reason, StartsWith("rows that the step had read have changed, so it ran again")) << id;
  }
}

TEST_F(Reruns, AFailedStatementRepeatsItsJobAndUnlessItsDataIsAtFaultAllOnItsTable) {
  const auto runs_after = [this](const DeferredFaults& faults) {
    const DeferredStatement funds{.write = {"funds"}};
    const std::vector jobs{decided("a", {funds, funds}), decided("b", {funds}),
                           decided("c", {DeferredStatement{.write = {"notes"}, .repeats_query = true}})};
    store_.script.faults = faults;
    run({jobs.begin(), jobs.end()});
    std::string runs;
    for (const auto& one : jobs)
      runs += one->runs == 0 ? '-' : one->retries.mode() == runtime::Mode::direct ? 'D' : 'A';
    return runs + " " + store_.take_trace();
  };
  EXPECT_EQ(runs_after({}), "--- batch:4");
  EXPECT_EQ(runs_after({.failed = 2, .is_about_data = true}), "-D- batch:4 batch:3");
  EXPECT_EQ(runs_after({.failed = 2}), "DD- batch:4 batch:1");
  EXPECT_EQ(runs_after({.changed = {2, 3}}), "-DA batch:4 batch:2");
  EXPECT_EQ(runs_after({.failed = 3}), "--D batch:4 batch:3");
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
  predicting.changes = {adding("pens")};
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
