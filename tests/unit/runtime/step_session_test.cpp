// How the statements, resources and calls of one run become its transaction.
#include "core/busy.hpp"
#include "kiosk/kiosk.steps.hpp"
#include "unit/runtime/engine_bench.hpp"

namespace quadrille::scripted {
namespace {

using runtime::StepSession;

const std::string undo(detail::undo_sql_statement);
const std::string returning = update + " RETURNING cents";

/// A run is a list of queries and of the words in act(). Its job has an attempt.
class SqlSession : public EngineBench {
 protected:
  SqlSession() {
    settings_.tuning.serial_after_conflict = 0;
    job_->attempt.begin();
    job_->optimistic_versions.emplace();
  }

  /// What the database is asked, and what the run leaves to the engine.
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
    if (const auto count = result_.deferred.resources.size()) store_.note("deferred=" + std::to_string(count));
    if (result_.own) store_.note("own");
    if (result_.own && result_.own->last_writes)
      store_.note("last=" + std::to_string(result_.own->last_writes->size()));
    if (result_.rerun) store_.note(std::string("rerun=") + rule_of(*result_.rerun).name);
    if (result_.error) store_.note("error");
    return store_.take_trace();
  }
  void act(StepSession& session, const std::string& text) try {
    if (text == "call") return session.before_outside_call(runtime::AfterReads::release_connection);
    if (text == "call again") return session.before_outside_call(runtime::AfterReads::stay_open);
    if (text == "execute") return session.execute({update});
    if (text == "return") return session.end_sql();
    if (text == "mark") return session.begin_tentative();
    if (text == "discard") return session.discard_changes();
    if (text == "add") return static_cast<void>(session.change({.resource = "pens", .amount = amount_}));
    if (text == "supply") return commit([](Transaction& other) { EXPECT_TRUE(other.quantities().add("pens", 1)); });
    session.query(text, {});
  } catch (const Error&) {
    store_.note("caught");
  }

