#include "core/uuid.hpp"
#include "local_servers/embedded/probe.hpp"
#include "postgres/postgres_store.hpp"
#include "quadrille/error.hpp"
#include "support/temporary_database.hpp"

#include <gtest/gtest.h>
#include <pqxx/pqxx>

#include <cstdint>
#include <future>
#include <set>
#include <thread>

namespace quadrille {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

std::string stop_text(const postgres::PostgresSettings& settings) {
  try {
    static_cast<void>(postgres::connect(settings));
  } catch (const Error& error) {
    EXPECT_EQ(error.disposition(), Disposition::stop);
    return error.what();
  }
  return "connected";
}

TEST(Postgres, SaysWhereItCouldNotConnectAndKeepsThePasswordToItself) {
  const auto port = std::to_string(embedded::free_port());
  const auto text = stop_text({.url = "postgresql://shop:s3cret@127.0.0.1:" + port + "/db",
                               .application_name = "test",
                               .connect_timeout = milliseconds(300)});
  EXPECT_NE(
      text.find("cannot reach PostgreSQL at postgresql://shop:***@127.0.0.1:" + port + "/db (setting database-url)"),
      std::string::npos)
      << text;
  EXPECT_EQ(text.find("s3cret"), std::string::npos);
}

TEST(Postgres, SaysAtOnceThatUserOrDatabaseIsWrong) {
  const auto& server = support::postgres();
  const auto refusal_of = [](const std::string& url) {
    return stop_text({.url = url, .application_name = "test", .connect_timeout = seconds(30) * embedded::slowness});
  };
  const auto before = std::chrono::steady_clock::now();
  const auto wrong_password = refusal_of(server.conninfo("postgres", "postgres", "wr0ng"));
  EXPECT_NE(wrong_password.find("authentication failed"), std::string::npos) << wrong_password;
  EXPECT_EQ(wrong_password.find("wr0ng"), std::string::npos);
  const auto no_database = refusal_of(server.conninfo("nowhere"));
  EXPECT_NE(no_database.find("does not exist"), std::string::npos) << no_database;
  EXPECT_LT(std::chrono::steady_clock::now() - before, seconds(10) * embedded::slowness);
}

TEST(Postgres, SaysThatTheSchemaIsMissing) {
  const auto text = stop_text({.url = support::postgres().conninfo("postgres"), .application_name = "test"});
  EXPECT_NE(text.find("quadrille migrate"), std::string::npos) << text;
}

TEST(Postgres, RefusesAUrlItCannotReadWithoutRepeatingIt) {
  const auto text = stop_text({.url = "nonsense s3cret", .application_name = "test"});
  EXPECT_NE(text.find("setting database-url"), std::string::npos) << text;
  EXPECT_EQ(text.find("s3cret"), std::string::npos);
}

TEST(Postgres, AddsTheUrlsOptionsToItsOwn) {
  const support::TemporaryDatabase database;
  const auto store =
      postgres::connect({.url = database.service_url() + " options='-c search_path=app'", .application_name = "test"});
  const auto shown = [&](const std::string& setting) { return store->begin()->sql("SHOW " + setting, {}).at(0).at(0); };
  EXPECT_EQ(shown("search_path"), "app");
  EXPECT_EQ(shown("idle_in_transaction_session_timeout"), "1min");
}

TEST(Postgres, WaitsForAConnectionWhenAllAreInUse) {
  const support::TemporaryDatabase database;
  const auto store = postgres::connect({.url = database.service_url(), .application_name = "test", .connections = 1});
  auto first = store->begin();
  std::atomic<bool> got_it{false};
  std::jthread second([&] {
    const auto transaction = store->begin();
    got_it = true;
  });
  std::this_thread::sleep_for(milliseconds(50));
  EXPECT_FALSE(got_it);
  first.reset();
  second.join();
  EXPECT_TRUE(got_it);
}

TEST(Postgres, ForgetsAConnectionThatBroke) {
  const support::TemporaryDatabase database;
  const auto store = postgres::connect({.url = database.service_url(), .application_name = "to be cut"});
  auto open = store->begin();
  static_cast<void>(open->outbox().oldest(1));
  pqxx::connection connection(database.owner_url());
  pqxx::nontransaction work(connection);
  work.exec("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'to be cut'");
  try {
    static_cast<void>(open->outbox().oldest(1));
    open->commit();
    ADD_FAILURE() << "the cut was not noticed";
  } catch (const Error& error) {
    EXPECT_EQ(error.disposition(), Disposition::retry) << error.what();
  }
  open.reset();
  EXPECT_TRUE(store->begin()->outbox().oldest(1).empty());
}

TEST(Postgres, BeginsOnANewConnectionWhereTheServerHasRestartedMeanwhile) {
  const support::TemporaryDatabase database;
  const auto store = postgres::connect({.url = database.service_url(), .application_name = "to be cut"});
  static_cast<void>(store->begin()->outbox().oldest(1));
  pqxx::connection connection(database.owner_url());
  pqxx::nontransaction work(connection);
  const auto cut =
      work.exec("SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE application_name = 'to be cut'");
  ASSERT_GE(cut.size(), 1U);
  EXPECT_TRUE(store->begin()->outbox().oldest(1).empty());
}

TEST(Postgres, WaitsAtStartForAConnectionThatItsRoleMayHave) {
  const support::TemporaryDatabase database;
  pqxx::connection owner(database.owner_url());
  const auto limit = [&](const char* connections) {
    pqxx::nontransaction(owner).exec("ALTER ROLE " + std::string(database.role) + " CONNECTION LIMIT " + connections);
  };
  limit("0");
  auto store = std::async(std::launch::async, [&] {
    return postgres::connect({.url = database.service_url(), .application_name = "test"});
  });
  EXPECT_EQ(store.wait_for(milliseconds(300)), std::future_status::timeout);
  limit("-1");
  EXPECT_NE(store.get(), nullptr);
}

TEST(Postgres, SaysWhichRightARoleLacks) {
  const support::TemporaryDatabase database;
  {
    pqxx::connection connection(database.owner_url());
    pqxx::work work(connection);
    work.exec("REVOKE DELETE ON quadrille.outbox FROM quadrille_service");
    work.commit();
  }
  const auto store = postgres::connect({.url = database.service_url(), .application_name = "test"});
  try {
    const std::vector<std::uint64_t> positions{1};
    static_cast<void>(store->begin()->outbox().remove(positions));
    ADD_FAILURE() << "allowed";
  } catch (const Error& error) {
    EXPECT_EQ(error.disposition(), Disposition::stop);
    EXPECT_NE(std::string(error.what()).find("permission denied for table outbox"), std::string::npos) << error.what();
  }
}

TEST(Postgres, RingsFromOneProcessToAnotherAndCoalescesRings) {
  const support::TemporaryDatabase database;
  const postgres::PostgresSettings settings{.url = database.service_url(), .application_name = "test"};
  const auto writer = postgres::connect(settings);
  const auto reader = postgres::connect(settings);
  while (reader->await_ring(milliseconds(50))) continue;
  for (int i = 0; i < 10'000; ++i) writer->ring();
  ASSERT_TRUE(embedded::await([&] { return reader->await_ring(milliseconds(300)); }, seconds(20)));
  int heard = 1;
  while (reader->await_ring(milliseconds(300))) ++heard;
  EXPECT_LT(heard, 500) << "ten thousand commits must not be ten thousand notifications";

  pqxx::connection owner(database.owner_url());
  pqxx::nontransaction(owner).exec("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'tester'");
  const auto listen = [&] {
    reader->await_ring(milliseconds(10));
    return false;
  };
  EXPECT_THROW(static_cast<void>(embedded::await(listen, seconds(60))), Error);
  EXPECT_TRUE(reader->await_ring({})) << "a ring may have been missed";

  const auto pooled = postgres::connect({.url = settings.url, .pooling = Pooling::transaction});
  for (int poll = 0; poll < 3; ++poll) EXPECT_TRUE(pooled->await_ring(seconds(60))) << "it polls instead";
  EXPECT_TRUE(embedded::await([&] { return !pooled->await_ring({}) || !pooled->await_ring({}); }, seconds(60)));
}

TEST(Postgres, ServesTheServicesOwnStatementsInTheSameTransaction) {
  const support::TemporaryDatabase database;
  {
    pqxx::connection connection(database.owner_url());
    pqxx::work work(connection);
    work.exec("CREATE TABLE notes (id integer, text text); GRANT SELECT, INSERT ON notes TO quadrille_service");
    work.commit();
  }
  const auto store = postgres::connect({.url = database.service_url(), .application_name = "test"});
  const std::vector<std::string> parameters{"7", "'; DROP TABLE notes; --"};
  static_cast<void>(store->begin()->sql("INSERT INTO notes VALUES ($1, $2)", parameters));  // rolled back
  auto transaction = store->begin();
  transaction->sql("INSERT INTO notes VALUES ($1, $2), (8, NULL)", parameters);
  transaction->commit();
  const auto rows = store->begin()->sql("SELECT id, text FROM notes ORDER BY id", {});
  ASSERT_EQ(rows.size(), 2U);
  EXPECT_EQ(rows[0], (SqlRow{"7", "'; DROP TABLE notes; --"}));
  EXPECT_EQ(rows[1], (SqlRow{"8", std::nullopt}));
}

TEST(Postgres, AWrongStatementOfAServiceConcernsItsStepOnly) {
  const support::TemporaryDatabase database;
  const auto store = postgres::connect({.url = database.service_url(), .application_name = "test"});
  for (const auto* wrong : {"SELECT * FROM no_such_table", "SELEKT 1", "SELECT * FROM pg_authid"}) {
    try {
      store->begin()->sql(wrong, {});
      ADD_FAILURE() << wrong;
    } catch (const Error& error) {
      EXPECT_EQ(error.disposition(), Disposition::retry) << error.what();
      EXPECT_EQ(error.reason_class(), ReasonClass::configuration) << error.what();
    }
  }
}

TEST(Postgres, MakesAndDropsPartitionsOfTheInboxAsAService) {
  const support::TemporaryDatabase database;
  const auto partitions = [&] {
    pqxx::connection connection(database.owner_url());
    pqxx::nontransaction work(connection);
    std::set<std::string> names;
    for (const auto& row : work.exec("SELECT relname FROM pg_class WHERE relname ~ '^inbox_[0-9]{8}$'"))
      names.insert(row[0].c_str());
    return names;
  };
  const auto before = partitions();
  EXPECT_GE(before.size(), 4U);
  {
    pqxx::connection connection(database.owner_url());
    pqxx::nontransaction work(connection);
    work.exec(
        "CREATE TABLE quadrille.inbox_20200101 PARTITION OF quadrille.inbox FOR VALUES FROM ('2020-01-01') TO "
        "('2020-01-02')");
  }
  postgres::connect({.url = database.service_url(), .application_name = "test"})->maintain();
  EXPECT_EQ(partitions(), before) << "the old one is gone, the others are there";
}

TEST(Postgres, ForgetsWhatWasHeardOfADayWithoutAPartition) {
  const support::TemporaryDatabase database;
  const auto ask = [&](const std::string& statement) {
    pqxx::connection connection(database.owner_url());
    return std::string(pqxx::nontransaction(connection).exec(statement)[0][0].c_str());
  };
  ask("INSERT INTO quadrille.inbox VALUES ('tester', 'old', '2020-01-01'), ('tester', 'unreadable', '1970-01-01') "
      "RETURNING 1");
  postgres::connect({.url = database.service_url(), .application_name = "test"})->maintain();
  EXPECT_EQ(ask("SELECT string_agg(message_id, ',') FROM quadrille.inbox_default"), "unreadable");

  // An event from before the expiry is a duplicate, although its row is gone.
  ask("INSERT INTO quadrille.identity (participant, expired_before) VALUES ('tester', CURRENT_DATE - 10) RETURNING 1");
  const auto store = postgres::connect({.url = database.service_url(), .application_name = "test"});
  const auto claim = [&](const std::string& id, int days) {
    const auto now = store->now();
    const auto transaction = store->begin();
    transaction->inbox().claim_last("tester",
                                    std::vector<Inbox::Key>{{new_uuid(), now}, {id, now - std::chrono::days(days)}});
    transaction->commit();
  };
  EXPECT_THROW(claim("expired", 20), Contention);
  for (const int days : {0, 8}) {
    EXPECT_NO_THROW(claim("of " + std::to_string(days), days));
    EXPECT_THROW(claim("of " + std::to_string(days), days), Error);
  }
}

TEST(Postgres, HousekeepingWorksAroundTheLocksOfOthers) {
  const support::TemporaryDatabase database;
  pqxx::connection connection(database.owner_url());
  const auto ask = [&](const std::string& statement) {
    return std::string(pqxx::nontransaction(connection).exec(statement)[0][0].c_str());
  };
  const auto tomorrow = ask("SELECT 'quadrille.inbox_' || to_char(now() AT TIME ZONE 'UTC' + '1 day', 'YYYYMMDD')");
  ask("DROP TABLE " + tomorrow +
      "; CREATE TABLE quadrille.inbox_20200101 PARTITION OF quadrille.inbox FOR VALUES FROM ('2020-01-01') TO "
      "('2020-01-02'); INSERT INTO quadrille.inbox VALUES ('tester', 'old', '2020-01-01'); "
      "INSERT INTO quadrille.attempts VALUES ('locked', '', '', 1, '2020-01-01'), ('free', '', '', 1, '2020-01-01'); "
      "INSERT INTO quadrille.step_records (recorded_at, saga_id, record) VALUES ('2020-01-01', 's', '') RETURNING 1");
  const auto store = postgres::connect({.url = database.service_url(), .application_name = "test"});
  {
    pqxx::connection other(database.owner_url());
    pqxx::work batch(other);
    batch.exec(
        "INSERT INTO quadrille.inbox VALUES ('tester', 'new', (now() AT TIME ZONE 'UTC')::date); "
        "SELECT FROM quadrille.attempts WHERE key = 'locked' FOR UPDATE; LOCK TABLE quadrille.idempotency_keys");
    EXPECT_THROW(store->maintain(), Error) << "it reports the locked table";
    EXPECT_EQ(ask("SELECT to_regclass('" + tomorrow + "')"), tomorrow);
    EXPECT_EQ(ask("SELECT count(*) FROM quadrille.inbox_20200101"), "0");
    EXPECT_EQ(ask("SELECT string_agg(key, ',') FROM quadrille.attempts"), "locked");
    EXPECT_EQ(ask("SELECT count(*) FROM quadrille.step_records"), "0");
  }
  EXPECT_TRUE(embedded::await(
      [&] {
        store->maintain();
        return ask("SELECT to_regclass('quadrille.inbox_20200101')").empty();
      },
      seconds(60)));
}

}  // namespace
}  // namespace quadrille
