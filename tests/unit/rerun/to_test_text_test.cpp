// The source that `case to-test` writes. system/debugging/to_test_test.cpp compiles and runs such tests.
#include "bazaar.pb.h"
#include "replay/cases/descriptors.hpp"
#include "replay/cases/test_answers.hpp"
#include "replay/cases/test_text.hpp"
#include "unit/rerun/parsed.hpp"

#include <gmock/gmock.h>

namespace quadrille::cases {
namespace {

class ToTestText : public ::testing::Test {
 protected:
  ToTestText() { *case_.mutable_header()->mutable_descriptors() = descriptors_of(*bazaar::Buy::descriptor()->file()); }

  TestSource source(const std::string& runs, bool accepts) const {
    return test_source(case_, parsed<casefile::v1::Report>("saga_id: 's-1' " + runs), names_, accepts);
  }

  /// The statements behind the scenario's declaration.
  std::string body(const std::string& runs, bool accepts = false) const try {
    const auto text = source(runs, accepts).text;
    const auto start = text.find('\n', text.find(">> scenario")) + 1;
    return text.substr(start, text.size() - start - 2);
  } catch (const std::runtime_error& error) {
    return error.what();
  }

  static std::string ship(const std::string& text) {
    return "run { step: 'Ship' key: '1' start: EVENT trigger { type: 'bazaar.Charged' json: '{\"item\": 2}' } " + text +
           "}";
  }

  casefile::v1::Case case_ = parsed<casefile::v1::Case>(R"(header { saga_id: 's-1'
      step_record { time_us: 5 effect { function: 'sql' argument: 'SELECT 1' } }
      step_record { time_us: 6 truncated: true effect { function: 'outside' argument: 'rate' redacted_result: true } } })");
  TestNames names_{.service = "Shop", .header = "steps.hpp", .suite = "S", .test = "T"};
  const std::string answers_ = R"(  scenario.service().answers("Ship").in_saga("s-1", )";
  const std::string when_ = R"(scenario.when(recorded<bazaar::Charged>(R"text(item: 2)text")))";
};

TEST_F(ToTestText, ExpectsTheRecordedResultOrTheAcceptedOne) {
  const auto run = ship(R"(step_record: 0 verdict: DIFFERENT trigger_time_us: 3 effect { function: 'add' argument: 'a' }
      recorded { type: 'bazaar.Shipped' json: '{}' } recorded { type: 'bazaar.Completed' payload: '\n\0011' }
      said { type: 'bazaar.Refused' json: '{}' } wanted { resource: 'a' amount: 2 granted: true } wanted { resource: 'b' })");
  const auto stock_and_trigger = "\n      .expects_no_more();\n  scenario.resource(\"a\", 2);\n  " + when_;
  EXPECT_EQ(body(run), answers_ + R"(5)
      .sql("SELECT 1")
      .triggered_at(3)
      .expects("sql", {"SELECT 1"}))" +
                           stock_and_trigger + R"(
      .then(recorded<bazaar::Shipped>(R"text()text"),
                recorded<bazaar::Completed>(R"text(id: "1")text"));
)");
  EXPECT_EQ(body(run, true), answers_ + "5)\n      .triggered_at(3)\n      .expects(\"add\", {\"a\"})" +
                                 stock_and_trigger + "\n      .then(recorded<bazaar::Refused>(R\"text()text\"));\n");
}

