// What `case run` and `case what-if` print, and their exit codes.
#include "replay/casefile/report_text.hpp"

#include "replay/casefile/effect_text.hpp"
#include "replay/cases/ending_tally.hpp"
#include "replay/cases/tally.hpp"
#include "unit/rerun/parsed.hpp"

#include <gmock/gmock.h>
#include <nlohmann/json.hpp>

namespace quadrille::casefile {
namespace {

v1::Report report_of(const std::string& key, const std::string& text) {
  return parsed<v1::Report>("participant: 'pay' saga_id: 's" + key + "' key: '" + key + "' " + text);
}

/// A run of Charge that has recorded Paid.
std::string charge_run(const std::string& text) {
  return "run { step: 'Charge' start: EVENT cause_type: 't.Placed' recorded { type: 't.Paid' } " + text + " } ";
}

const std::string same_charge = charge_run("verdict: SAME said { type: 't.Paid' }");
const std::string stopped_charge =
    charge_run("verdict: NOT_RECORDED stopped: true error: 'x' asked: 'a row' asked: 'an answer with the key 7'");
const std::string throwing_charge = charge_run("verdict: NEW_ERROR error: 'no bank'");

std::string changed_charge(const std::string& difference) {
  return charge_run("verdict: DIFFERENT said { type: 't.Paid' } difference: '" + difference + "'");
}

TEST(ReportText, HasALineForEachRunOfTheSagaAndSaysWhatASumLacks) {
  const auto report = report_of("1", R"(variation: 'later Placed'
      run { verdict: NOT_RUN other_saga: true step: 'Old' } run { verdict: NOT_RUN other_saga: true }
      run { verdict: NOT_RUN recorded { type: 't.A' } recorded { type: 't.B' } note: 'no trigger' }
      run { verdict: VARIED step: 'Lapse' start: TIMER at { seconds: 61 nanos: 5000 } unchecked: 'SQL' }
      run { verdict: DIFFERENT step: 'Lapse' start: TIMER cause_type: 't.Paid' recorded_error: 'busy' dropped: true
            difference: '- hold(a, 1)' note: 'it is cancelled' }
      run { verdict: VARIED step: 'Finish' start: COMMAND stopped: true error: 'x' asked: 'a row' unchecked: 'SQL' }
      standing { stream: 'pay-1' version: 2 last { type: 't.Paid' json: '{}' } }
      resource { name: 'till' held: 1 taken: 2 added: 3 } )" +
                                         throwing_charge);
  EXPECT_EQ(
      as_text(report),
      R"(1 (saga s1), pay, later Placed: 1 different, 1 new error, 1 not checked, 1 varied, 1 not run (partly checked)
  state         includes 2 events of other sagas
  not run       00:00:00.000000  A, B: no trigger
  varied        00:01:01.000005  Lapse on a timer -> nothing
  different     00:00:00.000000  Lapse on a timer, armed by Paid
    recorded: error: busy
    now:      does not run
      - hold(a, 1)
    it is cancelled
  not checked   00:00:00.000000  Finish on a command -> could not be checked
    requested unrecorded data: a row
  new error     00:00:00.000000  Charge on Placed
    recorded: Paid
    now:      error: no bank
  not checked   in Lapse, Finish: SQL
  at the end    pay-1@2  Paid {}
  at the end    till  held 1, taken 2, added 3  (incomplete: without A, B, Finish, Charge)
)");
  EXPECT_EQ(sums_text(report_of("1", "run { unchecked: 'SQL' } resource { name: 'till' }")),
            "  at the end    till  held 0, taken 0, added 0  (partly checked)\n");
  EXPECT_EQ(as_text(report_of("", "could_not: 'a gap'")), "saga s, pay: cannot be run: a gap\n");
  EXPECT_EQ(saga_name("7", "7"), "saga 7");
  EXPECT_THROW(static_cast<void>(from_json("{")), std::runtime_error);
}

TEST(ReportText, OfFuzzingHasTheSmallestFaults) {
  EXPECT_EQ(as_text(report_of("1", "fuzz { seed: 4 tried: 9 }")),
            "1 (saga s1), pay:\n  fuzzed 9 times from seed 4: always the same outcome\n");
  EXPECT_EQ(as_text(report_of("1", R"(fuzz { seed: 4 tried: 9 diverged: 1 not_checked: 2 legal: 3 smallest {}
                                             disturbance: 'late' disturbance: 'twice' divergence: 'lost' })")),
            R"(1 (saga s1), pay:
  fuzzed 9 times from seed 4: 1 diverge, 2 not checked, 3 end in another outcome that the contract allows
  smallest set of faults:
    late
    twice
  differences from the run without faults:
    lost
  steps with these faults:  (partly checked)
)");
}

TEST(ReportText, GivesTheExitCodeAndWhetherAllWasChecked) {
  const std::vector<std::tuple<std::string, int, bool>> table{
      {same_charge, 0, true},
      {same_charge + changed_charge("x"), 1, true},
      {throwing_charge, 1, true},
      {stopped_charge, 1, false},
      {"run { verdict: SAME unchecked: 'SQL' }", 0, false},
      {"run { verdict: IN_FLIGHT unchecked: 'SQL' stopped: true }", 0, true},
      {"could_not: 'a gap'" + throwing_charge, 2, true},
      {"fuzz { tried: 2 legal: 2 }", 0, true},
      {"fuzz { tried: 2 diverged: 1 }", 1, true},
      {"fuzz { tried: 2 not_checked: 1 }", 0, false},
      {"fuzz { tried: 2 not_checked: 2 }", 2, false}};
  for (const auto& [text, exit_code, is_checked] : table) {
    EXPECT_EQ(exit_code_of(report_of("1", text)), exit_code) << text;
    EXPECT_EQ(is_fully_checked(report_of("1", text)), is_checked) << text;
  }
}

TEST(CallKind, LeavesOutIdsAndValues) {
  const auto kind = [](const std::string& text) { return call_kind(parsed<control::v1::Effect>(text)); };
  EXPECT_EQ(kind("function: 'outside' argument: 'bank POST /charges/ch_7/re-funds?at=1 {}'"),
            "call(bank POST /charges/*/re-funds)");
  EXPECT_EQ(kind("function: 'outside' argument: 'mail.send 7'"), "call(mail.send)");
  EXPECT_EQ(kind("function: 'sql' argument: 'SELECT $1' argument: '7'"), "sql(SELECT $1)");
  EXPECT_EQ(kind("function: 'outside'"), "call()");
}

TEST(WhatIfTally, CountsSagasByWhatChangesAndPutsCausesFirst) {
  cases::Tally tally("pay", 1);
  const auto follows = parsed<v1::Case>("header { carried_event { id: 'e' } }");
  tally.add(follows, report_of("0",
                               "run { step: 'Audit' cause_id: 'e' start: TIMER verdict: DIFFERENT dropped: true "
                               "difference: 'hidden' }"));
  const std::vector<std::string> reports{
      changed_charge("Paid modified: cents: 1 -> 2") + changed_charge("Paid modified: cents: 2 -> 3"),
      changed_charge("Paid modified: cents: 3 -> 4") + stopped_charge,
      changed_charge("+ add(till, 1)"),
      throwing_charge,
      stopped_charge + same_charge,
      "could_not: 'a gap'",
      "declared_step: ['Charge', 'Lapse', 'Void'] run { verdict: IN_FLIGHT step: 'Void' } "
      "run { verdict: NOT_RUN step: 'Lapse' } run { verdict: NOT_RUN other_saga: true }",
      charge_run("verdict: SAME step_record: 0 note: 'edited' unchecked: 'SQL'") +
          charge_run("verdict: SAME note: 'rebuilt' unchecked: 'SQL'")};
  for (const auto& text : reports) tally.add({}, report_of(std::to_string(tally.sagas()), text));
  EXPECT_EQ(tally.as_text(), R"(pay, 9 sagas: 1 the same, 5 different, 1 could not be checked, 1 could not be run
  1 not compared: pay finished no step in them
  steps: 1 in flight
  steps: 1 not run
  1 x  Charge on Placed: Paid -> Paid with other content or effects (different), first in 3 (saga s3)
         + add(till, 1)
  2 x  Charge on Placed: Paid -> Paid with other content or effects (different), first in 1 (saga s1)
         Paid modified: cents: 1 -> 2
  1 x  Charge on Placed: Paid -> an error (new error), first in 4 (saga s4)
         throws: no bank
  1 x  Audit on a timer: nothing -> does not run (different), first in 0 (saga s0)
  2 x  could not be checked: Charge: the recording lacks an answer, first in 2 (saga s2)
  1 x  could not be run: a gap, first in 6 (saga s6)
  not checked in 2 steps: SQL
  note on 1 step: edited
  not exercised, so changes are not detected: Lapse, Void

0 (saga s0), pay: 1 different
  different     00:00:00.000000  Audit on a timer
    recorded: nothing
    now:      does not run
      hidden

and 4 more; --show N prints that many sagas in full
)");
  EXPECT_EQ(tally.distance_from_cause(), 0U);

  auto json = nlohmann::json::parse(tally.as_json());
  EXPECT_EQ(json["changes"].size(), 4U);
  EXPECT_EQ(json["changes"][2],
            R"json({"what": "Charge on Placed: Paid -> Paid with other content or effects (different)",
                                        "sagas": 2, "first": "s1", "key": "1"})json"_json);
  EXPECT_EQ(json["reports"].at(0)["saga_id"], "s0");
  json.erase("changes");
  json.erase("reports");
  EXPECT_EQ(json, R"({"participant": "pay", "sagas": 9, "same": 1, "differ": 5, "could_not": 1, "not_compared": 1,
      "could_not_check": 1, "not_exercised": ["Lapse", "Void"], "unchecked": {"SQL": 2}, "notes": {"edited": 1},
      "steps": {"same": 3, "different": 5, "new error": 1, "not recorded": 2, "in flight": 1, "not run": 1},
      "missing_data": [{"what": "Charge: the recording lacks an answer", "sagas": 2, "first": "s2", "key": "2"}]})"_json);
}

