// What becomes of the statements that a step's author has written.
#include "adapters/postgres/own_tables.hpp"
#include "core/busy.hpp"
#include "ports/history_store.hpp"
#include "quadrille/sql.hpp"
#include "support/happened.hpp"

#include <sstream>

namespace quadrille::postgres {
namespace {

using StepStatements = OwnTables;

TEST_F(StepStatements, ASnapshotFromBeforeACallRemovesAYoungerMessageAndKeepsOneThatItStoresAgain) {
  const auto store = [](Transaction& transaction, const std::string& id) {
    transaction.pending().put_waiting("till", std::vector<WaitingMessage>{{.message_id = id}});
    transaction.commit();
  };
  store(*store_->begin(), "older");
  const auto step = store_->begin();
  step->step_sql().begin(Isolation::serializable, SerialLock::none);
  step->step_sql().query("SELECT 1", {}, {});
  step->step_sql().note_outside_call();
  store(*store_->begin(), "younger");
  step->step_sql().end();
  step->pending().remove_waiting("till", std::vector<std::string>{"older", "younger"});
  store(*step, "older");
  EXPECT_TRUE(store_->begin()->pending().find_waiting("till", "older"));
  EXPECT_FALSE(store_->begin()->pending().find_waiting("till", "younger"));
}

TEST_F(StepStatements, TransactionControlAndErrorsStayWithinTheStep) {
  create("CREATE TABLE marks (n int)");
  // A digit inserts itself, and "!" fails. The result lists the errors, and then the marks that are left.
  const auto play = [&](const std::string& script, bool follows_a_write) {
    const auto transaction = store_->begin();
    if (follows_a_write) transaction->sql("INSERT INTO marks VALUES (0)", {});
    std::string result;
    const auto note = [&](const std::function<void()>& action) {
      try {
        action();
      } catch (const SqlError& error) {
        result += error.sqlstate() + " ";
      } catch (const Error& error) {
        const auto text = described(error);
        result += text.starts_with("park technical: a step cannot run this")    ? "refused "
                  : text.starts_with("park technical: a statement after BEGIN") ? "broken "
                                                                                : text.substr(0, text.find(' ') + 1);
      }
    };
    std::istringstream statements(script);
    for (std::string one; std::getline(statements, one, ';');) {
      if (one == "undo") one = "ROLLBACK TO quadrille_sql";
      if (one.size() == 1) one = "INSERT INTO marks VALUES (" + (one == "!" ? "1 / 0" : one) + ")";
      note([&] { transaction->step_sql().query(one, {}, {}); });
    }
    note([&] {
      transaction->step_sql().end();
      EXPECT_EQ(value(*transaction, "SELECT count(*) FROM marks WHERE n = 0"), follows_a_write ? "1" : "0") << script;
      result += "=" + value(*transaction, "SELECT string_agg(n::text, '' ORDER BY n) FROM marks WHERE n > 0");
    });
    return result;
  };
  for (const auto& [script, result] :
       std::vector<std::pair<const char*, const char*>>{{"!;1;!;2", "22012 22012 =12"},
                                                        {"1;BEGIN;2;ROLLBACK;3", "=13"},
                                                        {"BEGIN;1;COMMIT;BEGIN;2;ROLLBACK", "=1"},
                                                        {"BEGIN;1;BEGIN;2;ROLLBACK", "="},
                                                        {"1;COMMIT;BEGIN;2", "=12"},
                                                        {"1;ROLLBACK", "refused refused "},
                                                        {"BEGIN;COMMIT;ROLLBACK", "refused refused "},
                                                        {"DEALLOCATE ALL;1", "refused =1"},
                                                        {"!;BEGIN;1;COMMIT", "22012 =1"},
                                                        {"BEGIN;1;!;COMMIT;ROLLBACK;2", "22012 broken =2"},
                                                        {"BEGIN;1;!", "22012 broken "},
                                                        {"1;SAVEPOINT a;2;!;ROLLBACK TO a;RELEASE a;3", "22012 =13"},
                                                        {"SAVEPOINT a;!;RELEASE a", "22012 broken broken "},
                                                        {"BEGIN;SAVEPOINT a;COMMIT;ROLLBACK TO a", "retry retry "},
                                                        {"1;2;undo;3", "=3"},
                                                        {"undo;BEGIN;1;!;undo;2;ROLLBACK;3", "22012 refused =23"},
                                                        {"BEGIN READ ONLY;1", "retry retry "},
                                                        {"1;BEGIN ISOLATION LEVEL SERIALIZABLE", "retry retry "},
                                                        {"1;SELECT * FROM nowhere;undo", "retry retry retry "}})
    for (const bool follows_a_write : {false, true}) EXPECT_EQ(play(script, follows_a_write), result) << script;

  as_owner("CREATE TABLE secrets (n int UNIQUE); INSERT INTO marks VALUES (1)");
  const auto transaction = store_->begin();
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(transaction->step_sql().try_query("SELECT n FROM secrets"), std::nullopt);
    EXPECT_THROW(static_cast<void>(transaction->step_sql().try_query("SELECT 1 / 0")), SqlError);
    EXPECT_EQ(transaction->step_sql().try_query("SELECT n FROM marks"), std::vector(1, SqlRow{"1"}));
  }
  EXPECT_THAT(FAILURE_IN(transaction->step_sql().query("SELECT n FROM secrets", {}, {})),
              ::testing::EndsWith("such as `GRANT SELECT ON TABLE secrets TO quadrille_service`"));
  EXPECT_THROW(store_->begin()->sql("DO $$ BEGIN RAISE deadlock_detected; END $$", {}), Contention);
  EXPECT_THROW(store_->begin()->sql("DO $$ BEGIN RAISE serialization_failure; END $$", {}), Contention);
}

TEST_F(StepStatements, RunWithTheirOwnSettingsAndLeaveNothingInTheSession) {
  const std::string state =
      "SELECT concat_ws(' ', current_setting('enable_seqscan'), current_setting('lock_timeout'), "
      "current_setting('statement_timeout'), (SELECT count(*) FROM pg_cursors WHERE name = 'open'), "
      "(SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid()), to_regclass('scratch'))";
  auto transaction = store_->begin();
  const auto in_step = [&](const std::string& query) {
    return transaction->step_sql().query(query, {}, {}).at(0).at(0);
  };
  transaction->limit_lock_waits(std::chrono::seconds(7));
  EXPECT_THROW(in_step("SELECT 1 / 0"), SqlError);
  EXPECT_EQ(in_step(state), "on 7s 30s 0 0");
  for (const auto* statement : {"SET statement_timeout = '99s'", "DECLARE open CURSOR FOR SELECT 1",
                                "SELECT pg_advisory_lock(1)", "CREATE TEMP TABLE scratch ()"})
    transaction->step_sql().query(statement, {}, {});
  EXPECT_EQ(in_step(state), "on 7s 99s 1 1 scratch");
  transaction->step_sql().end();
  EXPECT_EQ(value(*transaction, state), "off 0 30s 0 0");
  in_step("SELECT pg_advisory_lock(1)");
  transaction.reset();
  transaction = store_->begin();
  EXPECT_EQ(value(*transaction, state), "off 0 30s 0 0");

  // undo_sql() keeps the changes of counted resources.
  const std::string undo = "ROLLBACK TO quadrille_sql";
  in_step("SELECT 1");
  EXPECT_TRUE(transaction->quantities().add("seats", 5));
  transaction->step_sql().query(undo, {}, {});
  EXPECT_EQ(transaction->quantities().find("seats").value_or(Quantities::Quantity{}).total, 5);
  EXPECT_FALSE(transaction->quantities().add("stock", -1));
  const auto other = store_->begin();
  EXPECT_TRUE(other->quantities().add("stock", 1));
  other->commit();
  EXPECT_THROW(transaction->step_sql().query(undo, {}, {}), Contention);
}

TEST_F(StepStatements, OnlyAQueryThrowsTheRejectionOfItsData) {
  create(R"(CREATE TABLE notes (tenant text CHECK (tenant <> '')); ALTER TABLE notes ENABLE ROW LEVEL SECURITY;
            CREATE POLICY own ON notes USING (tenant <> 'foreign'))");
  const auto raising = [](const std::string& name) { return "DO $$ BEGIN RAISE " + name + "; END $$"; };
  for (const auto& [statement, state] :
       std::map<std::string, std::string>{{"INSERT INTO notes VALUES ('')", "23514"},
                                          {"INSERT INTO notes VALUES ('foreign')", "42501"},
                                          {raising("insufficient_privilege"), "42501"},
                                          {raising("object_not_in_prerequisite_state"), "55000"},
                                          {raising("lock_not_available"), "55P03"},
                                          {raising("serialization_failure"), "40001"}}) {
    const auto transaction = store_->begin();
    auto& sql = transaction->step_sql();
    EXPECT_THAT([&] { sql.query(statement, {}, {}); },
                ::testing::Throws<SqlError>(::testing::Property(&SqlError::sqlstate, state)));
    const std::vector<SqlCommand> writes{{"INSERT INTO notes VALUES ($1)", {"ada"}}, {statement}};
    EXPECT_EQ(sql.query("TABLE notes", {}, std::span(writes).first(1)), std::vector(1, SqlRow{"ada"}));
    EXPECT_THAT([&] { sql.query("TABLE notes", {}, writes); },
                ::testing::AllOf(::testing::Throws<Error>(), ::testing::Not(::testing::Throws<SqlError>())));
    EXPECT_THROW(sql.end(), Error) << statement;
  }
}

TEST_F(StepStatements, TheServerTellsWhatATransactionHasDone) {
  create(R"(CREATE TABLE marks (n int); CREATE TABLE notes (n int); INSERT INTO marks VALUES (1);
            CREATE SEQUENCE numbers; GRANT USAGE ON numbers TO PUBLIC; SELECT nextval('numbers');
            CREATE FUNCTION note() RETURNS void LANGUAGE sql AS 'INSERT INTO notes VALUES (1)')");
  const auto after = [&](std::initializer_list<const char*> statements) {
    const auto transaction = store_->begin();
    auto& sql = transaction->step_sql();
    sql.begin(Isolation::serializable, SerialLock::brief);
    for (const auto* statement : statements) sql.query(statement, {}, {});
    std::string facts = sql.has_effects() ? "effects" : "none";
    for (const auto& table : sql.written_tables()) facts += " " + table;
    return facts + (sql.has_written_what_it_read() ? " after a read" : "");
  };
  EXPECT_EQ(after({"TABLE marks", "SELECT FROM notes FOR UPDATE", "SET LOCAL a.b = 1"}), "none");
  for (const auto* statement : {"SELECT FROM marks FOR UPDATE", "SELECT pg_advisory_xact_lock(1, 1)",
                                "SELECT nextval('numbers')", "SELECT PG_NOTIFY('a', '')", "DELETE FROM notes"})
    EXPECT_EQ(after({statement}), "effects") << statement;
  EXPECT_EQ(after({"TABLE marks", "SELECT note()"}), "effects notes");
  EXPECT_EQ(after({"SELECT note()", "ROLLBACK TO quadrille_sql"}), "effects");
  EXPECT_EQ(after({"SELECT FROM marks FOR UPDATE", "UPDATE marks SET n = 2"}), "effects marks");
  EXPECT_EQ(after({"TABLE marks", "UPDATE marks SET n = 2"}), "effects marks after a read");
}

TEST_F(StepStatements, SerializableStepsConflictOnTheirOwnRowsAndNotOnThoseOfTheFramework) {
  create("CREATE TABLE marks (n int)");
  const auto first = store_->begin();
  first->events().append({support::happened("a", 1), support::happened("b", 1)});
  first->commit();
  const auto overlap = [&](const std::string& statement, std::uint64_t version) {
    const std::array steps{std::pair(store_->begin(), "a"), std::pair(store_->begin(), "b")};
    for (const auto& [step, key] : steps) {
      step->step_sql().begin(Isolation::serializable, SerialLock::none);
      step->step_sql().query(statement, {}, {});
    }
    for (const auto& [step, key] : steps) {
      step->step_sql().end_with_commit({});
      step->events().append_last({support::happened(key, version)});
      step->calls().shorten(std::vector<std::string>{key}, {});
      step->commit();
    }
  };
  EXPECT_NO_THROW(overlap("TABLE marks", 2));
  EXPECT_THROW(overlap("INSERT INTO marks SELECT count(*) FROM marks", 3), Conflict);
}

TEST_F(StepStatements, ASerializableStepWakesAMessageThatItsSnapshotLacks) {
  const auto store_message = [&](std::uint64_t version, Waiting state) {
    WaitingMessage message;
    message.message_id = std::to_string(version);
    message.stream = {"order", "a"};
    message.version = version;
    message.state = state;
    message.first_failed_at = message.due_at = store_->now();
    const auto transaction = store_->begin();
    transaction->pending().put_waiting("me", std::span(&message, 1));
    transaction->commit();
  };
  const auto resting = [&] { return as_owner("SELECT count(*) FROM quadrille.waiting WHERE due_at > now()"); };
  store_message(1, Waiting::retry);
  const auto step = store_->begin();
  step->step_sql().begin(Isolation::serializable, SerialLock::none);
  step->step_sql().query("SELECT 1", {}, {});
  store_message(2, Waiting::behind);
  ASSERT_EQ(resting(), "1");
  step->step_sql().end_with_commit({});
  step->pending().remove_waiting("me", std::vector<std::string>{"1"});
  step->commit();
  EXPECT_EQ(resting(), "0");
}

TEST_F(StepStatements, TheTransactionOfAnAttemptMakesTheChecksThatASerializableAppendLeavesOut) {
  const auto event = support::happened("a", 1);
  const auto prepare = [&](std::uint64_t version) {
    const auto transaction = store_->begin();
    transaction->events().prepare_append(std::vector<StreamRest>{{event.stream, version}});
    transaction->commit();
  };
  EXPECT_THROW(prepare(1), VersionConflict);
  const auto first = store_->begin();
  first->events().append({event});
  first->commit();
  as_owner("ALTER SEQUENCE quadrille.events_position_seq RESTART");  // as after logical replication
  prepare(1);
  EXPECT_EQ(as_owner("SELECT nextval('quadrille.events_position_seq')"), "2");
}

TEST_F(StepStatements, NestedTransactionLeavesItsCommitToTheCaller) {
  const auto caller = store_->begin();
  std::vector<std::string> sent;
  const Executor execute = [&](const std::string& statement, const SqlRow& parameters) {
    sent.push_back(statement);
    std::vector<std::string> texts;
    for (const auto& parameter : parameters) {
      EXPECT_NE(parameter, sql_null);
      texts.push_back(parameter.value_or(std::string(sql_null)));
    }
    return caller->sql(statement, texts);
  };
  nested_in(execute, false)->events().append({support::happened("dropped", 1)});
  EXPECT_EQ(sent.back(), "RELEASE SAVEPOINT quadrille_submit");
  auto nested = nested_in(execute, false);
  EXPECT_EQ(nested->step_sql().query("VALUES ($1::text, $2::text), ('', 'b')",
                                     std::vector{std::string(sql_null), std::string("a")}, {}),
            (std::vector<SqlRow>{{std::nullopt, "a"}, {"", "b"}}));
  nested->step_sql().end();
  nested->events().append_last({support::happened("kept", 1)});
  nested->history()->append(std::vector<HistoryStore::Record>{{"saga", "unwanted"}});
  nested->commit();
  nested = nested_in(execute, true);
  nested->history()->append(std::vector<HistoryStore::Record>{{"saga", "first"}, {"saga", "second"}});
  nested->commit();
  nested.reset();
  EXPECT_THAT(std::span(sent).last(2),
              ::testing::ElementsAre("NOTIFY quadrille_outbox", "RELEASE SAVEPOINT quadrille_submit"));
  const std::string keys = "SELECT string_agg(key, ',') FROM quadrille.events";
  EXPECT_EQ(as_owner(keys), "");
  caller->commit();
  EXPECT_EQ(as_owner(keys), "kept");
  const auto unrecorded = connect({.url = settings_.url, .step_record_retention = {}});
  const auto transaction = unrecorded->begin();
  transaction->history()->append(std::vector<HistoryStore::Record>{{"saga", "unwanted"}});
  EXPECT_THAT(transaction->history()->records(std::vector<std::string>{"saga"}, 0),
              ::testing::ElementsAre(::testing::Pair(1U, "first"), ::testing::Pair(2U, "second")));
}

}  // namespace
}  // namespace quadrille::postgres
