// The locks and checks with which ReadGuard surrounds a statement. tests/system/patterns shows on PostgreSQL that they
// lose no update.
#include "runtime/engine/read_guard.hpp"

#include "memory/memory_store.hpp"
#include "unit/runtime/scripted_sql.hpp"

#include <gtest/gtest.h>

namespace quadrille::scripted {
namespace {

using runtime::ReadGuard;

const std::string range = "SELECT cents FROM funds WHERE cents > $1";
const std::string claiming = locking + " SKIP LOCKED";
const std::string random_sum = "SELECT sum(cents), random() FROM funds WHERE account = $1";
const std::string update_all = "UPDATE funds SET cents = 6";
const std::string adjust = "UPDATE funds SET cents = cents + 1 WHERE account = $1";
const std::string remove_row = "DELETE FROM funds WHERE account = $1";
const std::string other_write = "INSERT INTO notes VALUES (1)";

/// A run is a list of statements and of these words:
///
///   change, touch   another transaction commits new versions of the rows, with or without other values
///   own             the step's writes change what its queries find
///   call, detached  the step calls inside or before its transaction
class GuardedSql : public ::testing::Test {
 protected:
  /// Returns what the database is asked for the last statement. SEND is that statement, and TRY the same under a
  /// savepoint. The instance knows nothing from earlier runs.
  std::string first(const Texts& run, const SqlStore::Script& script = {}) {
    known_ = std::make_unique<runtime::KnownQueries>();
    return later(run, script);
  }
  /// The next run of the same job.
  std::string again(const Texts& run, const SqlStore::Script& script = {}) {
    terms_.early = guard_->needed();
    auto trace = later(run, script);
    terms_.early.clear();
    return trace;
  }
  /// A run of another job in the same instance.
  std::string later(const Texts& run, const SqlStore::Script& script = {}) {
    store_.script = script;
    guard_ = std::make_unique<ReadGuard>(terms_, *known_, [this](auto settings, const auto&) {
      store_.note(settings.empty() ? "elsewhere" : "elsewhere-with-settings");
      return store_.script.committed;
    });
    guard_->begin(*transaction_);
    std::string trace;
    for (const auto& text : run) {
      act(text);
      trace = store_.take_trace();
    }
    guard_->note_decision();
    return trace;
  }
  void act(const std::string& text) {
    if (text == "change") return store_.change();
    if (text == "touch") return store_.touch();
    if (text == "own") return store_.script.rows.push_back({"6"});
    if (text == "call" || text == "detached") return guard_->note_call(text == "call");
    const auto sent = statement(text);
    const auto expected = sent.effects.shape.returns_rows ? store_.script.rows : Rows();
    const auto rows = guard_->run(*transaction_, sent, guard_->checks_before(sent), [&](bool recovers) {
      store_.note(recovers ? "TRY" : "SEND");
      return Rows(expected);
    });
    if (!rows) return store_.note("RERUN");
    EXPECT_EQ(rows, expected);
    guard_->note_control(control_of(text), text == "ROLLBACK TO everything");
  }
  ReadGuard::Statement statement(const std::string& text) { return {{text, {account_}}, store_.inspect(text, false)}; }

  /// While the write is sent, a rival does that. The store then asks for approval of the rows that it has locked.
  SqlStore::Script approving(const std::string& rival, const SqlRow& row = {"version"}, const char* table = "funds") {
    return {.after_write = [this, rival, row, table](const GuardedWrite& write) {
      if (!rival.empty()) act(rival);
      return write.approve(table, {{"SELECT DISTINCT v FROM xmin", {}}, {row}});
    }};
  }
  /// The same for a store that has not found the rows.
  SqlStore::Script confirming(const std::string& rival, bool has_searched = true) {
    return {.after_write = [this, rival, has_searched](const GuardedWrite& write) {
      if (!rival.empty()) act(rival);
      return write.confirm(has_searched);
    }};
  }

