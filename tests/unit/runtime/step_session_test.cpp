// Which way a step's statements take: a borrowed connection, the batch, or a transaction of its own.
#include "core/busy.hpp"
#include "kiosk/kiosk.steps.hpp"
#include "unit/runtime/engine_bench.hpp"

namespace quadrille::scripted {
namespace {

using runtime::StepSession;

const std::string undo(detail::undo_sql_statement);
const std::string confirmed_update = update + " RETURNING 1";

/// A run is a list of statements and of the words in act(). Its job has an attempt.
class SqlSession : public EngineBench {
 protected:
  SqlSession() {
    job_->attempt.begin();
    job_->optimistic_versions.emplace();
  }

  /// What the database is asked, and what the run leaves to the engine. `!` marks a statement without a savepoint.
  std::string outcome(const Texts& run, const SqlStore::Script& script = {}) {
    result_ = {};
    store_.script = script;
    StepSession session(engine().environment(), *job_, terms_);
    try {
      for (const auto& text : run) act(session, text);
    } catch (...) {
      store_.note("=>");
    }
    result_ = session.finish().value_or(StepSession::Result());
    if (const auto count = result_.deferred.changes.size()) store_.note("deferred=" + std::to_string(count));
    if (result_.own) store_.note(std::string("own=") + result_.own_reason);
    if (result_.rerun) store_.note(std::string("rerun=") + rule_of(*result_.rerun).name);
    if (result_.had_wide_lock) store_.note("wide");
    if (result_.error) store_.note("error");
    return store_.take_trace();
  }
  void act(StepSession& session, const std::string& text) try {
    if (text == "change") return store_.change();
    if (text == "call") return session.before_outside_call();
    if (text == "start") return static_cast<void>(session.start_call({{.request = "next"}}));
    if (text == "return") return session.end_sql();
    if (text == "mark") return session.begin_tentative();
    if (text == "discard") return session.discard_changes();
    if (text == "add") return static_cast<void>(session.change({.resource = "pens", .amount = amount_}));
    if (text == "supply") return commit([](Transaction& other) { EXPECT_TRUE(other.quantities().add("pens", 1)); });
    rows_ = session.sql(text, Texts{parameter_});
  } catch (const Error&) {
    store_.note("caught");
  }

