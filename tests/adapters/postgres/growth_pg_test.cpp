// A statement is planned once a connection, perhaps when its tables were nearly empty. What it looks up costs the same
// when they have grown.
#include "core/uuid.hpp"
#include "local_servers/embedded/probe.hpp"
#include "postgres/postgres_store.hpp"
#include "support/happened.hpp"
#include "support/temporary_database.hpp"

#include <gtest/gtest.h>
#include <pqxx/pqxx>

#include <ostream>
#include <string>
#include <vector>

namespace quadrille {
namespace {

constexpr int many = 3'000;

/// How the tables were last vacuumed. Each way leaves other statistics, and so other plans.
struct Vacuumed {
  const char* name;
  int drained;  ///< Rows that the queues have had before.
  const char* statement;
};

std::ostream& operator<<(std::ostream& out, const Vacuumed& vacuumed) { return out << vacuumed.name; }

class Growth : public ::testing::TestWithParam<Vacuumed> {
 protected:
  static WaitingMessage notice(const std::string& payment, std::uint64_t version) {
    const auto arrival = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now()) - std::chrono::seconds(1);
    return {.message_id = payment + "-" + std::to_string(version),
            .stream = {"Confirm", payment},
            .version = version,
            .due_at = arrival,
            .step = "Confirm",
            .first_failed_at = arrival,
            .kind = PendingKind::notice,
            .aggregate = "account"};
  }
  void store_notices_of_one_payment() {
    std::vector<WaitingMessage> notices;
    for (int version = 1; version <= many; ++version) notices.push_back(notice("busy", version));
    const auto other = postgres::connect({.url = database_.service_url(), .application_name = "grown", .connections = 1});
    {
      const auto transaction = other->begin();
      transaction->pending().put_waiting("notices", notices);
      transaction->commit();
    }
    // The first reads pass the index entries of the rows as they were inserted, and mark them as dead.
    EXPECT_EQ(other->begin()->pending().take_due("notices", notices.back().due_at, 10).size(), 1U);
    EXPECT_EQ(other->begin()->pending().notices_in_line("notices", std::vector<std::string>{"account"}, 50).size(), 1U);
    has_backlog_ = true;
  }

  /// What participants and relays do all day, for one key.
  void round(const std::string& key) {
    const auto now =
        TimePoint(std::chrono::duration_cast<TimePoint::duration>(std::chrono::system_clock::now().time_since_epoch()));
    const std::vector<StreamName> streams{{"thing", key}};
    const std::vector<StreamRest> rests{{streams.front(), 0}};
    const std::vector<Inbox::Key> keys{{new_uuid(), now}};
    const std::vector<Lease> leases{lease_};
    std::vector<std::uint64_t> positions;
    {
      const auto step = store_->begin();
      const auto start = step->start_batch({leases, "me", "tester", keys, streams, rests, "shape"});
      ASSERT_TRUE(start.leases_held);
      step->events().append({support::happened(key, 1), support::happened(key, 2)});
      step->events().keep(streams.front(), {1, "state"}, "shape");
      step->versions().set_applied("tester", {{streams.front(), 1}});
      EXPECT_TRUE(step->quantities().add("item/" + key, 10));
      EXPECT_TRUE(step->quantities().hold("item/" + key, key, 3, now + std::chrono::hours(1)));
      const std::vector<Deadline> deadlines{
          {.id = new_uuid(), .step = "Late", .key = key, .saga_id = key, .due_at = now}};
      step->deadlines().arm(deadlines);
      EXPECT_TRUE(step->key_locks().lock(std::vector{key}).busy.empty());
      EXPECT_TRUE(step->idempotency().find(std::vector<IdempotencyKeys::Name>{{"scope", key}}).empty());
      step->idempotency().put({{{"scope", key}, {"hash", 200, "{}"}}}, std::chrono::hours(1));
      for (const auto& entry : step->commit()) positions.push_back(entry.position);
    }
    {
      const auto later = store_->begin();
      const std::vector<std::string> steps{"Late", "Never"};
      EXPECT_EQ(later->events().load_rest(rests, "shape").size(), 1U);
      EXPECT_EQ(later->deadlines().armed(key, 10).size(), 1U);
      EXPECT_EQ(later->deadlines().hurry(key, "Late", now).size(), 1U);
      EXPECT_TRUE(later->pending().timers_of({{key, key}}).empty());
      later->deadlines().change(std::vector{TimerChange{"Late", key, key, "", now}});
      EXPECT_TRUE(later->events().find(std::vector{new_uuid()}).empty());
      EXPECT_TRUE(later->calls().of_jobs(std::vector{key}, std::vector{key}).empty());
      later->calls().shorten(std::vector{key}, now);
      for (const auto& due : later->deadlines().take_due(now, 10, steps)) later->deadlines().remove(due.id);
      EXPECT_EQ(later->quantities().release("item/" + key, key), 3);
      EXPECT_TRUE(later->quantities().expired(now, 10).empty());
      EXPECT_EQ(later->inbox().claimed("tester", std::vector{keys.front().message_id}).size(), 1U);
      const WaitingMessage waits{.message_id = key,
                                 .stream = streams.front(),
                                 .version = 3,
                                 .state = Waiting::gap,
                                 .due_at = now + std::chrono::minutes(1)};
      later->pending().put_waiting("tester", std::vector{waits});
      EXPECT_EQ(later->pending().waiting_streams("tester", streams).size(), 1U);
      EXPECT_EQ(later->pending().oldest_waiting("tester", streams.front()), 3U);
      EXPECT_TRUE(later->pending().following("tester", {{streams.front(), 3}}, 10).empty());
      EXPECT_TRUE(later->pending().find_waiting("tester", key).has_value());
      EXPECT_TRUE(later->pending().take_due("tester", now, 10, std::vector<std::string>{"known"}).empty());
      later->pending().remove_waiting("tester", std::vector{key});
      later->commit();
    }
    {
      // The first notices of a stream and of an aggregate are found without reading those behind them.
      const auto poll = store_->begin();
      const auto first = notice(key, 1);
      poll->pending().put_waiting("notices", std::vector{first});
      const auto heads = has_backlog_ ? 2U : 1U;
      EXPECT_EQ(poll->pending().take_due("notices", now, 10).size(), heads);
      EXPECT_EQ(poll->pending().notices_in_line("notices", std::vector<std::string>{"account"}, 50).size(), heads);
      poll->pending().wake_untried("notices", std::vector{first.message_id});
      poll->pending().remove_waiting("notices", std::vector{first.message_id});
      poll->commit();
    }
    {
      const auto relay = store_->begin();
      EXPECT_GE(relay->outbox().oldest(10).size(), 2U);
      EXPECT_TRUE(relay->outbox().gone(positions).empty());
    }
    EXPECT_EQ(store_->remove_published(positions, lease_, "me"), positions);
    EXPECT_EQ(store_->begin()->outbox().gone(positions), positions);
  }

