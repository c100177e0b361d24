// Timers that an event arms, and loops that are longer than the hop limit.
#include "checker/check.hpp"
#include "checker/report.hpp"
#include "graph/scenario.hpp"
#include "history/standing.hpp"
#include "local_servers/embedded/child_process.hpp"
#include "plain_steps.hpp"
#include "replay/casefile/case_events.hpp"
#include "replay/conform/conformance.hpp"
#include "replay/rerun/rerun.hpp"
#include "runtime/records/effect_step.hpp"
#include "testing/world.hpp"

#include <gmock/gmock.h>

#include <deque>
#include <fstream>

namespace patterns::polls {
namespace {

using namespace std::chrono_literals;
namespace checker = quadrille::checker;
namespace contract = quadrille::contract;
using quadrille::history::State;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class WrittenSaga : public ::testing::Test {
 protected:
  /// Replaces the first `before` in the contract.
  void edit(const std::string& before, const std::string& after) {
    text_.replace(text_.find(before), before.size(), after);
  }

  const contract::Model& load() {
    std::ofstream(folder_.path() / "saga.proto") << "syntax = 'proto3'; import 'quadrille/v1/options.proto';\n"
                                                 << text_;
    const std::vector paths{folder_.path()};
    contracts_ = std::make_unique<checker::Contracts>(paths, paths);
    return contracts_->reading().model;
  }

  std::string complaints() {
    load();
    auto findings = checker::check(*contracts_);
    std::erase_if(findings, [](const auto& finding) { return finding.severity == checker::Severity::note; });
    return findings.empty() ? "" : checker::as_text(findings, /*colour=*/false);
  }

  /// `results` has the outcome fields that each step returns in turn. It then repeats the last one.
  void start(std::map<std::string, std::deque<std::string>> results) {
    results_ = std::move(results);
    const auto next_result = [this](const contract::Step& step, const contract::OutcomeGroup&, quadrille::Step&) {
      auto& left = results_[step.name];
      auto field = left.empty() ? std::string() : left.front();
      if (left.size() > 1) left.pop_front();
      return field;
    };
    const auto& model = load();
    ASSERT_TRUE(contracts_->reading().faults.empty()) << complaints();
    types_ = std::make_unique<PlainTypes>(*contracts_);
    for (const auto& participant : model.participants)
      world_.add(roles_.emplace_back(participants_.emplace_back(*types_, participant, next_result)));
    saga_ = send("Start");
  }

  std::string send(const std::string& command) {
    auto saga = world_.command(*types_->filled_message(command));
    world_.settle();
    return saga;
  }

  std::vector<std::string> events() {
    std::vector<std::string> types;
    for (const auto& event : world_.recorded(saga_)) types.push_back(event.type);
    return types;
  }

  quadrille::history::Standing standing() {
    const quadrille::history::Declared declared(contracts_->reading().model);
    return quadrille::history::standings(&declared, world_.recorded(saga_), world_.clock().now()).front();
  }

  std::vector<std::string> timers_in_history() {
    std::vector<std::string> steps;
    for (const auto& timer : standing().timers) steps.push_back(timer.step);
    return steps;
  }

  std::string text_;
  quadrille::embedded::TemporaryFolder folder_;
  std::unique_ptr<checker::Contracts> contracts_;
  std::unique_ptr<PlainTypes> types_;
  std::map<std::string, std::deque<std::string>> results_;
  std::deque<PlainSteps> participants_;
  std::deque<quadrille::testing::Role> roles_;
  quadrille::testing::World world_;
  std::string saga_;
};

/// `times` results, and then `last`.
std::deque<std::string> repeated(std::size_t times, const std::string& result, const std::string& last) {
  std::deque<std::string> results(times, result);
  results.push_back(last);
  return results;
}

class Poll : public WrittenSaga {
 protected:
  Poll() {
    text_ = R"(
      option (quadrille.v1.saga) = { name: 'render' key: 'id' owner: 'team' deadline { seconds: 86400 }
        started_by: 'Ordered' completed_by: 'Billed' cancelled_by: 'Dropped' };
      service Jobs {
        rpc Order(Start) returns (Ordered);
        rpc Ask(Due) returns (Answer) {
          option (quadrille.v1.step) = { kind: QUERY bound { loop: 'polls' max: 50 exit: 'dropped' } };
        }
        rpc Wake(quadrille.v1.Timer) returns (Woken) {
          option (quadrille.v1.step).timeout = { armed_by: 'Busy' after { seconds: 10 } };
        }
      }
      service Billing { rpc Bill(Ready) returns (Billed) { option (quadrille.v1.step).kind = RETRIABLE; } }
      message Due { oneof cause { Ordered ordered = 1; Woken woken = 2; } }
      message Answer { oneof result { Ready ready = 1; Busy busy = 2; Dropped dropped = 3; } }
      message Start { string id = 1; } message Ordered { string id = 1; } message Woken { string id = 1; }
      message Ready { string id = 1; } message Busy { string id = 1; } message Billed { string id = 1; }
      message Dropped { option (quadrille.v1.event).failure = true; string id = 1; }
    )";
  }

