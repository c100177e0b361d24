#pragma once

#include "ports/row_locks.hpp"
#include "ports/step_sql.hpp"
#include "ports/store.hpp"
#include "quadrille/sql.hpp"

#include <algorithm>
#include <functional>
#include <mutex>
#include <utility>

namespace quadrille::scripted {

using Rows = std::vector<SqlRow>;
using Texts = std::vector<std::string>;

inline const std::string lookup = "SELECT cents FROM funds WHERE account = $1";
inline const std::string locking = lookup + " FOR UPDATE";
inline const std::string sum = "SELECT sum(cents) FROM funds WHERE account = $1";
inline const std::string update = "UPDATE funds SET cents = 6 WHERE account = $1";
inline const std::string insert = "INSERT INTO funds VALUES ($1, 6)";
inline const std::string upsert = insert + " ON CONFLICT (account) DO UPDATE SET cents = 6";
inline const std::string put = "SELECT put($1)";

/// Adds scripted SQL to another store, and notes a word for everything that it is asked. All queries have one result.
/// The function `put` and a trigger on `entries` write `funds`, and writes of `logs` have just been slow.
class SqlStore final : public Store, public RowLocks {
 public:
  struct Script {
    Rows rows{{"5"}};
    std::optional<Rows> committed = Rows{{"5"}};  ///< what another connection sees, unless it fails
    std::optional<Rows> locked{};                 ///< if a locking clause changes the result
    Rows confirmed{{"1"}};                        ///< by RETURNING 1
    std::set<std::string> unsupported{};          ///< words for which the server has no result
    std::set<std::string> rejected{};             ///< words that throw SqlError
    bool has_outside_writer = false;
    DeferredFaults faults{};  ///< of the next batch
    std::function<void(const std::string& word)> on{};
    std::function<std::optional<bool>(const GuardedWrite&)> after_write{};
    int snapshots = 0;
    int outdated_snapshots = 0;
  };

  explicit SqlStore(Store& inner) : inner_(inner) {}

  /// Another transaction commits a new version of the rows.
  void touch() { script.outdated_snapshots = script.snapshots; }
  void change() {
    touch();
    script.committed = script.rows = {{"9"}};
  }
  void note(const std::string& word) {
    {
      const std::scoped_lock lock(mutex_);
      trace_ += (trace_.empty() ? "" : " ") + word;
    }
    if (script.on) script.on(word);
    if (script.rejected.contains(word)) throw SqlError(Error(Disposition::park, "rejected"), "23505", "");
  }
  std::string take_trace() {
    const std::scoped_lock lock(mutex_);
    return std::exchange(trace_, {});
  }

  std::unique_ptr<Transaction> begin() override { return std::make_unique<Open>(*this, inner_.begin()); }
  TimePoint now() override { return inner_.now(); }
  CallRecord start_call(const CallStart& start) override { return inner_.start_call(start); }
  void ring() override {}
  void maintain() override {}
  bool await_ring(std::chrono::milliseconds longest) override { return inner_.await_ring(longest); }
  SqlEffects inspect(std::string_view statement, bool /*may_connect*/) override {
    SqlEffects effects{.shape = shape_of(statement), .may_see_resources = false};
    auto& shape = effects.shape;
    shape.may_change_session |= shape.functions.contains("set_config");
    for (const auto& source : shape.sources) {
      effects.reads.insert(source.table);
      if (!source.is_locked) effects.unlocked.insert(source.table);
    }
    effects.writes.insert(shape.writes.begin(), shape.writes.end());
    const bool hides_write = shape.functions.contains("put") || shape.names.contains("entries");
    if (hides_write) effects.writes.insert({"funds", SqlWrite::Kind::upserts, "funds"});
    effects.is_suspended = shape.names.contains("logs");
    effects.is_plain =
        (shape.kind != SqlShape::Kind::other || shape.only_confirms) && !hides_write && !effects.is_suspended;
    effects.is_contained = !shape.may_change_session;
    effects.varies = shape.varies;
    effects.is_lockable = shape.is_simple && !shape.functions.contains("sum");
    return effects;
  }