  void as_owner(const std::string& statement) {
    pqxx::connection connection(database_.owner_url());
    pqxx::nontransaction(connection).exec(statement);
  }

  /// Adds work of every kind that is not due.
  void fill_queues(int rows) {
    const auto series = " FROM generate_series(1, " + std::to_string(rows) + ") g";
    for (const std::string kind : {"1, ''", "3, ''", "4, ''", "1, 'unknown'"})
      as_owner(
          "INSERT INTO quadrille.waiting (consumer, message_id, category, key, version, reason, attempts, due_at, "
          "subject, headers, payload, left_key, state, left_type, kind) SELECT 'tester', gen_random_uuid(), 'thing', "
          "'g' || "
          "g, 1, '', 1, now() + interval '1 day', '', '', '', 'g' || g, " +
          kind + ", 'event'" + series);
    as_owner(
        "INSERT INTO quadrille.waiting (consumer, message_id, category, key, version, state, reason, attempts, due_at, "
        "subject, headers, payload, kind, step, aggregate) SELECT '/timers', gen_random_uuid(), '', '', 0, 1, '', 1, "
        "now() + interval '1 day', '', '', '', 'timer', 'Late', 'g' || g" +
        series);
    as_owner(
        "INSERT INTO quadrille.deadlines (id, step, key, saga_id, causation_id, hops, traceparent, due_at) SELECT "
        "gen_random_uuid(), 'Late', 'g' || g, 'g' || g, '', 0, '', now() + interval '1 day'" +
        series);
    as_owner(
        "INSERT INTO quadrille.calls (saga_id, name, identity, step, aggregate, job, cause_id, item, position, "
        "shared, request, status, stage, handed_over, command_hash, command, started_at, expires_at) SELECT "
        "'g' || g, '', '', '', 'g' || g, 'g' || g, '', '', 0, 0, '', 2, 3, false, '', '', now(), now() + "
        "interval '1 day'" +
        series);
  }

  void drain_queues(int rows) {
    fill_queues(rows);
    as_owner("DELETE FROM quadrille.waiting; DELETE FROM quadrille.deadlines; DELETE FROM quadrille.calls");
  }