  void add_to_jobs(const std::string& rpc) { edit("rpc Wake(", rpc + " rpc Wake("); }
};

TEST_F(Poll, EndsWithItsSuccess) {
  EXPECT_EQ(complaints(), "");
  start({{"Ask", {"busy", "ready"}}});
  EXPECT_THAT(timers_in_history(), ElementsAre("jobs.Wake"));
  EXPECT_THAT(standing().waiting, IsEmpty());
  world_.advance(1h);
  EXPECT_THAT(events(), ElementsAre("Ordered", "Busy", "Woken", "Ready", "Billed"));
  EXPECT_EQ(standing().state, State::completed);

  const checker::Graph graph(contracts_->reading().model);
  const auto views = checker::sagas(graph);
  quadrille::conform::Conformance conformance(graph, views, {});
  for (const auto& event : world_.recorded(saga_)) conformance.take(event);
  for (const auto& finding : conformance.finish({}).findings) {
    EXPECT_EQ(finding.code, "QDR203") << finding.message;
    EXPECT_THAT(finding.message, ::testing::Not(HasSubstr("jobs.Wake")));
  }
}

TEST_F(Poll, IsRerunWithoutATimerAfterItsSuccess) {
  start({{"Ask", {"busy", "ready"}}});
  world_.stop(*world_.instances().at(world_.actor("billing").instances.front()), /*leases_given_back=*/true);
  world_.advance(1h);
  world_.start(*world_.instances().at(world_.actor("billing").instances.front()));
  world_.advance(1min);
  quadrille::casefile::v1::Case one;
  one.mutable_header()->set_saga_id(saga_);
  for (const auto& event : world_.recorded(saga_)) *one.add_event() = quadrille::casefile::to_recorded(event);
  results_["Ask"] = {"busy", "ready"};
  const auto report = quadrille::rerun::Rerunner(participants_.back()).run(one);
  std::vector<std::string> steps;
  for (const auto& run : report.run()) steps.push_back(run.step());
  EXPECT_EQ(std::ranges::count(steps, "Wake"), 1) << report.DebugString();
}

TEST_F(Poll, IsAnErrorIfItsTimerNamesTheStepBecauseItWouldGoOn) {
  edit("armed_by: 'Busy'", "armed_by: 'Ask'");
  EXPECT_THAT(complaints(), ::testing::AllOf(HasSubstr("QDR145"), HasSubstr("armed_by: \"Busy\"")));
  const auto findings = checker::check(*contracts_);
  EXPECT_EQ(std::ranges::find(findings, "QDR145", &checker::Finding::code)->severity, checker::Severity::error);
  start({{"Ask", {"ready"}}});
  world_.advance(15s);
  EXPECT_EQ(std::ranges::count(events(), "Ready"), 2);
}

TEST_F(Poll, LeavesNoTimerIfAWebhookHasItAskEarly) {
  add_to_jobs("rpc Nudge(Hint) returns (Nudged) { option (quadrille.v1.step).continues = 'Busy'; }");
  edit("Woken woken = 2;", "Woken woken = 2; Nudged nudged = 3;");
  text_ += "message Hint { string id = 1; } message Nudged { string id = 1; }";
  start({{"Ask", {"busy", "ready"}}});
  send("Hint");
  world_.advance(1h);
  EXPECT_THAT(events(), ElementsAre("Ordered", "Busy", "Nudged", "Ready", "Billed"));
}

TEST_F(Poll, HasATimerForEachReasonToWait) {
  add_to_jobs(R"(rpc BackOff(quadrille.v1.Timer) returns (Woken) {
    option (quadrille.v1.step).timeout = { armed_by: 'Throttled' after { seconds: 60 } }; })");
  edit("Busy busy = 2;", "Busy busy = 2; Throttled throttled = 4;");
  text_ += "message Throttled { option (quadrille.v1.event).failure = true; string id = 1; }";
  EXPECT_EQ(complaints(), "");
  start({{"Ask", {"throttled", "busy", "ready"}}});
  world_.advance(59s);
  EXPECT_THAT(timers_in_history(), ElementsAre("jobs.BackOff"));
  EXPECT_EQ(standing().state, State::running);
  world_.advance(1h);
  EXPECT_THAT(events(), ElementsAre("Ordered", "Throttled", "Woken", "Busy", "Woken", "Ready", "Billed"));
}