TEST(WhatIfTally, IsPartialIfMissingDataLeavesOpenWhetherASagaDiffers) {
  const auto judged = [](const std::vector<std::string>& reports) {
    cases::Tally tally("pay", 0);
    for (const auto& text : reports) tally.add({}, report_of("1", text));
    return std::string(tally.has_findings() ? "differs " : "") + (tally.is_partial() ? "partial " : "") +
           (tally.is_fully_checked() ? "checked " : "") + (tally.had_work() ? "worked" : "");
  };
  EXPECT_EQ(judged({same_charge, ""}), "checked worked");
  EXPECT_EQ(judged({""}), "checked ");
  EXPECT_EQ(judged({stopped_charge}), "partial worked");
  EXPECT_EQ(judged({stopped_charge, throwing_charge}), "differs worked");
  EXPECT_EQ(judged({"could_not: 'a gap'", "fuzz { diverged: 1 }"}), "differs partial checked worked");
  EXPECT_EQ(judged({"run { verdict: SAME unchecked: 'SQL' }"}), "worked");
}

TEST(WhatIfTally, GroupsEndingsByTheirFirstDifference) {
  using Kind = cases::Prediction::Kind;
  cases::EndingTally tally(2);
  const auto saga = [](const std::string& key, const std::string& runs) {
    return cases::forecast_alone({parsed<v1::Case>("header { saga_id: '" + key + "' }"), {{0, report_of(key, runs)}}},
                                 nullptr, {});
  };
  const auto add_changed = [&](cases::Forecast forecast, const cases::Prediction& prediction) {
    forecast.may_have_changed = true;
    forecast.prediction = prediction;
    tally.add(forecast);
  };
  tally.add(saga("0", same_charge));
  EXPECT_EQ(tally.as_text(), "No step differs in 1 saga.\n");
  tally.add(saga("1", "run { unchecked: 'SQL' }"));
  for (const auto* key : {"2", "3", "4"})
    add_changed(saga(key, changed_charge("+ add(till, 1)")), {Kind::same_ending, "COMPLETED", "COMPLETED", ""});
  add_changed(saga("5", changed_charge("Paid modified")), {Kind::same_ending, "COMPLETED", "COMPLETED", ""});
  add_changed(saga("6", stopped_charge), {Kind::cannot_tell, "", "", "a row"});
  add_changed(saga("7", stopped_charge), {Kind::cannot_tell, "", "", "an answer"});
  add_changed(saga("8", throwing_charge), {Kind::step_fails, "COMPLETED", "", "pay.Charge", true});
  add_changed(saga("9", ""), {Kind::step_fails, "COMPLETED", "", "pay.Charge", false});
  add_changed(saga("10", ""), {Kind::step_fails, "COMPLETED", "", "pay.Charge", false});
  EXPECT_EQ(tally.as_text(), R"(2 of 11 sagas: COMPLETED -> fails in pay.Charge with a permanent error
  keys: 9, 10
1 of 11 sagas: COMPLETED -> fails in pay.Charge with a temporary error
  key: 8
  first difference: pay.Charge on Placed: Paid -> an error
2 of 11 sagas: cannot tell the ending
  keys: 6, 7
  why, for 6: a row
1 of 11 sagas: COMPLETED as before
  key: 5
  first difference: pay.Charge on Placed: Paid -> Paid with other content
3 of 11 sagas: COMPLETED as before
  keys: 2, 3 and 1 more; --show N lists N keys
  first difference: pay.Charge on Placed: Paid -> Paid with other effects
Only partly checked, and without a difference: 1 saga.
)");
  EXPECT_FALSE(saga("0", same_charge).may_have_changed);
  EXPECT_TRUE(saga("0", stopped_charge).may_have_changed);
  EXPECT_TRUE(saga("0", "could_not: 'a gap'").may_have_changed);
}

}  // namespace
}  // namespace quadrille::casefile
