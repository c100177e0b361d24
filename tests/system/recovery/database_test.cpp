#include "adapters/servers/helpers.hpp"
#include "app/recovery/broker_claim.hpp"
#include "migrate/migrate.hpp"
#include "postgres/event_copy.hpp"
#include "postgres/postgres_store.hpp"
#include "support/happened.hpp"
#include "support/temporary_database.hpp"
#include "system/recovery/fixture.hpp"

namespace quadrille {
namespace {

using DatabaseOwner = RecoveryFixture;

TEST_F(DatabaseOwner, RefusesOtherParticipants) {
  prepare();
  launch("desk");
  const auto url = system_->owner_url("desk");
  for (const auto& answer :
       {run({binaries() / "tickets"}, {{"QUADRILLE_DATABASE_URL", url}, {"QUADRILLE_NATS_URL", system_->nats().url()}}),
        tool({"migrate", "--participant", "till", "--database-url", url})}) {
    EXPECT_NE(answer.exit_code, 0);
    EXPECT_THAT(answer.output, HasSubstr("belongs to participant desk, not to till"));
  }
  EXPECT_THAT(recover(2), HasSubstr("quadrille migrate --participant"));
  ASSERT_EQ(tool({"migrate", "--participant", "till", "--database-url", system_->owner_url("till")}).exit_code, 0);
  EXPECT_THAT(recover(2, {"--database-url", url}), HasSubstr("two databases belong to desk"));
  EXPECT_THAT(recover(1), HasSubstr("consumer till-desk-0 is missing"));
}

TEST_F(DatabaseOwner, IsRecordedAtTheBroker) {
  prepare();
  launch();
  const auto become_another = [this] {
    sql("UPDATE quadrille.migrations SET applied_at = applied_at - interval '1 day'");
  };
  halt("till");
  become_another();
  EXPECT_THAT(refusal(), HasSubstr("participant till belongs to another database"));
  recover(0, {"--apply"});
  launch("till");
  sell(1);
  expect_each_charged_once();
  halt("till");
  become_another();  // as after a move by logical replication, which has copied the events
  launch("till");
}

TEST_F(DatabaseOwner, RefusesACopyWhileTheOriginalIsInUse) {
  prepare();
  servers::sql(system_->owner_url("desk"), "CREATE DATABASE staging TEMPLATE till");
  launch();
  ASSERT_TRUE(in_time([&] { return nats("CONSUMER.INFO.EVT.till-desk-0").value("num_waiting", 0) > 0; }));
  const auto answer =
      run({binaries() / "tickets"}, {{"QUADRILLE_DATABASE_URL", system_->owner_url("till") + " dbname=staging"},
                                     {"QUADRILLE_NATS_URL", system_->nats().url()}});
  EXPECT_THAT(answer.output, HasSubstr("belongs to another database than staging"));
  sell(1);
  expect_each_charged_once();
}

TEST_F(DatabaseOwner, StopsACopyThatHasStartedTogetherWithTheOriginal) {
  prepare();
  servers::sql(system_->owner_url("desk"), "CREATE DATABASE staging TEMPLATE till");
  const std::string name = "till";
  const Topology topology;
  const jetstream::StreamAdmin admin({.url = system_->nats().url()});
  launch("desk");
  const auto original = postgres::connect({.url = system_->owner_url(name)});
  const auto copy = postgres::connect({.url = system_->owner_url(name) + " dbname=staging"});
  const quadrille::recovery::BrokerClaim first(name, *original, admin, topology);
  const quadrille::recovery::BrokerClaim second(name, *copy, admin, topology);
  const auto no = [] { return false; };
  for (const auto* claim : {&first, &second, &second, &first}) claim->renew(no);
  EXPECT_THROW(second.renew(no), Error);
  EXPECT_NO_THROW(first.renew(no));
}

TEST(ByteCollation, MigrationCoversEveryIndexAndDropsDuplicateKeys) {
  const support::TemporaryDatabase database;
  const auto url = database.owner_url();
  servers::sql(url, "SET client_min_messages = warning; DROP SCHEMA quadrille CASCADE");
  const auto all = migrate::find(migrate::default_folder(), "");
  migrate::apply(url, {all.begin(), all.begin() + 14}, false);
  // An index that is not ready misses rows, as one does after a locale change.
  const std::string index = " WHERE indexrelid = 'quadrille.idempotency_keys_pkey'::regclass";
  servers::sql(url, "UPDATE pg_index SET indisready = false" + index);
  servers::sql(
      url,
      "INSERT INTO quadrille.idempotency_keys SELECT 'Place', 'a-1', '', 201, n, now() + n * interval '1 hour' "
      "FROM generate_series(1, 2) n; INSERT INTO quadrille.versions VALUES ('order', '', '{}')");
  servers::sql(url, "UPDATE pg_index SET indisready = true" + index);
  migrate::apply(url, all, false);
  EXPECT_EQ(servers::sql(url, "SELECT string_agg(response, ' ') FROM quadrille.idempotency_keys"), "1");
  EXPECT_EQ(servers::sql(url, "SELECT participant FROM quadrille.identity"), "order");
  EXPECT_EQ(servers::sql(url,
                         "SELECT string_agg(relname, ' ') FROM pg_index JOIN pg_class c ON c.oid = indexrelid, "
                         "unnest(indcollation) used "
                         "WHERE relnamespace = 'quadrille'::regnamespace AND used NOT IN (0, '\"C\"'::regcollation)"),
            "")
      << "declare indexed text columns with COLLATE \"C\"";
}

TEST(MovedDatabase, KeepsItsOrderWithForeignTransactionIdsAndResetSequences) {
  const support::TemporaryDatabase database;
  const auto store = postgres::connect({.url = database.service_url()});
  std::vector<std::uint64_t> expected;
  for (std::uint64_t version = 1; version <= 3; ++version) {
    const auto transaction = store->begin();
    transaction->events().append({support::happened("a", version)});
    transaction->audit().record({});
    transaction->commit();
    expected.push_back(version);
    servers::sql(
        database.owner_url(),
        "UPDATE quadrille.events SET tx = (tx::text::bigint + 1000000)::text::xid8;"
        "ALTER TABLE quadrille.events ALTER position RESTART; ALTER TABLE quadrille.audit ALTER position RESTART");
    std::vector<std::uint64_t> copied;
    std::vector<std::uint64_t> read;
    postgres::copy_events({.url = database.service_url()},
                          [&](const Event& event) { copied.push_back(event.version); });
    for (const auto& [position, event] : store->begin()->events().read_all({}, 10)) read.push_back(event.version);
    EXPECT_EQ(copied, expected);
    EXPECT_EQ(read, expected);
  }
}

}  // namespace
}  // namespace quadrille