  memory::MemoryStore memory_{system_clock()};
  SqlStore store_{memory_};
  const std::unique_ptr<Transaction> transaction_ = store_.begin();
  std::string account_ = "ada";
  ReadGuard::Terms terms_;
  std::unique_ptr<runtime::KnownQueries> known_;
  std::unique_ptr<ReadGuard> guard_;
};

TEST_F(GuardedSql, RepeatsAQueryUnderItsRowLocksOrUnderATurn) {
  EXPECT_EQ(first({lookup, other_write}), "SEND");
  EXPECT_EQ(first({lookup, update}), "lock SEND");
  EXPECT_FALSE(guard_->has_wide_lock());
  EXPECT_EQ(first({lookup, update, update}), "SEND");
  EXPECT_EQ(first({lookup, "change", update}), "lock RERUN");
  EXPECT_EQ(first({lookup, insert}), "turn select SEND");
  EXPECT_TRUE(guard_->has_wide_lock());
  act("call");
  EXPECT_FALSE(guard_->has_wide_lock());
  EXPECT_EQ(first({lookup, "change", insert}), "turn select RERUN");
  EXPECT_EQ(first({sum, adjust}), "turn select SEND");
  EXPECT_EQ(first({lookup, update}, {.rejected = {"lock"}}), "lock RERUN");
  EXPECT_EQ(first({lookup, insert}, {.rejected = {"select"}}), "turn select RERUN");
}

TEST_F(GuardedSql, TakesATurnForAStatementThatReadsItsOwnTable) {
  EXPECT_EQ(first({"INSERT INTO funds SELECT $1, count(*) FROM funds"}), "turn SEND");
  EXPECT_EQ(first({"INSERT INTO funds SELECT * FROM funds FOR UPDATE"}), "turn SEND");
  EXPECT_EQ(first({"INSERT INTO funds SELECT * FROM notes"}), "SEND");
  EXPECT_EQ(first({update_all + " WHERE account IN (SELECT account FROM funds FOR UPDATE)"}), "SEND");
}

TEST_F(GuardedSql, LocksTheRowsOfTheWriteIfTheQueryHasNoneToLock) {
  const std::string checked = "turn snapshot targets select ";
  EXPECT_EQ(first({sum, update}), checked + "SEND");
  EXPECT_EQ(first({sum, "change", remove_row}), checked + "RERUN");
  EXPECT_EQ(first({lookup, update}, {.rows = {}}), checked + "SEND");
  EXPECT_EQ(first({sum, update, adjust}), checked + "SEND");
  EXPECT_EQ(first({put + " FROM funds", update}), "turn snapshot targets RERUN");
  EXPECT_EQ(first({lookup, update}, {.unsupported = {"lock"}}), "lock " + checked + "SEND");
  EXPECT_EQ(later({lookup, update}), checked + "SEND");

  EXPECT_EQ(first({sum, update}, {.rejected = {"targets"}}), "turn snapshot targets bare-targets select SEND");
  EXPECT_EQ(first({sum, update, update}, {.unsupported = {"targets"}}), "targets bare-targets doubt-funds TRY");
  EXPECT_EQ(first({sum, update}, {.unsupported = {"targets", "bare-targets"}}),
            "turn snapshot targets bare-targets select doubt-funds TRY");
}

TEST_F(GuardedSql, ALaterWriteGoesByTheVersionsOfItsRows) {
  EXPECT_EQ(first({sum, update, "own", update}), "targets newer@1 SEND");
  EXPECT_EQ(first({sum, update, update, update}), "targets SEND");
  const std::string doubted = "targets newer@1 newer@1 select ";
  EXPECT_EQ(first({sum, update, "touch", update}), doubted + "SEND");
  EXPECT_EQ(first({sum, update, "own", "touch", update}), doubted + "commits@1 elsewhere SEND");
  EXPECT_EQ(first({sum, update, "change", update}), doubted + "commits@1 elsewhere RERUN");
  EXPECT_EQ(first({random_sum, update, "own", "touch", update}), doubted + "commits@1 RERUN");
  EXPECT_EQ(first({sum, update, "touch", sum, update, update}), doubted + "newer@1 newer@2 SEND");
}

TEST_F(GuardedSql, LeavesAWriteWithHiddenRowsToTheStore) {
  for (const auto& write : {upsert, put, std::string("UPDATE entries SET cents = 6")})
    EXPECT_EQ(first({sum, write}), "turn snapshot select doubt-funds TRY") << write;
  for (const auto& nothing : {Rows{}, Rows{{"0"}}, Rows{{"f"}}, Rows{{std::nullopt}}})
    EXPECT_EQ(first({sum, upsert}, {.rows = nothing}), "turn snapshot select guard-funds TRY");

  const std::string sent = "turn snapshot select doubt-funds TRY ";
  const SqlRow no_version{std::nullopt};
  EXPECT_EQ(first({sum, upsert}, approving("")), sent + "newer@1 yes");
  EXPECT_EQ(first({sum, upsert}, approving("change")), sent + "newer@1 newer@1 select no RERUN");
  EXPECT_EQ(first({sum, upsert}, approving("change", {"version"}, "notes")), sent + "yes");
  EXPECT_EQ(first({sum, upsert}, approving("touch", no_version)), sent + "select yes");
  EXPECT_EQ(first({sum, upsert}, approving("change", no_version)), sent + "select no RERUN");
  EXPECT_EQ(first({random_sum, upsert}, approving("change", no_version)), sent + "select commits@1 no RERUN");
  EXPECT_EQ(again({random_sum, upsert}, approving("change", no_version)), "doubt-funds TRY select commits@1 yes");
  first({random_sum, upsert});
  EXPECT_EQ(again({random_sum, upsert}, approving("change", no_version)), "doubt-funds TRY select commits@1 no RERUN");
}

TEST_F(GuardedSql, AsksAnotherConnectionOnceASearchForTheRowsHasFailed) {
  const std::string sent = "turn snapshot select doubt-funds TRY ";
  EXPECT_EQ(first({sum, upsert}, confirming("", false)), sent + "no RERUN");
  EXPECT_EQ(first({sum, upsert}, confirming("")), sent + "commits@1 yes");
  EXPECT_EQ(later({sum, upsert}, confirming("touch", false)), sent + "commits@1 elsewhere yes");
  EXPECT_EQ(first({sum, upsert}, confirming("change")), sent + "commits@1 elsewhere no RERUN");

  EXPECT_EQ(first({insert, sum, upsert}, confirming("touch")), sent + "commits@1 no RERUN");
  EXPECT_EQ(later({insert, sum, upsert}, confirming("touch")),
            "turn snapshot elsewhere select doubt-funds TRY commits@1 elsewhere yes");
  EXPECT_EQ(later({insert, "own", sum, upsert}, confirming("touch")),
            "turn snapshot elsewhere select doubt-funds TRY commits@1 unknown");
  auto failing = confirming("touch");
  failing.committed.reset();
  EXPECT_EQ(first({insert, "call", sum, upsert}, failing),
            "narrow snapshot elsewhere select doubt-funds TRY commits@1 unknown");
  terms_.keeps_changing = true;
  EXPECT_EQ(first({insert, sum, upsert}, confirming("touch")),
            "turn snapshot select guard-funds TRY commits@1 unknown");
}

TEST_F(GuardedSql, AnotherConnectionRepeatsSettingsButNoOtherStateOfTheSession) {
  const std::string sent = "turn snapshot select doubt-funds TRY commits@1 ";
  const std::string setting = "SET LOCAL shop.account = 'ada'";
  for (const auto& before : {setting, std::string("SELECT set_config('shop.account', 'ada', true)")})
    EXPECT_EQ(first({before, sum, upsert}, confirming("touch")), sent + "elsewhere-with-settings yes") << before;
  for (const auto& run : {Texts{"CREATE TEMP TABLE picks ()", sum, upsert},
                          Texts{"SELECT set_config('shop.account', note, true) FROM notes", sum, upsert},
                          Texts{"SELECT set_config('shop.account', put($1), true)", sum, upsert},
                          Texts{setting, "ROLLBACK", sum, upsert}, Texts{random_sum, upsert}}) {
    EXPECT_EQ(first(run, confirming("touch")), sent + "unknown") << run.front();
    EXPECT_EQ(later(run, confirming("touch")), sent + "unknown") << run.front();
  }
}

TEST_F(GuardedSql, TrustsALockingClauseOnlyForTheRowsThatItHasLocked) {
  EXPECT_EQ(first({locking, update}), "SEND");
  EXPECT_EQ(first({locking, update_all}), "select SEND");
  EXPECT_EQ(first({locking, "change", upsert}), "select RERUN");
  EXPECT_EQ(first({locking, update, update_all}), "SEND");
  EXPECT_EQ(first({locking, "call", update_all}), "SEND");
  EXPECT_EQ(first({sum + " FOR UPDATE", update_all}), "SEND");
  EXPECT_EQ(first({claiming, insert}), "SEND");
  EXPECT_EQ(first({put + " FROM funds FOR UPDATE", insert}), "SEND");
  EXPECT_EQ(first({locking, insert}), "narrow select SEND");
  EXPECT_EQ(first({range + " FOR UPDATE", insert}), "turn select SEND");

  const SqlStore::Script missing{.rows = {}};
  EXPECT_EQ(first({locking, insert}, missing), "turn narrow select SEND");
  EXPECT_EQ(first({locking, insert, locking}, missing), "SEND narrow SEND");
  EXPECT_EQ(first({other_write, locking}), "SEND");
  for (const auto& query : {lookup, claiming, range + " FOR UPDATE"})
    EXPECT_EQ(first({other_write, query}, missing), "SEND") << query;
}

TEST_F(GuardedSql, NarrowTurnsMeetForTheSameQueryOrTheSameLockedCondition) {
  const auto turn_of = [this](const std::string& query, const char* account) {
    account_ = account;
    first({"call", query}, {.rows = {}});
    return store_.last_turn;
  };
  const std::string other_column = "SELECT 1 FROM funds WHERE account = $1";
  EXPECT_EQ(turn_of(lookup, "ada"), turn_of(lookup, "ada"));
  EXPECT_NE(turn_of(lookup, "ada"), turn_of(lookup, "bob"));
  EXPECT_NE(turn_of(lookup, "ada"), turn_of(other_column, "ada"));
  EXPECT_EQ(turn_of(locking, "ada"), turn_of(other_column + " FOR UPDATE", "ada"));
  EXPECT_NE(turn_of(locking, "ada"), turn_of(locking, "bob"));
}

TEST_F(GuardedSql, TheNextRunTakesTheLocksWithItsQuery) {
  const auto next = [this](const std::string& query, const std::string& write, const Texts& run,
                           const SqlStore::Script& script = {}) {
    EXPECT_TRUE(first({query, "change", write}, script).ends_with("RERUN")) << query;
    return again(run, script);
  };
  EXPECT_EQ(next(lookup, update, {lookup}), "lock SEND");
  EXPECT_EQ(again({lookup, update}), "SEND");
  EXPECT_EQ(next(lookup, insert, {lookup}), "turn SEND");
  EXPECT_EQ(next(locking, insert, {locking}), "select narrow SEND");
  EXPECT_EQ(next(lookup, update, {lookup}, {.rows = {}}), "lock turn targets snapshot SEND");
  EXPECT_EQ(next(sum, update, {sum, sum}), "turn snapshot SEND");
  EXPECT_EQ(next(sum, update, {sum, "touch", update}), "targets SEND");
  EXPECT_EQ(next(lookup, update, {lookup}, {.locked = Rows{{"7"}}}), "lock SEND turn snapshot SEND");

  EXPECT_EQ(next(sum, update, {sum, "detached", update}), "targets SEND");
  terms_.is_narrow = true;
  EXPECT_EQ(next(sum, update, {sum, "detached", update}), "narrow snapshot targets select SEND");
  EXPECT_EQ(next(sum, update, {"detached", sum, "detached", update}), "targets SEND");
}

TEST_F(GuardedSql, ANarrowRunHoldsNoTurnOfTheTableDuringItsFirstCall) {
  terms_.is_narrow = true;
  EXPECT_EQ(first({range, insert}), "narrow select SEND");
  EXPECT_EQ(first({"detached", lookup, insert}), "narrow select SEND");
  EXPECT_EQ(first({"detached", range, insert}), "turn select SEND");
  EXPECT_FALSE(guard_->has_wide_lock());
}

TEST_F(GuardedSql, AfterALockTimeoutItWaitsWithoutATurnAndAvoidsRowsOfOtherApplications) {
  first({sum, update});
  EXPECT_EQ(guard_->blocked(), (SqlCommand{update, {"ada"}}));
  terms_ = {.has_waited = true, .blocked = guard_->blocked()};
  EXPECT_EQ(first({lookup}), "await-update SEND");
  EXPECT_EQ(guard_->blocked(), std::nullopt);
  first({sum, update, "SAVEPOINT a"});
  EXPECT_EQ(guard_->blocked(), std::nullopt);
  EXPECT_EQ(first({lookup, update}), "outside lock SEND");
  EXPECT_EQ(first({lookup, update}, {.has_outside_writer = true}), "outside turn snapshot targets select SEND");
}

TEST_F(GuardedSql, ARunThatHasWaitedOnlyForItsFirstTurnLeavesNoStatementToWaitFor) {
  terms_ = {.has_waited = true, .first_turns = {"funds"}};
  first({});
  EXPECT_EQ(guard_->blocked(), std::nullopt);
}

TEST_F(GuardedSql, AfterACallItChecksOnlyWhatProvesALostUpdate) {
  EXPECT_EQ(first({lookup, "call", update}), "lock SEND");
  EXPECT_EQ(first({lookup, "call", adjust}), "SEND");
  EXPECT_EQ(first({lookup, "detached", insert}), "SEND");
  EXPECT_EQ(first({random_sum, "detached", update}), "SEND");
  EXPECT_EQ(first({sum, update, "detached", update}), "targets newer@1 SEND");
  EXPECT_EQ(first({sum, update, "call", update}), "SEND");
  EXPECT_EQ(first({sum, remove_row, "call", remove_row}), "SEND");
  EXPECT_EQ(first({sum, upsert, "call", random_sum, upsert}), "doubt-funds TRY");
  EXPECT_EQ(first({insert, sum, upsert, "call", upsert}), "doubt-funds TRY");
  EXPECT_EQ(first({insert, sum, upsert, "call", random_sum, upsert}), "SEND");
}

TEST_F(GuardedSql, AQueryAfterACallInTheTransactionLocksAtOnceUntilItIsKnownToPrecedeNoWrite) {
  EXPECT_EQ(first({"call", lookup}), "outside lock SEND");
  EXPECT_EQ(later({"call", lookup}), "SEND");
  later({"call", lookup, update});
  EXPECT_EQ(later({"call", lookup}, {.rows = {}}), "lock SEND");
  later({"call", lookup, insert});
  EXPECT_EQ(later({"call", lookup}), "lock narrow SEND");
  terms_.has_waited = true;
  EXPECT_EQ(later({"call", lookup}, {.has_outside_writer = true}), "outside narrow SEND");

  EXPECT_EQ(first({"call", lookup}, {.unsupported = {"lock"}}), "outside lock narrow SEND");
  EXPECT_EQ(first({"call", range}, {.rows = {}}), "outside lock turn SEND");
  EXPECT_EQ(first({"call", sum}), "narrow SEND");
  EXPECT_EQ(first({"call", locking}), "narrow SEND");
  EXPECT_EQ(first({insert, "call", sum}), "SEND");
  for (const auto& query : {claiming, put + " FROM funds", std::string("SELECT 1")})
    EXPECT_EQ(first({"call", query}), "SEND") << query;
}

TEST_F(GuardedSql, ARollbackEndsTheLocksThatFollowItsSavepoint) {
  EXPECT_EQ(first({lookup, "SAVEPOINT a", update, "ROLLBACK TO a", update}), "lock SEND");
  EXPECT_EQ(first({lookup, "SAVEPOINT a", update, "RELEASE a", update}), "SEND");
  EXPECT_EQ(first({locking, "SAVEPOINT a", "ROLLBACK TO a", update}), "SEND");
  EXPECT_EQ(first({"SAVEPOINT a", locking, "ROLLBACK TO a", update}), "lock SEND");
  EXPECT_EQ(again({"SAVEPOINT a", locking, "ROLLBACK TO a", update}), "lock SEND");
  EXPECT_EQ(first({"BEGIN", locking, "ROLLBACK", update}), "lock SEND");
  EXPECT_EQ(first({locking, update, "ROLLBACK TO everything", "detached", update}), "lock SEND");
  EXPECT_EQ(first({"BEGIN", random_sum + " FOR UPDATE", "ROLLBACK", update}), "SEND");
  EXPECT_EQ(first({"BEGIN", put + " FROM funds FOR UPDATE", "ROLLBACK", update}), "SEND");
}

TEST_F(GuardedSql, ABatchOnlyRepeatsQueriesUnderRowLocksOrTheTurnOfTheTable) {
  const auto deferred = [this](const Texts& run, const std::string& text) {
    first(run);
    const auto write = statement(text);
    Texts texts;
    for (const auto& one : guard_->deferred(guard_->checks_before(write), write)) {
      texts.push_back((one.takes_turn ? "turn: " : "") + one.text);
      EXPECT_EQ(one.repeats_query, one.text != text);
      EXPECT_EQ(one.rows, one.repeats_query ? Rows{{"5"}} : Rows());
      EXPECT_EQ(one.parameters, Texts{"ada"});
    }
    return texts;
  };
  EXPECT_EQ(deferred({lookup}, update), (Texts{lookup + " FOR NO KEY UPDATE", update}));
  EXPECT_FALSE(guard_->has_wide_lock());
  EXPECT_EQ(deferred({lookup, sum}, insert), (Texts{"turn: " + lookup, "turn: " + sum, insert}));
  EXPECT_TRUE(guard_->has_wide_lock());
  EXPECT_EQ(deferred({}, "INSERT INTO funds TABLE funds"), Texts{"turn: INSERT INTO funds TABLE funds"});
  EXPECT_EQ(deferred({sum}, update), Texts());
  EXPECT_EQ(deferred({lookup, "detached"}, update), Texts());
  terms_.is_narrow = true;
  EXPECT_EQ(deferred({lookup}, insert), Texts());
}

}  // namespace
}  // namespace quadrille::scripted
