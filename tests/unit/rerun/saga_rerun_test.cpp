// The rounds in which programs rerun a saga, with programs whose reports are given.
#include "replay/cases/saga_rerun.hpp"

#include "unit/rerun/parsed.hpp"

#include <gtest/gtest.h>

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <vector>

namespace quadrille::cases {
namespace {

/// A saga in which the participants a, b and c each react to the one before.
class RerunRounds : public ::testing::Test {
 protected:
  /// The runs with what is unchecked in them. Counts the calls of each program.
  std::string outcome() {
    calls_.clear();
    const auto answer = [&](const Program& program, const std::vector<casefile::v1::Case>&) {
      const auto& name = program.participant;
      ++calls_[name];
      return std::vector{parsed<casefile::v1::Report>("participant: '" + name + "' " + reports_[name] +
                                                      (name == "a" ? changes_(calls_[name]) : ""))};
    };
    last_ = rerun(programs_, {saga_}, answer).at(0);
    std::string text;
    for (const auto& [index, report] : last_.reports) {
      EXPECT_EQ(report.key(), "7");
      for (const auto& run : report.run())
        for (const auto& doubt : run.unchecked()) text += run.step() + ": " + doubt + "\n";
    }
    return text;
  }

  static std::string carried(const std::string& id, int payload = 0) {
    return " carried_event { id: '" + id + "' source: 'a' type: 't.A' payload: '" + std::to_string(payload) + "' }";
  }

  casefile::v1::Case saga_ = parsed<casefile::v1::Case>(R"(
      header { step_record { cause_id: 'request' } step_record { cause_id: 'other' } }
      event { id: 'a1' type: 't.A' source: 'a' key: '7' causation_id: 'request' recorded_at { seconds: 1 } }
      event { id: 'b1' type: 't.B' source: 'b' causation_id: 'a1' recorded_at { seconds: 2 } }
      event { id: 'c1' type: 't.C' source: 'c' causation_id: 'b1' recorded_at { seconds: 3 } })");
  std::vector<Program> programs_{{"a", "", {}, {}}, {"b", "", {}, {}}, {"c", "", {}, {}}};
  std::map<std::string, std::string> reports_{
      {"a", "key: '7'"}, {"b", "key: '7'"}, {"c", "key: '7' run { step: 'C' cause_id: 'b1' verdict: SAME }"}};
  std::function<std::string(int call)> changes_ = [](int) { return ""; };  ///< added to the report of a
  std::map<std::string, int> calls_;
  SagaRerun last_;
};

TEST_F(RerunRounds, GoOnUntilTheChangedEventsStayTheSame) {
  EXPECT_EQ(outcome(), "");
  EXPECT_EQ(calls_["c"], 1);
  const std::vector<std::string> changes{carried("a1"), carried("a1", 1), carried("a2", 1),
                                         carried("a2", 1) + " dropped_event: 'a1'"};
  changes_ = [&](int call) { return call < 4 ? changes.at(static_cast<std::size_t>(call - 1)) : changes.back(); };
  EXPECT_EQ(outcome(), "");
  EXPECT_EQ(calls_["c"], 5);
  EXPECT_EQ(last_.saga.header().carried_event().at(0).id(), "a2");
  EXPECT_EQ(last_.saga.header().dropped_event().at(0), "a1");
}

TEST_F(RerunRounds, EndWithADoubtIfAStepIsRandomOrLoops) {
  const std::string doubt = "C: its trigger, because a step returns other events in every rerun\n";
  reports_["b"] += " run { verdict: NOT_RUN } run { step: 'B' verdict: VARIED }";
  changes_ = [](int call) { return carried("a1", call < 20 ? call : 0); };
  EXPECT_EQ(outcome(), doubt);
  EXPECT_EQ(calls_["a"], 6) << "one for each recorded and carried event, and two more";
  std::string events;
  changes_ = [&](int call) { return call < 220 ? events += "carried_event {} " : events; };
  EXPECT_EQ(outcome(), doubt);
  EXPECT_EQ(calls_["a"], 205) << "at most 200 new events count";
}

TEST_F(RerunRounds, DoubtWhatRestsOnARunWithoutAResult) {
  const std::map<std::string, bool> is_doubted{
      {"cause_id: 'request' stopped: true", true},
      {"cause_id: 'request' assumed: 'a rate'", true},
      {"cause_id: 'request' verdict: NEW_ERROR", true},
      {"cause_id: 'request' verdict: DIFFERENT", false},
      {"cause_id: 'a1' stopped: true", false},
      {"start: COMMAND stopped: true step_record: 0", true},
      {"start: COMMAND stopped: true step_record: 1 recorded {} at { seconds: 1 }", false},
      {"start: COMMAND stopped: true step_record: 2 recorded {} at { seconds: 1 }", true},
      {"start: COMMAND stopped: true step_record: -1 recorded {} at { seconds: 1 }", true},
      {"start: COMMAND stopped: true recorded {} at { seconds: 2 }", false},
      {"start: COMMAND stopped: true at { seconds: 1 }", false}};
  for (const auto& [run, doubted] : is_doubted) {
    reports_["a"] = "key: '7' run { " + run + " }";
    EXPECT_EQ(outcome(), doubted ? "C: its trigger, which rests on A from a step without a checked result\n" : "")
        << run;
  }
}

TEST_F(RerunRounds, DoubtWhatAProgramCannotCarryOn) {
  const std::string as_recorded = "C: its trigger, which rests on B as recorded; pass a current program of b too\n";
  changes_ = [](int) { return carried("a1"); };
  reports_["b"] = "key: '7' could_not: 'a gap'";
  EXPECT_EQ(outcome(), as_recorded);
  reports_["b"] = "key: '7'";
  EXPECT_EQ(outcome(), "");
}

TEST_F(RerunRounds, AskAnUninvolvedProgramOnlyAboutNewEvents) {
  programs_.push_back({"d", "", {}, {}});
  for (auto& program : programs_) program.only_if_involved = true;
  const auto calls_and_reports = [&] {
    EXPECT_EQ(outcome(), "");
    return std::to_string(calls_["d"]) + " " + std::to_string(last_.reports.size());
  };
  EXPECT_EQ(calls_and_reports(), "0 3");
  changes_ = [](int) { return carried("a2"); };
  EXPECT_EQ(calls_and_reports(), "1 3");
  reports_["d"] = "key: '7' run { step: 'D' cause_id: 'a2' }";
  EXPECT_EQ(calls_and_reports(), "1 4");
  changes_ = [](int call) { return call == 1 ? carried("a2") : ""; };
  EXPECT_EQ(calls_and_reports(), "1 3") << "the report on an event that is gone again does not stay";
  programs_.back().only_if_involved = false;
  EXPECT_EQ(calls_and_reports(), "3 4");
}

}  // namespace
}  // namespace quadrille::cases