TEST_F(ToTestText, RunsSqlOnADatabaseAndNamesWhatToPrepare) {
  names_.migrations = "db";
  const auto test = source(ship("step_record: 0 unlike_scratch: 'SELECT 1' assumed: 'a row' asked: 'a rate'"), false);
  EXPECT_EQ(test.text, R"(TEST(S, T) {
  quadrille::testing::Database database("db");
  quadrille::testing::Scenario<quadrille::testing::Replayed<Shop>> scenario(database.store());
  // Prepare the rows with database.sql(): the migrations alone give another result for "SELECT 1"
  // Check this, because it is only a guess: "a row"
  // The recording lacks "a rate"
)" + answers_ + R"(5).runs_sql()
      .expects("sql", {std::nullopt})
      .expects_no_more();
  )" + when_ + "\n      .then();\n}\n");
  EXPECT_EQ(test_file("s-1", {test, {{"a.hpp"}, "second\n"}}),
            R"(// The recorded steps of saga "s-1", written by `quadrille case to-test`.
#include "a.hpp"
#include "bazaar.pb.h"
#include "quadrille/testing.hpp"
#include "quadrille/testing/database.hpp"
#include "quadrille/testing/replayed.hpp"
#include "steps.hpp"

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <stdexcept>

namespace {

template <class Message>
Message recorded(const char* text) {
  Message message;
  if (!google::protobuf::TextFormat::ParseFromString(text, &message)) throw std::runtime_error(text);
  return message;
}

template <class Function>
void expect_error(const std::string& text, const Function& run_step, const std::string& expected_kind) {
  std::string error = "the step has not thrown";
  std::string kind = "temporary";
  try {
    run_step();
  } catch (const quadrille::Error& thrown) {
    error = thrown.what();
    if (thrown.disposition() != quadrille::Disposition::retry) kind = "permanent";
  } catch (const std::exception& thrown) {
    error = thrown.what();
  }
  EXPECT_PRED_FORMAT2(::testing::IsSubstring, text, error);
  EXPECT_PRED_FORMAT2(::testing::IsSubstring, expected_kind, kind);
}

)" + test.text + "\nsecond\n\n}  // namespace\n");
}

TEST_F(ToTestText, EndsAnAggregatesStepsAtARecordedFailure) {
  const std::string only_events = ";  // without a complete step record, only events are compared\n";
  EXPECT_EQ(body(R"(run { verdict: NOT_RUN recorded { type: 'bazaar.Shipped' json: '{}' } }
                    run { step: 'Gone' dropped: true start: TIMER } run { step: 'Charge:withdraw' start: TIMER }
                    run { step: 'Place' start: COMMAND recorded_error: 'refused' trigger { type: 'bazaar.Buy' } }
                    run { step: 'Expire' key: '1' start: TIMER step_record: 1 } )" +
                 ship("recorded_error: 'busy' at { seconds: 1 }") + "run { step: 'Later' key: '1' start: TIMER }"),
            R"(  scenario.given(recorded<bazaar::Shipped>(R"text()text"));
  scenario.service().answers("Expire").in_saga("s-1", 6))" +
                only_events + R"(  scenario.when_timer("Expire", "1")
      .then();
  // Ship failed when it was recorded: "busy"
  // No outcome was recorded. This fails while the step throws; add the events that you expect.
)" + answers_ + "1000000)" +
                only_events + "  " + when_ + R"(
      .then_among();
  // Later is left out, because it ran after that failure.
)");
}

TEST_F(ToTestText, AcceptsANewErrorWithItsKind) {
  const auto expecting = [&](const std::string& error, const std::string& kind) {
    return ::testing::EndsWith(");\n  expect_error(\"" + error + "\", [&] {\n    " + when_ + ".then_among();\n  }" +
                               kind + ");\n");
  };
  EXPECT_THAT(body(ship("verdict: NEW_ERROR error: 'busy' error_is_temporary: true"), true),
              expecting("busy", ", \"temporary\""));
  EXPECT_THAT(body(ship("verdict: DIFFERENT error: 'no' error_is_temporary: false"), true),
              expecting("no", ", \"permanent\""));
  EXPECT_THAT(body(ship("verdict: NEW_ERROR error: 'it is lost' error_is_temporary: true effect { function: 'outside' "
                        "argument: 'a' "
                        "exception: UNKNOWN_RESULT error: 'lost' }"),
                   true),
              expecting(unknown_call_name, ", \"temporary\""));
  EXPECT_THAT(body(ship("verdict: NEW_ERROR error: 'no'") + "run { step: 'Later' key: '1' start: TIMER }", true),
              ::testing::EndsWith("// Later is left out, because it ran after that failure.\n"));
  EXPECT_THAT(body(ship("verdict: DIFFERENT error: 'x' stopped: true assumed: 'a rate'"), true),
              ::testing::EndsWith(when_ + "\n      .then_among();\n"));
}