TEST_F(Poll, IsArmedByEachStepThatEmitsTheEvent) {
  add_to_jobs("rpc Submit(Ordered) returns (Busy);");
  edit("Ask(Due)", "Ask(Woken)");
  edit("message Due { oneof cause { Ordered ordered = 1; Woken woken = 2; } }", "");
  EXPECT_EQ(complaints(), "");
  start({{"Ask", {"busy", "ready"}}});
  world_.advance(1h);
  EXPECT_THAT(events(), ElementsAre("Ordered", "Busy", "Woken", "Busy", "Woken", "Ready", "Billed"));
}

TEST_F(Poll, PassesOnTheFieldsOfTheArmingEvent) {
  edit("message Busy { string id = 1;", "message Busy { string id = 1; string ticket = 2;");
  edit("message Woken { string id = 1;", "message Woken { string id = 1; string ticket = 2;");
  EXPECT_EQ(load().find_participant("jobs")->find_step("Wake")->copies, "Busy");
  EXPECT_EQ(complaints(), "");
}

TEST_F(Poll, IsRefusedIfItsTimerNamesAnEventOfAnotherParticipant) {
  edit("armed_by: 'Busy'", "armed_by: 'Billed'");
  EXPECT_THAT(complaints(), HasSubstr("timeout.armed_by names 'Billed'"));
  edit("armed_by: 'Billed'", "armed_by: 'Bussy'");
  EXPECT_THAT(complaints(), HasSubstr("write \"Busy\""));
}

TEST_F(Poll, MustNotGiveUpWithANotYetThatIsStillOwed) {
  edit("kind: QUERY bound", "compensated_by: 'Delete' bound");
  edit("cancelled_by: 'Dropped'", "cancelled_by: ['Dropped', 'Deleted']");
  edit("kind = RETRIABLE", "kind = PIVOT; option (quadrille.v1.step).or_fails = 'Unpaid'");
  add_to_jobs("rpc Delete(Unpaid) returns (Deleted);");
  text_ += "message Unpaid { string id = 1; } message Deleted { string id = 1; }";
  EXPECT_THAT(complaints(), HasSubstr("error QDR145: jobs.Ask can give up with Dropped after Busy"));
  edit("message Busy {", "message Busy { option (quadrille.v1.event).failure = true;");
  EXPECT_THAT(complaints(), ::testing::Not(HasSubstr("QDR145")));
  start({{"Ask", {"busy", "dropped"}}});
  world_.advance(1h);
  EXPECT_THAT(events(), ElementsAre("Ordered", "Busy", "Woken", "Dropped"));
  EXPECT_EQ(standing().state, State::cancelled);
}

TEST_F(Poll, RecordsItsTimerOnlyWhereThatIsArmed) {
  start({{"Ask", {"busy", "ready"}}});
  const quadrille::runtime::Part part(participants_.back().contract().name() == "Jobs" ? participants_.back()
                                                                                       : participants_.front());
  const auto timers_after = [&](const std::string& type) {
    return quadrille::runtime::timer_effects(part, part.step("Ask"), {type}).size();
  };
  EXPECT_EQ(timers_after("Busy"), 1U);
  EXPECT_EQ(timers_after("Ready"), 0U);
}