  Job job_ = job("a");
  StepSession::Terms terms_;
  std::int64_t amount_ = 1;
  StepSession::Result result_;
};

TEST_F(SqlSession, AQueryRunsAtOnceAndAWriteTravelsWithTheNextOneOrTheCommit) {
  EXPECT_EQ(outcome({update, "return"}), "update own last=0");
  EXPECT_EQ(outcome({"execute", "execute", "return"}), "own last=2");
  EXPECT_EQ(outcome({"execute", lookup, "execute", "return"}), "serializable update select own last=1");
  EXPECT_EQ(outcome({"execute", "return", "execute", "return"}), "update end own last=1");
  EXPECT_EQ(outcome({"execute", undo, "return"}), "");
  EXPECT_EQ(outcome({update, "execute", undo, "return"}), "update rollback own last=0");
  EXPECT_EQ(outcome({"execute", "return", undo}), "update end rollback own");
  job_->run_again(runtime::Rerun::commit_failed);
  EXPECT_EQ(outcome({"execute", "return"}), "update end own");
}

TEST_F(SqlSession, AReadAfterAWriteRestartsOnlyTheFirstRunWithThatBeginning) {
  EXPECT_EQ(outcome({returning, lookup}), "update => own rerun=isolation");
  EXPECT_EQ(outcome({returning, lookup}), "serializable update select own");
  EXPECT_EQ(outcome({update}), "update own");
}

TEST_F(SqlSession, TheTermsOfItsJobLimitWhatARunMayDo) {
  terms_ = {.follows = true};
  EXPECT_EQ(outcome({lookup}), "=> rerun=chain");
  EXPECT_EQ(outcome({"call"}), "=> rerun=call");
  terms_ = {.habits = {.is_serial = true}};
  EXPECT_EQ(outcome({"add"}), "own");
  terms_ = {};
  job_ = job("b");
  EXPECT_EQ(outcome({lookup}), "=> rerun=own_transaction");
  EXPECT_EQ(outcome({"execute"}), "=> rerun=own_transaction");
}

TEST_F(SqlSession, ResourcesWaitForTheCommitUnlessAQueryASavepointOrACallFollows) {
  EXPECT_EQ(outcome({"add", update, "add", undo}), "update rollback deferred=2 own");
  EXPECT_EQ(outcome({"add", lookup, "add"}), "serializable select own");
  EXPECT_EQ(outcome({"add", "SAVEPOINT a", "add"}), "savepoint own");
  amount_ = -1;
  EXPECT_EQ(outcome({"add", "supply", "call"}), "=> own rerun=wrong_prediction");
}

TEST_F(SqlSession, LeavesVeryLargeAmountsToTheStore) {
  for (const int sign : {1, -1}) {
    amount_ = sign * runtime::BatchResources::max_amount;
    EXPECT_EQ(outcome({"add"}), "deferred=1");
    amount_ += sign;
    EXPECT_EQ(outcome({"add"}), "own");
  }
}

TEST_F(SqlSession, DiscardsOnlyWhatFollowsTheMark) {
  EXPECT_EQ(outcome({"mark", update, "execute", "add", "discard", "return"}), "update");
  EXPECT_EQ(outcome({"execute", "mark", update, "discard"}), "update end savepoint update end rollback own");
}

TEST_F(SqlSession, AStepCanCatchTheRejectionOfAQueryAndNothingElse) {
  const SqlStore::Script rejects{.rejected = {"update"}};
  EXPECT_EQ(outcome({update, "return"}, rejects), "update caught own last=0");
  EXPECT_EQ(outcome({"execute", lookup, lookup}, rejects), "serializable update caught caught own error");
  EXPECT_EQ(outcome({"execute", "return", update}, rejects), "update => own rerun=commit_failed error");
  const auto throwing = [](auto error) {
    return SqlStore::Script{.on = [error](const std::string& word) {
      if (word == "update") throw error;
    }};
  };
  EXPECT_EQ(outcome({update, update}, throwing(Busy("the row is locked"))), "update caught caught own error");
  EXPECT_EQ(outcome({update, update}, throwing(Conflict("another has won"))), "update => own rerun=conflict");
}

TEST_F(SqlSession, ASerializableRunGoesOnOnlyAfterDuplicatesThatAnEarlierRunHasMet) {
  const SqlStore::Script rejects{.rejected = {"update"}};
  EXPECT_EQ(outcome({update, update, "return"}, rejects), "update caught update caught own last=0");
  EXPECT_EQ(outcome({lookup, update, "return"}, rejects), "serializable select update caught own last=0");
  EXPECT_EQ(outcome({lookup, update, lookup}, rejects), "serializable select update caught => own rerun=duplicate_key");
  for (const auto* last : {"return", "call", "add"}) {
    Texts run(100, update);
    run.front() = lookup;
    run.emplace_back(last);
    job_->caught_duplicates.clear();
    int runs = 1;
    for (; runs < 20 && outcome(run, rejects).ends_with("rerun=duplicate_key"); ++runs)
      job_->caught_duplicates = result_.duplicates;
    EXPECT_EQ(runs, 8) << "after 1, 3, 7, 15, 31, 63 and 99 duplicates";
  }
}

TEST_F(SqlSession, ADuplicateDoesNotRepeatARunThatHasCalledWithAReturnedValue) {
  job_->transaction_kind = runtime::TransactionKind::reads_and_calls;
  const SqlStore::Script rejects{.rejected = {"insert"}};
  const std::string duplicate = "INSERT INTO funds VALUES (1)";
  EXPECT_EQ(outcome({lookup, returning, "call", duplicate, update, "return"}, rejects),
            "lock-for-calls serializable select update insert caught update end own");
  EXPECT_EQ(outcome({lookup, "execute", "call", duplicate, update, "return"}, rejects),
            "lock-for-calls serializable select update insert caught => own rerun=duplicate_key");
}

TEST_F(SqlSession, ATransactionThatHasOnlyReadEndsBeforeACall) {
  EXPECT_EQ(outcome({lookup, "call", "add", "return"}), "serializable select end deferred=1");
  EXPECT_EQ(outcome({lookup, "call", "execute"}), "serializable select end => rerun=read_before_call");
  EXPECT_EQ(outcome({lookup, "call", lookup}), "serializable select end => rerun=read_before_call");
  EXPECT_EQ(outcome({lookup, "call again"}), "serializable select => own rerun=isolation");
}

TEST_F(SqlSession, ATransactionThatHasWrittenStaysOpenDuringACall) {
  EXPECT_EQ(outcome({"execute", "call", "execute", "return"}), "update update end own");
  EXPECT_TRUE(result_.own->spans_call);
  EXPECT_EQ(outcome({lookup, update, "call"}), "serializable select update => own rerun=isolation");
  EXPECT_EQ(outcome({lookup, update, "call"}), "lock-for-calls serializable select update own");
}

TEST_F(SqlSession, ARunThatHasCalledWithAReturnedValueStartsAgainOnlyIfItCouldLoseAnUpdate) {
  const SqlStore::Script loses{.has_written_what_it_read = true};
  EXPECT_EQ(outcome({update, "call", lookup}), "update => own rerun=isolation");
  EXPECT_EQ(outcome({returning, "call", lookup, "return"}, loses), "update select end own");
  EXPECT_EQ(outcome({returning + " AS n", "call", "INSERT INTO funds SELECT count(*) FROM funds", "return"}, loses),
            "update insert => own rerun=isolation");
  EXPECT_EQ(outcome({returning, "call", lookup, update, "return"}), "update select update end own");
  EXPECT_EQ(outcome({returning, "call", lookup, update, "return"}, loses),
            "update select update => own rerun=isolation");
}

TEST_F(SqlSession, TransactionsRunOneAtATimeAtTheStartAndAfterAConflict) {
  settings_.tuning.serial_after_conflict = 1;
  for (int run = 0; run < 8; ++run) EXPECT_EQ(outcome({update}), "lock update own");
  EXPECT_EQ(outcome({update}), "update own");
  engine().environment().plans.note_conflict();
  terms_.habits.is_slow = true;
  EXPECT_EQ(outcome({update}), "update own");
  EXPECT_EQ(outcome({lookup}), "lock serializable select own");
  EXPECT_EQ(outcome({lookup}), "serializable select own");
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
  session.query(update, {});
  const auto own = session.abandon();
  ASSERT_NE(own, nullptr);
  EXPECT_NE(own->transaction, nullptr);
  EXPECT_ANY_THROW(session.query(update, {}));
  EXPECT_EQ(store_.take_trace(), "update");
  EXPECT_FALSE(session.finish());
}

}  // namespace
}  // namespace quadrille::scripted
