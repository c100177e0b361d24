#include "postgres/postgres_store.hpp"

#include "core/backoff.hpp"
#include "core/redact.hpp"
#include "core/sql_shape.hpp"
#include "core/time_text.hpp"
#include "ports/pipeline.hpp"
#include "postgres/applied_versions.hpp"
#include "postgres/batch_start.hpp"
#include "postgres/bell.hpp"
#include "postgres/calls.hpp"
#include "postgres/coordination.hpp"
#include "postgres/deployments.hpp"
#include "postgres/event_log.hpp"
#include "postgres/housekeeping.hpp"
#include "postgres/inbox.hpp"
#include "postgres/needed_migration.hpp"
#include "postgres/pending_messages.hpp"
#include "postgres/pool.hpp"
#include "postgres/postgres_history.hpp"
#include "postgres/session.hpp"
#include "postgres/step_sql.hpp"
#include "postgres/survey.hpp"
#include "postgres/translate.hpp"

#include <cstdint>
#include <thread>
#include <utility>

namespace quadrille::postgres {
namespace {

constexpr Statement find_migration{"check the schema", "SELECT count(*) FROM quadrille.migrations WHERE name = $1"};
constexpr Statement tell_time{"read the database time",
                              "SELECT (extract(epoch FROM clock_timestamp()) * 1000000)::bigint",
                              Statement::Effect::reads};

class PostgresTransaction final : public Transaction, public Pipeline {
 public:
  PostgresTransaction(Pool& pool, Survey& survey, bool records_steps)
      : survey_(&survey), outlook_(survey.outlook()), session_(pool), history_(session_, records_steps) {}
  PostgresTransaction(Executor execute, bool records_steps)
      : session_(std::move(execute)), history_(session_, records_steps) {}
  Pipeline* pipeline() override { return this; }
  EventLog& events() override { return events_; }
  Outbox& outbox() override { return outbox_; }
  Inbox& inbox() override { return inbox_; }
  AppliedVersions& versions() override { return versions_; }
  Deployments& deployments() override { return deployments_; }
  PendingMessages& pending() override {
    writes_.has_pending = true;
    return pending_;
  }
  Deadlines& deadlines() override { return deadlines_; }
  Quantities& quantities() override { return quantities_; }
  Leases& leases() override { return leases_; }
  IdempotencyKeys& idempotency() override { return idempotency_; }
  KeyLocks& key_locks() override { return key_locks_; }
  SagaRecords& sagas() override { return sagas_; }
  AuditTrail& audit() override { return audit_; }
  Calls& calls() override { return calls_; }
  StepSql& step_sql() override { return step_sql_; }
  HistoryStore* history() override { return &history_; }
  std::vector<SqlRow> sql(std::string_view statement, std::span<const std::string> parameters) override try {
    if (control_of(statement) == SqlControl::rollback_to) step_sql_.forget();
    return session_.run_once(statement, parameters).to_sql_rows();
  } catch (const Error& error) {
    std::rethrow_exception(as_fault_of_step(error, statement));
  }
  void assume_locked(std::span<const std::string> keys,
                     const std::map<std::string, KeyLocks::Attempt>& attempts) override {
    key_locks_.assume_locked(keys, attempts);
  }
  void limit_lock_waits(std::chrono::milliseconds longest) override { session_.limit_lock_waits(longest); }
  void check() override try {
    session_.run_all({{.text = "SET CONSTRAINTS ALL IMMEDIATE"}, {.text = "SET CONSTRAINTS ALL DEFERRED"}});
  } catch (const Error& error) {
    std::rethrow_exception(as_fault_of_step(error, {}));
  }
  [[nodiscard]] BatchStart start_batch(const BatchStart::Question& question) override {
    writes_.has_steps = true;
    return postgres::start_batch(session_, question);
  }
  std::vector<Outbox::Entry> commit() override {
    session_.commit();
    writes_.next_timer = deadlines_.earliest_written();
    if (survey_ != nullptr) survey_->note(writes_);
    return events_.take_recorded();
  }