TEST_F(WrittenSaga, ARivalOfATimerArmsItOnlyByItsName) {
  text_ = R"(
    option (quadrille.v1.saga) = { name: 'seat' key: 'id' owner: 'team' deadline { seconds: 86400 }
      started_by: 'Ordered' completed_by: 'Paid' cancelled_by: 'Lapsed' };
    service Seats {
      rpc Order(Start) returns (Ordered);
      rpc Reserve(Ordered) returns (Both) { option (quadrille.v1.step) = { kind: QUERY settles: 'Expire' }; }
      rpc Pay(PayNow) returns (Paid) { option (quadrille.v1.step) = { kind: PIVOT continues: 'Reserved' settles: 'Expire' }; }
      rpc Expire(quadrille.v1.Timer) returns (Lapsed) {
        option (quadrille.v1.step) = { kind: QUERY timeout { armed_by: 'Reserved' after { seconds: 60 } } };
      }
    }
    message Both { Reserved reserved = 1; Noted noted = 2; }
    message Start { string id = 1; } message Ordered { string id = 1; } message Reserved { string id = 1; }
    message PayNow { string id = 1; } message Paid { string id = 1; } message Lapsed { string id = 1; }
    message Noted { option (quadrille.v1.event).audience = PUBLIC; string id = 1; }
  )";
  EXPECT_THAT(complaints(), HasSubstr("name Reserve in armed_by"));
  edit("armed_by: 'Reserved'", "armed_by: 'Reserve'");
  start({{"Reserve", {"reserved", "noted"}}});
  world_.advance(1h);
  EXPECT_THAT(events(), ElementsAre("Ordered", "Reserved", "Noted", "Lapsed"));
}

TEST_F(WrittenSaga, AForeignNumberDoesNotNameANewInstanceWithATextKey) {
  text_ = R"(
    option (quadrille.v1.saga) = { name: 'desk' key: 'id' owner: 'team' started_by: 'Began' completed_by: 'Opened' };
    service Mail { rpc Begin(Start) returns (Began); rpc Route(Began) returns (Way) { option (quadrille.v1.step).kind = QUERY; } }
    service Desk { rpc Open(Cause) returns (Opened) { option (quadrille.v1.step) = { kind: RETRIABLE new_instance: true }; } }
    message Start { string id = 1; } message Began { string id = 1; }
    message Way { oneof result { Own own = 1; Foreign foreign = 2; } }
    message Cause { oneof cause { Own own = 1; Foreign foreign = 2; } }
    message Own { string id = 1; string ticket_id = 2; } message Foreign { string id = 1; int64 ticket_id = 2; }
    message Opened { string ticket_id = 1 [(quadrille.v1.field).key = true]; }
  )";
  const auto& model = load();
  const auto& open = *model.find_participant("desk")->find_step("Open");
  EXPECT_EQ(open.key_in(model.events.at("Own")), "ticket_id");
  EXPECT_EQ(open.key_in(model.events.at("Foreign")), "id");
}

TEST_F(Poll, IsNotToldToDeclareItsSagaTwiceForADeadline) {
  edit("deadline { seconds: 86400 }", "");
  EXPECT_THAT(complaints(), HasSubstr("add deadline: { seconds: ... } to its option"));
}

TEST_F(Poll, IsDrawnWithATimerAfterItsEvent) {
  const checker::Graph graph(load());
  const auto saga = checker::sagas(graph).front();
  std::vector<std::string> labels;
  for (const auto& edge : quadrille::graph::draw_saga(graph, saga).edges)
    if (edge.to == "jobs.Wake" && edge.line == quadrille::graph::Line::timer) labels = edge.labels;
  EXPECT_THAT(labels, ElementsAre(HasSubstr("after Busy")));
  const auto scenarios = quadrille::graph::scenarios(graph, saga);
  EXPECT_THAT(quadrille::graph::as_mermaid(graph, scenarios.back()),
              ::testing::AllOf(HasSubstr("Busy"), HasSubstr("Woken")));
}

/// The parameter says whether the saga has the option `timeout`, or a timer step that the poll settles.
class PollWithTimeout : public Poll, public ::testing::WithParamInterface<bool> {
 protected:
  PollWithTimeout() {
    if (GetParam()) {
      edit("deadline {", "timeout { seconds: 35 } deadline {");
      edit("kind: QUERY", "kind: PIVOT");
      return;
    }
    edit("kind: QUERY", "kind: PIVOT settles: 'Expire'");
    add_to_jobs(R"(rpc Expire(quadrille.v1.Timer) returns (Dropped) {
      option (quadrille.v1.step).timeout = { armed_by: 'Ordered' after { seconds: 35 } }; })");
  }
};

TEST_P(PollWithTimeout, EndsInTime) {
  EXPECT_EQ(complaints(), "");
  start({{"Ask", {"busy"}}});
  world_.advance(1h);
  EXPECT_THAT(events(), ElementsAre("Ordered", "Busy", "Woken", "Busy", "Woken", "Busy", "Woken", "Busy", "Dropped"));
  EXPECT_EQ(standing().state, State::cancelled);
}