TEST_F(ToTestText, SaysWhyItCannotWriteATest) {
  using ::testing::StartsWith;
  EXPECT_THAT(body(ship("verdict: SAME error: 'busy' unchecked: 'SQL'"), true),
              StartsWith("--accept: step Ship has no result: busy (not checked: SQL); choose"));
  EXPECT_THAT(body(ship("step_record: 1 stopped: true")),
              StartsWith("step Ship needs SQL rows or outside answers that were redacted"));
  EXPECT_THAT(body(ship("recorded { type: 'other.Type' }")), StartsWith("the case does not describe other.Type;"));
  EXPECT_EQ(body(ship("recorded { type: 'bazaar.Shipped' json: '[' }")), "no bazaar.Shipped: [");
  EXPECT_EQ(body("could_not: 'a gap'"), "a gap");
  EXPECT_THROW(source("run { step: 'Ship' start: EVENT }", false), NothingToTest);
  names_.service.clear();
  EXPECT_EQ(body("participant: 'pay'"), "the case has no contract of pay; name the class with its steps in --service");
}

TEST_F(ToTestText, NamesTheClassAsANewProjectDoes) {
  const auto names = usual_names(case_, "gift_card", "bazaar");
  EXPECT_EQ(names.service + " " + names.header + " " + names.test, "bazaar::GiftCard steps.hpp Sagas1");
  EXPECT_TRUE(names.header_has_messages);
  EXPECT_EQ(usual_names(case_, "unknown").service, "");
}

TEST(ToTestAnswers, RepeatRowsResponsesAndExceptionsByteForByte) {
  const auto record = parsed<control::v1::StepRecord>(R"(
      effect { function: 'sql' argument: 'SELECT a' row { cell { value: 'x\000\377' } cell {} } row { cell { value: '' } } }
      effect { function: 'sql' argument: 'INSERT' exception: PARK error: 'twice' sqlstate: '23505' constraint: 'key' }
      effect { function: 'calls' argument: 'Charge' row { cell { value: 'k' } } }
      effect { function: 'outside' argument: 'a' answer: '7' }
      effect { function: 'outside' argument: 'b' exception: RETRY error: 'busy' }
      effect { function: 'outside' argument: 'c' exception: UNKNOWN_RESULT }
      effect { function: 'outside' argument: 'd' exception: OTHER error: 'odd' }
      effect { function: 'outside' argument: 'e' answer: 'ok {}' response { status: 201 body_bytes: 2 header: ['a: 1', 'b: 2'] } }
      effect { function: 'outside' argument: 'f' response { status: 500 is_resend: true } }
      effect { function: 'outside' argument: 'g' redacted_result: true } effect { function: 'outside' }
      effect { function: 'add' argument: 'stock' })");
  const std::string calls = R"(
      .outside("7")
      .outside_throws(std::make_exception_ptr(quadrille::Error(quadrille::Disposition::retry, "busy")))
      .outside_throws(std::make_exception_ptr(quadrille::Unknown("the recorded call")))
      .outside_throws(std::make_exception_ptr(std::runtime_error("odd")))
      .responds(201, "{}", {"a: 1", "b: 2"})
      .responds(500, "", {}, true))";
  EXPECT_EQ(answer_calls(record, true), ".runs_sql()" + calls);
  EXPECT_EQ(answer_calls(record, false), R"(
      .sql("SELECT a", {quadrille::Step::Row{std::string("x\000\377", 3), std::nullopt}, quadrille::Step::Row{""}})
      .sql_throws("INSERT", std::make_exception_ptr(quadrille::SqlError(quadrille::Error(quadrille::Disposition::park, "twice"), "23505", "key"))))" +
                                             calls);

  const auto effects = parsed<control::v1::StepRecord>(R"(
      effect { function: 'sql' argument: ['SELECT a', 'SELECT b', 'c'] redacted_argument: 2 }
      effect { function: 'sql' argument: 'DELETE FROM a' } effect { function: 'outside' argument: 'SELECT a' })");
  EXPECT_EQ(effect_calls(effects.effect(), true), R"(
      .expects("sql", {std::nullopt, "SELECT b", std::nullopt})
      .expects("sql", {"DELETE FROM a"})
      .expects("outside", {"SELECT a"})
      .expects_no_more())");
}

}  // namespace
}  // namespace quadrille::cases