  /// Rows and entries of indexes that were read in tables of ours, by connections that are idle or have ended.
  std::map<std::string, std::int64_t> read_by_others() {
    pqxx::connection connection(database_.owner_url());
    pqxx::nontransaction work(connection);
    std::map<std::string, std::int64_t> read;
    for (const auto& row :
         work.exec("SELECT t.relname, t.seq_tup_read + coalesce((SELECT sum(i.idx_tup_read) FROM pg_stat_user_indexes "
                   "i WHERE "
                   "i.relid = t.relid), 0) FROM pg_stat_user_tables t WHERE t.schemaname = 'quadrille'"))
      read[row[0].as<std::string>()] = row[1].as<std::int64_t>();
    return read;
  }

  int connections() {
    pqxx::connection connection(database_.owner_url());
    return pqxx::nontransaction(connection)
        .exec("SELECT count(*) FROM pg_stat_activity WHERE application_name = 'grown'")[0][0]
        .as<int>();
  }

  void connect() {
    store_ = postgres::connect({.url = database_.service_url(), .application_name = "grown", .connections = 1});
  }

  support::TemporaryDatabase database_;
  std::unique_ptr<Store> store_;
  Lease lease_;
  bool has_backlog_ = false;
};

TEST_P(Growth, NoLookUpPlannedBesideFewRowsReadsAllOfThemLater) {
  as_owner(
      "DO $$ DECLARE t regclass; BEGIN FOR t IN SELECT oid FROM pg_class WHERE relkind = 'r' AND relnamespace = "
      "'quadrille'::regnamespace LOOP EXECUTE format('ALTER TABLE %s SET (autovacuum_enabled = off)', t); END LOOP; "
      "END $$");
  connect();
  const std::vector<std::string> names{"relay"};
  lease_ = store_->begin()->leases().acquire(names, "me", std::chrono::hours(1)).front();
  {
    const auto transaction = store_->begin();
    lease_ = transaction->leases().acquire(names, "me", std::chrono::hours(1)).front();
    transaction->events().append({support::happened("waits in the outbox", 1), support::happened("and this", 1)});
    transaction->commit();
  }
  for (int i = 0; i < 30; ++i) round("before" + std::to_string(i));
  drain_queues(GetParam().drained);
  as_owner(GetParam().statement);  // a few rows are known of each now: PostgreSQL would rather read them all
  connect();
  for (int i = 0; i < 10; ++i) round("planned" + std::to_string(i));

  const auto n = std::to_string(many);
  as_owner(
      "INSERT INTO quadrille.events (id, type, source, subject, category, key, version, saga_id, causation_id, hops, "
      "contract, traceparent, payload) SELECT gen_random_uuid(), 't', 's', 's', 'thing', 'g' || g, 1, '', '', 0, '', "
      "'', '' FROM generate_series(1, " +
      n + ") g");
  as_owner("INSERT INTO quadrille.outbox SELECT position FROM quadrille.events WHERE key LIKE 'g%'");
  as_owner("INSERT INTO quadrille.snapshots SELECT 'thing', 'g' || g, 1, 'shape', '' FROM generate_series(1, " + n +
           ") g");
  as_owner("INSERT INTO quadrille.applied SELECT 'tester', 'thing', 'g' || g, 1 FROM generate_series(1, " + n + ") g");
  as_owner("INSERT INTO quadrille.inbox SELECT 'tester', 'g' || g, current_date FROM generate_series(1, " + n + ") g");
  fill_queues(many);
  as_owner("INSERT INTO quadrille.quantities SELECT 'g' || g, 10, 1 FROM generate_series(1, " + n + ") g");
  as_owner(
      "INSERT INTO quadrille.holds SELECT 'g' || g, 'g' || g, 1, now() + interval '1 day' FROM generate_series(1, " +
      n + ") g");
  as_owner(
      "INSERT INTO quadrille.idempotency_keys SELECT 'scope', 'g' || g, '', 200, '', now() + interval '1 day' FROM "
      "generate_series(1, " +
      n + ") g");

  store_notices_of_one_payment();
  ASSERT_TRUE(embedded::await([&] { return connections() == 1; }, std::chrono::seconds(60)));

  const auto before = read_by_others();
  for (int i = 0; i < 10; ++i) round("grown" + std::to_string(i));
  store_.reset();
  ASSERT_TRUE(embedded::await([&] { return connections() == 0; }, std::chrono::seconds(60))) << "all is counted then";
  for (const auto& [table, rows] : read_by_others())
    EXPECT_LT(rows - before.at(table), many) << "of quadrille." << table;
}

INSTANTIATE_TEST_SUITE_P(AfterVacuum, Growth,
                         ::testing::Values(Vacuumed{"Truncated", 1, "VACUUM ANALYZE"},
                                           Vacuumed{"OneEmptyPage", 1, "VACUUM (ANALYZE, TRUNCATE off)"},
                                           Vacuumed{"LargeEmptyIndexes", 1'000, "VACUUM ANALYZE"}),
                         [](const auto& run) { return run.param.name; });

}  // namespace
}  // namespace quadrille