TEST_P(PollWithTimeout, IsNotCancelledAfterItsSuccess) {
  start({{"Ask", {"busy", "ready"}}});
  world_.stop(*world_.instances().at(world_.actor("billing").instances.front()), /*leases_given_back=*/true);
  world_.advance(15s);
  EXPECT_THAT(timers_in_history(), IsEmpty());
  world_.advance(1h);
  EXPECT_THAT(events(), ElementsAre("Ordered", "Busy", "Woken", "Ready"));
}

INSTANTIATE_TEST_SUITE_P(OptionOrStep, PollWithTimeout, ::testing::Bool());

TEST_F(WrittenSaga, ThePendingEventArmsTheLimitOfAWaitAsItsStepDoes) {
  text_ = R"(
    option (quadrille.v1.saga) = { name: 'pay' key: 'id' owner: 'team' deadline { seconds: 86400 }
      started_by: 'Placed' completed_by: 'Paid' cancelled_by: 'Declined' };
    service Till {
      rpc Place(Start) returns (Placed);
      rpc Charge(Placed) returns (Paid) {
        option (quadrille.v1.step) = { kind: PIVOT or_fails: 'Declined' or_waits { late_success: PARKED event: 'Pending' until: 'Notice' } };
      }
      rpc Lapse(quadrille.v1.Timer) returns (Declined) {
        option (quadrille.v1.step) = { timeout { armed_by: 'Pending' after { seconds: 60 } } settles: 'Charge' };
      }
    }
    message Start { string id = 1; } message Placed { string id = 1; } message Paid { string id = 1; }
    message Declined { string id = 1; } message Pending { string id = 1; } message Notice { string id = 1; }
  )";
  EXPECT_EQ(complaints(), "");
  start({{"Charge", {"pending"}}});
  world_.advance(1h);
  EXPECT_THAT(events(), ElementsAre("Placed", "Pending", "Declined"));
}

TEST_F(WrittenSaga, AnEarlyRefusalDoesNotHideACompensationThatTheEndOvertakes) {
  text_ = R"(
    option (quadrille.v1.saga) = { name: 'claim' key: 'id' owner: 'team' deadline { seconds: 86400 }
      started_by: 'Filed' completed_by: 'Approved' cancelled_by: 'Denied' };
    service Claims { rpc File(Start) returns (Filed); rpc Deny(Cause) returns (Denied); }
    service Cover {
      rpc Reserve(Filed) returns (Reserved) { option (quadrille.v1.step) = { or_fails: 'Uncovered' compensated_by: 'Release' }; }
      rpc Release(Rejected) returns (Released);
    }
    service Review {
      rpc Open(Reserved) returns (Opened) { option (quadrille.v1.step).compensated_by = 'Close'; }
      rpc Close(Rejected) returns (Closed);
    }
    service Board { rpc Decide(Opened) returns (Approved) { option (quadrille.v1.step) = { kind: PIVOT or_fails: 'Rejected' }; } }
    message Cause { oneof cause { Uncovered uncovered = 1; Released released = 2; } }
    message Start { string id = 1; } message Filed { string id = 1; } message Denied { string id = 1; }
    message Reserved { string id = 1; } message Uncovered { string id = 1; } message Released { string id = 1; }
    message Opened { string id = 1; } message Approved { string id = 1; } message Rejected { string id = 1; }
    message Closed { option (quadrille.v1.event).audience = PUBLIC; string id = 1; }
  )";
  EXPECT_THAT(complaints(), HasSubstr("review.Close can have its effect after Denied"));
  const auto findings = checker::check(*contracts_);
  const auto found = std::ranges::find(findings, "QDR112", &checker::Finding::code);
  ASSERT_NE(found, findings.end());
  EXPECT_EQ(found->severity, checker::Severity::warning);
  edit("Release(Rejected)", "Release(Closed)");
  EXPECT_EQ(complaints(), "");

  edit("Release(Closed)", "Release(Rejected)");  // the way to the trigger now leaves Open by a timer
  edit("Decide(Opened)", "Decide(Woken)");
  edit("rpc Close(",
       "rpc Wake(quadrille.v1.Timer) returns (Woken) { option (quadrille.v1.step).timeout = "
       "{ armed_by: 'Open' after { seconds: 1 } }; } rpc Close(");
  text_ += "message Woken { string id = 1; }";
  EXPECT_THAT(complaints(), HasSubstr("review.Close can have its effect after Denied"));
}

