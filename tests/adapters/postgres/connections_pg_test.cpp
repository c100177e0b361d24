// How connections are opened, set up, watched and replaced.
#include "adapters/postgres/own_tables.hpp"
#include "core/busy.hpp"
#include "local_servers/embedded/child_process.hpp"
#include "postgres/answer_deadline.hpp"
#include "postgres/conninfo.hpp"
#include "postgres/handshake.hpp"
#include "postgres/plain_connection.hpp"
#include "postgres/replication/tailing_source.hpp"
#include "postgres/server_settings.hpp"
#include "postgres/session.hpp"

#include <future>

namespace quadrille::postgres {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;
using ::testing::StartsWith;

TEST(Conninfo, AddsDefaultsAndTakesOnlyTheLoginOfTheCurrentUrl) {
  const embedded::TemporaryFolder sockets;
  const auto host = "host=" + sockets.path().string();
  const auto hosts = host + "," + sockets.path().string();
  const auto keywords = [](const PostgresSettings& settings) { return keywords_of(connection_string(settings)); };
  EXPECT_EQ(keywords({.url = host + R"( password='a\'\\b' keepalives_idle=1 client_encoding=LATIN1)",
                      .application_name = "me"}),
            (Keywords{{"host", sockets.path()},
                      {"password", R"(a'\b)"},
                      {"application_name", "me"},
                      {"client_encoding", "UTF8"},
                      {"connect_timeout", "5"},
                      {"keepalives_idle", "1"},
                      {"keepalives_interval", "5"},
                      {"keepalives_count", "3"},
                      {"tcp_user_timeout", "15000"}}));
  EXPECT_EQ(keywords({.url = hosts})["target_session_attrs"], "read-write");
  EXPECT_EQ(keywords({.url = hosts, .reads_only = true})["target_session_attrs"], "");
  EXPECT_EQ(keywords({.url = hosts + " target_session_attrs=standby"})["target_session_attrs"], "standby");
  EXPECT_THAT(FAILURE_IN(keywords({.url = host + " port=pass"})),
              StartsWith("stop configuration: setting database-url has a port"));
  EXPECT_THAT(FAILURE_IN(keywords({.url = host + " service=undefined"})),
              StartsWith("stop configuration: setting database-url: "));
  for (const auto& [first, current, login] :
       std::vector<std::array<std::string, 3>>{{" dbname=d", " dbname=d user=b sslpassword=2 options=-x", "b//2/"},
                                               {" dbname=d", " dbname=e user=b", "a/1//"},
                                               {" dbname=d", " dbname=d user=b port=1", "a/1//"},
                                               {"", " user=a password=2", "a/2//"},
                                               {"", " user=b password=2", "a/1//"}}) {
    auto found =
        keywords({.url = host + " user=a password=1" + first, .current_url = [url = host + current] { return url; }});
    EXPECT_EQ(found["user"] + "/" + found["password"] + "/" + found["sslpassword"] + "/" + found["options"], login)
        << current;
  }
}

using Connections = OwnTables;

TEST_F(Connections, SettingsOfTheClientAndOfTheAdministratorAreKeptWhereTheyAreSafe) {
  const auto shown = [](const PostgresSettings& settings) {
    return value(*connect(settings)->begin(),
                 "SELECT string_agg(current_setting(name), ' ') FROM unnest('{statement_timeout, bytea_output, "
                 "synchronous_commit, idle_in_transaction_session_timeout}'::text[]) AS name");
  };
  const auto alter = "ALTER DATABASE " + as_owner("SELECT current_database()") + " SET synchronous_commit = ";
  const auto& url = settings_.url;
  as_owner(alter + "off");
  EXPECT_EQ(shown({.url = url, .frozen_timeout = 1h}), "30s hex on 1min");
  EXPECT_EQ(shown({.url = url, .statement_timeout = 9s, .reads_only = true, .frozen_timeout = 9s}), "9s hex off 9s");
  as_owner(alter + "local");
  EXPECT_EQ(shown({.url = url + " options='-c statement_timeout=77s -c bytea_output=escape'"}), "77s hex local 1min");
  EXPECT_EQ(shown({.url = url, .durable_commits = false, .pooling = Pooling::transaction}), "30s hex off 1min");
  EXPECT_EQ(server_idle_timeout({.frozen_timeout = 1ms}), 2s);

  Pool shared({.url = url, .connections = 1, .pooling = Pooling::transaction});
  static constexpr Statement show{"show", "SHOW statement_timeout", Statement::Effect::reads};
  EXPECT_EQ(Session(shared).read_alone(show).text(0, 0), "30s");
  const std::vector<Command> outside{{.statement = &show}, {.text = "SELECT FROM pg_prepared_statements"}};
  const auto left = shared.take()->exchange(outside);
  EXPECT_EQ(left.at(0).text(0, 0), "0") << "a pooler gives the session to others";
  EXPECT_TRUE(left.at(1).empty());

  const auto facts = look(settings_, "bytea_output,TimeZone,unknown");
  EXPECT_THAT(facts, ::testing::FieldsAre(Keywords{{"TimeZone", "UTC"}, {"bytea_output", "hex"}}, false, false,
                                          as_owner("SELECT max(name) FROM quadrille.migrations")));
  EXPECT_THAT(look({.url = database_.owner_url()}, ""), ::testing::FieldsAre(Keywords{}, true, true, facts.schema));
  EXPECT_THAT(look({.url = support::postgres().conninfo("postgres")}, ""),
              ::testing::FieldsAre(Keywords{}, true, false, ""));
  EXPECT_THAT(FAILURE_IN(tail(*store_, settings_, {})),
              ::testing::AllOf(StartsWith("stop technical: this database is not set up for log tailing"),
                               HasSubstr("role tester lacks the REPLICATION privilege"),
                               HasSubstr("there is no publication"), HasSubstr("there is no replication slot")));
  as_owner("DELETE FROM quadrille.migrations WHERE name > 'framework/0002'");
  EXPECT_THAT(FAILURE_IN(connect(settings_)), StartsWith("stop technical: the database lacks migration framework/"));
}

TEST_F(Connections, RefusedLoginIsFatalOnlyAtTheStart) {
  const std::string refuses = ": PostgreSQL refuses the connection (setting database-url)";
  EXPECT_THAT(FAILURE_IN(open_connection(settings_.url + " password=''")), StartsWith("stop configuration" + refuses));
  EXPECT_THAT(FAILURE_IN(open_connection(settings_.url + " dbname=not_yet")), StartsWith("stop technical" + refuses));
  std::string password = " password=wrong";
  int reconnects = 0;
  settings_.current_url = [&, url = settings_.url] { return url + password; };
  settings_.reconnected = [&] { ++reconnects; };
  Pool pool(settings_);
  EXPECT_THAT(FAILURE_IN(pool.take()), StartsWith("stop configuration" + refuses));
  password = "";
  for (const auto* spends : {"DO $$ BEGIN RAISE read_only_sql_transaction; END $$", "EXECUTE forgotten"}) {
    EXPECT_THAT(FAILURE_IN(Session(pool).run_once(spends, {})), StartsWith("retry technical"));
    password = " password=wrong";
    EXPECT_THAT(FAILURE_IN(pool.take()), StartsWith("retry configuration" + refuses)) << "no connection is left";
    password = "";
  }
  EXPECT_EQ(reconnects, 4) << "the first statement of a transaction is also tried on a new connection";

  // If the server admits no further connection, the next caller waits for one that is in use.
  auto first = pool.take();
  const auto* only = first.get();
  as_owner("ALTER ROLE tester CONNECTION LIMIT 0");
  EXPECT_EQ(AnswerDeadline(settings_).activity_of(0), AnswerDeadline::Activity::refused);
  auto second = std::async(std::launch::async, [&] { return pool.take(); });
  EXPECT_EQ(second.wait_for(100ms), std::future_status::timeout);
  pool.give_back(std::move(first));
  EXPECT_EQ(second.get().get(), only);
  as_owner("ALTER ROLE tester CONNECTION LIMIT -1");
}

TEST_F(Connections, SilenceEndsOnlyAConnectionWhoseServerIsNotAtWork) {
  using enum AnswerDeadline::Activity;
  const AnswerDeadline deadline(settings_.url, 20ms);
  const auto connection = open_connection(settings_.url);
  const int process = PQbackendPID(connection.get());
  EXPECT_EQ(deadline.activity_of(process), idle);
  EXPECT_EQ(deadline.activity_of(process, 1h), working);
  EXPECT_EQ(AnswerDeadline("").activity_of(process), unreachable);
  EXPECT_EQ(AnswerDeadline(settings_.url + " password=wrong").activity_of(process), refused);
  PlainConnection owner({.url = database_.owner_url()});
  EXPECT_EQ(deadline.activity_of(PQbackendPID(owner.get())), refused) << "the state of another role is hidden";
  EXPECT_THAT(FAILURE_IN(owner.run("SELECT 1 / 0", "divide")),
              "retry technical: PostgreSQL: failed to divide: ERROR:  division by zero");

  owner.run("SELECT pg_advisory_lock(1)", "lock", PGRES_TUPLES_OK);
  ASSERT_EQ(PQsendQuery(connection.get(), "SELECT pg_advisory_lock(1), 7"), 1);
  ASSERT_TRUE(eventually([&] { return deadline.activity_of(process) == working; }));
  auto answer = std::async(std::launch::async, [&] { return Rows(deadline.last_result(connection.get())); });
  EXPECT_EQ(answer.wait_for(100ms), std::future_status::timeout);
  owner.run("SELECT pg_advisory_unlock(1)", "unlock", PGRES_TUPLES_OK);
  EXPECT_EQ(answer.get().number(0, 1), 7);
  EXPECT_THAT(
      FAILURE_IN(deadline.read(connection.get())),
      ::testing::MatchesRegex("retry technical: PostgreSQL has not answered for 20 ?ms; closing the connection"));
  EXPECT_FALSE(Rows(deadline.execute(connection.get(), "SELECT 1")).succeeded());
}

TEST_F(Connections, IdleTransactionOfARunningProcessSendsHeartbeats) {
  settings_.frozen_timeout = 4s;
  const auto store = connect(settings_);
  const auto transaction = store->begin();
  const auto moved =
      "SELECT state_change > query_start + '400 ms' AND state = 'idle in transaction' FROM "
      "pg_stat_activity WHERE pid = " +
      value(*transaction, "SELECT pg_backend_pid()");
  EXPECT_TRUE(eventually([&] { return value(*store_->begin(), moved) == "t"; }));
}

}  // namespace
}  // namespace quadrille::postgres
