#pragma once

#include "core/sql_shape.hpp"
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
inline const std::string update = "UPDATE funds SET cents = 6 WHERE account = $1";

/// Adds scripted SQL to another store, and notes a word for everything that it is asked. All queries have one result.
class SqlStore final : public Store {
 public:
  struct Script {
    Rows rows{{"5"}};
    std::set<std::string> rejected{};  ///< words that throw SqlError
    bool has_written_what_it_read = false;
    std::function<void(const std::string& word)> on{};
  };

  explicit SqlStore(Store& inner) : inner_(inner) {}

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

  Script script;

 private:
  struct Open final : Transaction, KeyLocks, StepSql {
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

    Rows sql(std::string_view statement, Values) override {
      const auto shape = shape_of(statement);
      has_written |= !shape.writes.empty();
      store.note(shape.verb);
      return shape.returns_rows ? store.script.rows : Rows();
    }
    StepSql& step_sql() override { return *this; }
    void begin(Isolation isolation, SerialLock lock) override {
      if (lock != SerialLock::none) store.note(lock == SerialLock::brief ? "lock" : "lock-for-calls");
      if (isolation == Isolation::serializable) store.note("serializable");
    }
    Rows query(std::string_view statement, Values, Commands earlier) override {
      execute(earlier);
      return sql(statement, {});
    }
    std::optional<Rows> try_query(std::string_view) override { return std::nullopt; }
    void execute(Commands commands) override try {
      for (const auto& command : commands) sql(command.text, {});
    } catch (const SqlError& rejection) {
      throw Error(rejection.disposition(), rejection.what(), rejection.reason_class());
    }
    void end() override { store.note("end"); }
    bool has_effects() override { return has_written; }
    bool has_written_what_it_read() override { return store.script.has_written_what_it_read; }

    bool has_written = false;
    SqlStore& store;
    std::unique_ptr<Transaction> inner;
  };

  Store& inner_;
  std::mutex mutex_;
  std::string trace_;
};

}  // namespace quadrille::scripted