TEST_F(Poll, RunsAllRoundsOfItsBoundAndThenItsSagaGoesOn) {
  start({{"Ask", repeated(49, "busy", "ready")}});
  world_.advance(1h);
  EXPECT_EQ(std::ranges::count(events(), "Busy"), 49);
  EXPECT_EQ(standing().state, State::completed);
  EXPECT_THAT(checker::as_text(checker::check(*contracts_), /*colour=*/false), ::testing::Not(HasSubstr("QDR117")));
}

TEST_F(Poll, IsParkedIfItIgnoresItsBound) {
  start({{"Ask", {"busy"}}});
  world_.advance(1h);
  EXPECT_LT(std::ranges::count(events(), "Busy"), 100);
  EXPECT_EQ(standing().state, State::stuck);
}

TEST(HopDiscount, IsNotTakenFromACaller) {
  const auto parent = "00-" + std::string(32, '1') + "-" + std::string(16, '1') + "-01";
  const auto sent = parent + " qdr-hops=900,vendor=1";
  EXPECT_EQ(quadrille::Scope::of(sent).into(sent), sent);
  EXPECT_EQ(quadrille::Scope().into(sent), parent + " vendor=1");
}

/// A loop of two participants, and a second one around it.
class LoopInALoop : public WrittenSaga {
 protected:
  LoopInALoop() {
    text_ = R"(
      option (quadrille.v1.saga) = { name: 'boot' key: 'id' owner: 'team' deadline { seconds: 86400 }
        started_by: 'Booted' completed_by: 'Up' cancelled_by: 'Dropped' };
      service Hosts {
        rpc Boot(Start) returns (Booted);
        rpc Pause(Down) returns (PauseOutcome) {
          option (quadrille.v1.step) = { kind: QUERY bound { loop: 'probes' max: 40 exit: 'lost' } };
        }
        rpc Restart(Lost) returns (RestartOutcome) {
          option (quadrille.v1.step) = { kind: QUERY bound { loop: 'restarts' max: 40 exit: 'dropped' } };
        }
      }
      service Probes { rpc Probe(Due) returns (Up) { option (quadrille.v1.step) = { or_fails: 'Down' kind: PIVOT }; } }
      message Due { oneof cause { Booted booted = 1; Paused paused = 2; Restarted restarted = 3; } }
      message PauseOutcome { oneof result { Paused paused = 1; Lost lost = 2; } }
      message RestartOutcome { oneof result { Restarted restarted = 1; Dropped dropped = 2; } }
      message Start { string id = 1; } message Booted { string id = 1; } message Up { string id = 1; }
      message Down { string id = 1; } message Paused { string id = 1; } message Lost { string id = 1; }
      message Restarted { string id = 1; } message Dropped { string id = 1; }
    )";
  }

  /// The inner loop takes its exit in its second round, each time that the saga enters it.
  static std::deque<std::string> two_rounds_each() {
    std::deque<std::string> results;
    for (int entry = 0; entry < 100; ++entry) results.insert(results.end(), {"paused", "lost"});
    return results;
  }
};

TEST_F(LoopInALoop, GoesOnAfterTheExitOfALongLoop) {
  start({{"Probe", {"down"}}, {"Pause", repeated(39, "paused", "lost")}, {"Restart", {"dropped"}}});
  EXPECT_EQ(std::ranges::count(events(), "Down"), 40);
  EXPECT_EQ(standing().state, State::cancelled);
}

TEST_F(LoopInALoop, RunsAllRoundsOfTheOuterBound) {
  start({{"Probe", {"down"}}, {"Pause", two_rounds_each()}, {"Restart", repeated(39, "restarted", "dropped")}});
  EXPECT_EQ(std::ranges::count(events(), "Down"), 80);
  EXPECT_THAT(events(), Contains("Dropped"));
}

TEST_F(LoopInALoop, IsParkedIfTheOuterCycleHasNoBound) {
  edit("bound { loop: 'restarts' max: 40 exit: 'dropped' }", "");
  auto restarts = repeated(90, "restarted", "dropped");
  start({{"Probe", {"down"}}, {"Pause", two_rounds_each()}, {"Restart", std::move(restarts)}});
  EXPECT_THAT(events(), ::testing::Not(Contains("Dropped")));
  const auto stuck = standing().stuck;
  ASSERT_EQ(stuck.size(), 1U);
  EXPECT_THAT(stuck.front().error, ::testing::AllOf(HasSubstr("64 hops"), HasSubstr("--max-hops")));
}

}  // namespace
}  // namespace patterns::polls