 private:
  Survey* survey_ = nullptr;
  const Outlook outlook_{};
  Survey::Writes writes_;
  Session session_;
  PostgresEventLog events_{session_};
  PostgresOutbox outbox_{session_, outlook_.first_in_outbox};
  PostgresInbox inbox_{session_};
  PostgresAppliedVersions versions_{session_};
  PostgresDeployments deployments_{session_};
  PostgresPendingMessages pending_{session_};
  PostgresDeadlines deadlines_{session_, outlook_.timers_from()};
  PostgresQuantities quantities_{session_};
  PostgresStepSql step_sql_{session_, quantities_};
  PostgresLeases leases_{session_};
  PostgresIdempotencyKeys idempotency_{session_};
  PostgresKeyLocks key_locks_{session_};
  PostgresSagaRecords sagas_{session_};
  PostgresAuditTrail audit_{session_};
  PostgresCalls calls_{session_};
  PostgresHistory history_;
};

class PostgresStore final : public Store {
 public:
  explicit PostgresStore(const PostgresSettings& settings)
      : inbox_days_(settings.inbox_days),
        record_retention_(settings.step_record_retention),
        pool_(settings),
        bell_(settings) {}

  [[nodiscard]] std::unique_ptr<Transaction> begin() override {
    return std::make_unique<PostgresTransaction>(pool_, survey_, record_retention_.count() > 0);
  }
  [[nodiscard]] TimePoint now() override { return Session(pool_).read_alone(tell_time).time(0, 0); }
  TimePoint survey() override {
    const auto time = survey_.run(pool_);
    return time ? *time : now();
  }
  [[nodiscard]] Outlook outlook() const override { return survey_.outlook(); }
  [[nodiscard]] std::optional<std::vector<std::uint64_t>> remove_published(std::span<const std::uint64_t> positions,
                                                                           const Lease& lease,
                                                                           std::string_view owner) override {
    return postgres::remove_published(pool_, positions, lease, owner);
  }
  [[nodiscard]] CallRecord start_call(const CallStart& start) override { return starter_.start(start); }
  [[nodiscard]] std::shared_ptr<void> prepare_for_calls() override {
    return is_behind_pooler_ ? starter_.keep_connection() : nullptr;
  }
  void ring() override { bell_.ring(); }
  bool await_ring(std::chrono::milliseconds longest) override {
    const bool has_rung = bell_.await(longest);
    if (has_rung) survey_.note({.is_elsewhere = true});
    return has_rung;
  }
  void maintain() override { prune(pool_, inbox_days_, record_retention_); }
  void rest_what_is_behind() override { defer_blocked_messages(pool_); }
  void check_schema() {
    Session session(pool_);
    is_behind_pooler_ = session.setup().shared;
    try {
      if (session.run(find_migration, {std::string(needed_migration)}).count(0, 0) == 0)
        throw Error(Disposition::stop, std::string("the database lacks migration ") + needed_migration +
                                           ", which this program needs: run `quadrille migrate` on it first");
    } catch (const Error& error) {
      throw Error(error.disposition(), error.what(), ReasonClass::technical);  // that command may be running
    }
  }

 private:
  const int inbox_days_;
  const std::chrono::milliseconds record_retention_;
  Pool pool_;
  CallStarter starter_{pool_};
  bool is_behind_pooler_ = false;
  Survey survey_;
  Bell bell_;
};

}  // namespace

std::unique_ptr<Transaction> nested_in(Executor execute, bool records_steps) {
  return std::make_unique<PostgresTransaction>(std::move(execute), records_steps);
}

std::unique_ptr<Store> connect(const PostgresSettings& given) {
  auto settings = given;
  settings.looks_up = true;
  const auto end = std::chrono::steady_clock::now() + settings.connect_timeout;
  const Backoff backoff{std::chrono::milliseconds(100), std::chrono::seconds(2)};
  auto store = std::make_unique<PostgresStore>(settings);
  for (std::uint32_t attempt = 1;; ++attempt) {
    try {
      store->check_schema();
      return store;
    } catch (const Error& error) {
      if (error.disposition() == Disposition::stop) throw;
      if (std::chrono::steady_clock::now() >= end)
        throw Error(Disposition::stop,
                    "cannot reach PostgreSQL at " + without_password(settings.url) + " (setting database-url) within " +
                        duration_text(settings.connect_timeout) + ": start it or correct the setting; " + error.what(),
                    ReasonClass::technical);
    }
    std::this_thread::sleep_for(backoff.delay(attempt));
  }
}

}  // namespace quadrille::postgres