  void take_turn(const std::string& name) override {
    last_turn = name;
    note(name == "funds" ? "turn" : "narrow");
  }
  std::string snapshot() override {
    note("snapshot");
    return std::to_string(++script.snapshots);
  }
  bool is_any_newer(std::span<const std::string> versions, const std::string& snapshot) override {
    if (versions.empty()) return false;
    note("newer@" + snapshot);
    return std::stoi(snapshot) <= script.outdated_snapshots;
  }
  bool has_commits_since(const std::string& snapshot) override {
    note("commits@" + snapshot);
    return std::stoi(snapshot) <= script.outdated_snapshots;
  }
  bool has_outside_writer(const std::string& /*table*/) override {
    note("outside");
    return script.has_outside_writer;
  }
  void await_locks(const SqlCommand& statement) override { note("await-" + word_of(statement.text)); }
  bool write_locked_rows(const GuardedWrite& write) override {
    for (const auto& table : write.tables) note((write.doubts_inserts ? "doubt-" : "guard-") + table);
    write.send();
    if (!script.after_write) return true;
    const auto answer = script.after_write(write);
    note(!answer ? "unknown" : *answer ? "yes" : "no");
    return answer.value_or(true);
  }

  Script script;
  std::string last_turn;

 private:
  /// `lock` is a query with the guard's locking clause, and `targets` locks the rows of a write.
  static std::string word_of(std::string_view statement) {
    if (statement.starts_with("SELECT DISTINCT v"))
      return statement.find("xmin") == std::string::npos ? "bare-targets" : "targets";
    return statement.ends_with("FOR NO KEY UPDATE") ? "lock" : shape_of(statement).verb;
  }
  Rows send(std::string_view statement, const std::string& suffix = "") {
    const auto word = word_of(statement);
    note(word + suffix);
    if (word == "targets") return {{"version"}};
    if (word == "bare-targets") return {{std::nullopt}};
    if (word == "lock") return script.locked.value_or(script.rows);
    const auto shape = shape_of(statement);
    if (shape.only_confirms) return script.confirmed;
    return shape.returns_rows ? script.rows : Rows();
  }

  struct Open final : Transaction, KeyLocks {
    using Values = std::span<const std::string>;
    Open(SqlStore& its_store, std::unique_ptr<Transaction> its_inner) : store(its_store), inner(std::move(its_inner)) {}

    EventLog& events() override { return inner->events(); }
    Outbox& outbox() override { return inner->outbox(); }
    Inbox& inbox() override { return inner->inbox(); }
    AppliedVersions& versions() override { return inner->versions(); }
    PendingMessages& pending() override { return inner->pending(); }
    Deployments& deployments() override { return inner->deployments(); }
    Deadlines& deadlines() override { return inner->deadlines(); }
    Quantities& quantities() override { return inner->quantities(); }
    Leases& leases() override { return inner->leases(); }
    IdempotencyKeys& idempotency() override { return inner->idempotency(); }
    SagaRecords& sagas() override { return inner->sagas(); }
    AuditTrail& audit() override { return inner->audit(); }
    Calls& calls() override { return inner->calls(); }
    std::vector<Outbox::Entry> commit() override { return inner->commit(); }

    KeyLocks& key_locks() override { return *this; }
    State lock(Values keys) override { return inner->key_locks().lock(keys); }
    void begin(std::span<const Attempt> attempts) override { inner->key_locks().begin(attempts); }
    void end(std::span<const Attempt> attempts) override { inner->key_locks().end(attempts); }
    void blame(const std::string& owner, const std::string& job) override { store.note("blame:" + owner + ":" + job); }
    void share_blame(const std::string& owner) override { store.note("share:" + owner); }

    RowLocks& row_locks() override { return store; }
    Rows sql(std::string_view statement, Values) override { return store.send(statement); }
    Rows step_sql_without_savepoint(std::string_view statement, Values) override { return store.send(statement, "!"); }
    void end_step_sql() override { store.note("end"); }
    std::optional<Rows> try_step_sql(std::string_view statement, Values) override {
      auto rows = store.send(statement);
      return store.script.unsupported.contains(word_of(statement)) ? std::nullopt : std::optional(std::move(rows));
    }
    std::optional<Rows> query_alone(std::string_view, Values) override {
      store.note("alone");
      return store.script.unsupported.contains("alone") ? std::nullopt : store.script.committed;
    }
    DeferredFaults send_deferred(std::span<const DeferredStatement* const> statements) override {
      store.note("batch:" + std::to_string(statements.size()));
      return std::exchange(store.script.faults, {});
    }

    SqlStore& store;
    std::unique_ptr<Transaction> inner;
  };

  Store& inner_;
  std::mutex mutex_;
  std::string trace_;
};

}  // namespace quadrille::scripted