  Job job_ = job("a");
  StepSession::Terms terms_;
  std::string parameter_ = "ada";
  std::int64_t amount_ = 1;
  Rows rows_;
  StepSession::Result result_;
};

TEST_F(SqlSession, OnlyPlainStatementsAvoidATransactionOfTheirOwn) {
  EXPECT_EQ(outcome({lookup}), "alone");
  EXPECT_EQ(rows_, Rows{{"5"}});
  EXPECT_EQ(outcome({lookup, update, "return"}), "alone deferred=3");
  EXPECT_EQ(outcome({sum, update}), "alone turn snapshot targets select update own=write_after_query");
  EXPECT_EQ(outcome({update, lookup}), "update select own=query_after_write");
  EXPECT_EQ(outcome({locking, lookup, update}), "select select! lock update! own=row_lock");
  EXPECT_EQ(outcome({update + " RETURNING cents"}), "update own=returning");
  EXPECT_EQ(outcome({"SET LOCAL shop.account = 'ada'", update}), "set update own=other_statement");
  EXPECT_FALSE(result_.own->is_contained);
  EXPECT_EQ(outcome({"INSERT INTO logs VALUES (1)"}), "insert own=slow_table");
  EXPECT_TRUE(result_.own->is_contained);
  EXPECT_EQ(outcome({put}), "select own=trigger_or_function");
  EXPECT_EQ(outcome({lookup}, {.unsupported = {"alone"}}), "alone select own=trigger_or_function");
  parameter_ = sql_null;
  EXPECT_EQ(outcome({update}), "deferred=1");
  parameter_ = std::string("a\0b", 3);
  EXPECT_EQ(outcome({update}), "update own=trigger_or_function");
}

TEST_F(SqlSession, TheTermsOfItsJobLimitWhatARunMayDo) {
  terms_ = {.follows = true, .follows_sql = true};
  EXPECT_EQ(outcome({update}), "deferred=1");
  EXPECT_EQ(outcome({lookup}), "=> rerun=chain");
  EXPECT_EQ(outcome({locking}), "=> rerun=chain");
  EXPECT_EQ(outcome({"call"}), "=> rerun=call");
  terms_ = {.habits = {.is_serial = true}};
  EXPECT_EQ(outcome({update, update}), "update update! own=direct");
  terms_ = {};
  job_->run_again(runtime::Rerun::wrong_prediction);
  EXPECT_EQ(outcome({update, update, "return"}), "update update end own=direct");
  job_ = job("b");
  EXPECT_EQ(outcome({locking}), "=> rerun=own_transaction");
}

TEST_F(SqlSession, AssumesARowForReturningOneUnlessThatWriteHasJustChangedNone) {
  settings_.tuning.max_assumed_rows = 2;
  EXPECT_EQ(outcome({confirmed_update, confirmed_update}), "deferred=2");
  EXPECT_EQ(rows_, Rows{{"1"}});
  EXPECT_EQ(outcome({confirmed_update, confirmed_update, confirmed_update}), "update update update own=returning");
  EXPECT_EQ(outcome({confirmed_update, locking}, {.confirmed = {}}), "update => own=row_lock rerun=wrong_prediction");
  outcome({locking, confirmed_update}, {.confirmed = {}});
  EXPECT_EQ(outcome({confirmed_update}), "deferred=1");
  EXPECT_EQ(rows_, Rows());
  parameter_ = "bob";
  outcome({confirmed_update});
  EXPECT_EQ(rows_, Rows{{"1"}});
}

TEST_F(SqlSession, ItsOwnTransactionFirstChecksWhatWasDeferred) {
  EXPECT_EQ(outcome({lookup, insert, locking}), "alone turn select insert select own=row_lock");
  EXPECT_EQ(outcome({lookup, insert, "change", locking}), "alone turn select => own=row_lock rerun=rows_changed");
  EXPECT_EQ(outcome({update, locking}, {.rejected = {"update"}}), "update => own=row_lock rerun=wrong_prediction");
  EXPECT_EQ(outcome({update, "return", "add", locking}), "update end select deferred=1 own=row_lock");
  EXPECT_EQ(outcome({"add", "SAVEPOINT a", "add"}), "savepoint own=other_statement");
  amount_ = -1;
  EXPECT_EQ(outcome({"add", "supply", "call"}), "=> own=change_before_call rerun=wrong_prediction");
}

TEST_F(SqlSession, LeavesVeryLargeAmountsToTheStore) {
  for (const int sign : {1, -1}) {
    amount_ = sign * runtime::BatchResources::max_amount;
    EXPECT_EQ(outcome({"add"}), "deferred=1");
    amount_ += sign;
    EXPECT_EQ(outcome({"add"}), "own=direct");
  }
}

TEST_F(SqlSession, UndoesDeferredStatementsInTheBatchAndOthersAtOnce) {
  EXPECT_EQ(outcome({undo}), "");
  EXPECT_EQ(outcome({update, undo}), "deferred=4");
  Texts texts;
  for (const auto& change : result_.deferred.changes) texts.push_back(std::get<DeferredStatement>(change).text);
  EXPECT_EQ(texts,
            (Texts{"SAVEPOINT quadrille_undone", update, "ROLLBACK TO quadrille_undone", "RELEASE quadrille_undone"}));
  EXPECT_EQ(outcome({lookup, update, undo}), "alone lock update rollback own=other_statement");
  EXPECT_EQ(outcome({update, "add", undo}), "update rollback deferred=1 own=other_statement");
  EXPECT_EQ(outcome({locking, undo, update}), "select rollback lock update! own=row_lock");

  EXPECT_EQ(outcome({"mark", locking, "add", "discard"}), "select");
  EXPECT_EQ(outcome({locking, "mark", update, "discard"}), "select end savepoint update end rollback own=row_lock");
}

TEST_F(SqlSession, LeavesTheEndOfItsLastStepToTheCommit) {
  EXPECT_EQ(outcome({locking, "return"}), "select own=row_lock");
  EXPECT_TRUE(result_.own->has_open_step && result_.own->is_optimistic);
  EXPECT_EQ(outcome({locking, "return", update}), "select end update! own=row_lock");
  EXPECT_FALSE(result_.own->has_open_step);
  EXPECT_EQ(outcome({locking, "return", update}, {.rejected = {"end"}}),
            "select end => own=row_lock rerun=commit_failed");
}

TEST_F(SqlSession, AStepCanCatchARejectionButNoFailureOfTheDatabase) {
  const SqlStore::Script rejects{.rejected = {"update", "update!", "alone"}};
  EXPECT_EQ(outcome({locking, update}, rejects), "select update! => own=row_lock rerun=wrong_prediction");
  EXPECT_EQ(outcome({locking, update, "return"}, rejects), "select update caught end own=row_lock");
  EXPECT_FALSE(result_.own->is_optimistic);
  EXPECT_EQ(outcome({lookup, update}, rejects), "alone caught deferred=1");

  const auto fails = [](const std::string& word) {
    if (word == "alone") throw Error(Disposition::retry, "the connection is lost");
    if (word == "update") throw Busy("the row is locked");
  };
  EXPECT_EQ(outcome({lookup, update}, {.on = fails}), "alone caught caught error");
  EXPECT_EQ(outcome({update, locking, locking}, {.on = fails}), "update caught caught own=row_lock error");
}

TEST_F(SqlSession, NoBatchRepeatsASlowQuery) {
  const auto takes = [this](int milliseconds) {
    return SqlStore::Script{.on = [this, milliseconds](const std::string& word) {
      if (word == "alone") clock_.passed += milliseconds;
    }};
  };
  EXPECT_EQ(outcome({lookup, update}, takes(49)), "alone deferred=2");
  outcome({lookup, locking});
  EXPECT_EQ(result_.own->slow_place, nullptr);
  EXPECT_EQ(outcome({lookup, update}, takes(50)), "alone lock update own=write_after_query");
  EXPECT_EQ(result_.database_time, 50ms);
  outcome({lookup, locking});
  EXPECT_NE(result_.own->slow_place, nullptr);
}

TEST_F(SqlSession, NoCallIsMadeUnderTheTurnOfATable) {
  EXPECT_EQ(outcome({"call", update}), "deferred=1");
  EXPECT_EQ(outcome({lookup, "call", update}), "alone lock update own=direct");
  EXPECT_EQ(outcome({lookup, insert, "call"}), "alone => deferred=2 rerun=call wide");
  EXPECT_EQ(outcome({"call", lookup, insert, "call", "start"}),
            "alone turn select insert => own=change_before_call rerun=call wide");
  job_->calls.records = {{.status = {CallStatus::State::answered, CallStatus::Source::function}}};
  EXPECT_EQ(outcome({lookup, insert, "call"}), "alone turn select insert own=change_before_call");
  job_->lock_hints.narrow_until = 1;
  EXPECT_EQ(outcome({lookup, insert, "call"}), "alone narrow select insert own=write_after_query");
}

TEST_F(SqlSession, ARunThatIsDiscardedAfterACallGoesOnUntilItsNextOne) {
  EXPECT_EQ(outcome({lookup, "call", "change", update}), "alone lock update own=direct rerun=rows_changed");
  EXPECT_EQ(result_.next_request, std::nullopt);
  EXPECT_EQ(outcome({lookup, "call", "change", update, "start"}), "alone lock update => own=direct rerun=rows_changed");
  EXPECT_EQ(result_.next_request, "next");
}

TEST_F(SqlSession, HoldsOnlySoManyLinesOfTheLog) {
  settings_.tuning.max_held_log_lines = 2;
  StepSession session(engine().environment(), *job_, terms_);
  std::string written;
  for (const char line : {'a', 'b', 'c', 'd'}) {
    session.log([&written, line] { written += line; });
    written += '.';
  }
  EXPECT_EQ(written, "..abc.d.");
}

TEST_F(SqlSession, CanBeAbandonedOnlyBetweenItsStatements) {
  StepSession session(engine().environment(), *job_, terms_);
  store_.script.on = [&](const std::string&) { EXPECT_EQ(session.abandon(), nullptr); };
  session.sql(locking, {});
  const auto own = session.abandon();
  ASSERT_NE(own, nullptr);
  EXPECT_NE(own->transaction, nullptr);
  EXPECT_ANY_THROW(session.sql(update, {}));
  EXPECT_EQ(store_.take_trace(), "select");
  EXPECT_FALSE(session.finish());
}

}  // namespace
}  // namespace quadrille::scripted
