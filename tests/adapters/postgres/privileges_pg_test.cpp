// A service's role may append and read; it may not rewrite history.
#include "migrate/migrate.hpp"
#include "support/temporary_database.hpp"

#include <gtest/gtest.h>
#include <pqxx/pqxx>

namespace quadrille {
namespace {

/// "allowed", "not permitted", or what else went wrong.
std::string verdict(const std::string& url, const std::string& statement) {
  pqxx::connection connection(url);
  pqxx::work work(connection);
  try {
    work.exec(statement);
  } catch (const pqxx::insufficient_privilege&) {
    return "not permitted";
  } catch (const pqxx::sql_error& error) {
    return error.what();
  }
  return "allowed";
}

TEST(Privileges, AServiceCannotChangeOrRemoveEventsNorWriteThemPastAppend) {
  const support::TemporaryDatabase database;
  for (const auto* statement :
       {"UPDATE quadrille.events SET payload = ''", "DELETE FROM quadrille.events", "TRUNCATE quadrille.events",
        "DROP TABLE quadrille.events",
        "INSERT INTO quadrille.events (id, type, source, subject, category, key, version, saga_id, causation_id, hops, "
        "contract, traceparent, payload) "
        "VALUES (gen_random_uuid(), '', '', '', '', '', 1, '', '', 0, '', '', '')",
        "INSERT INTO quadrille.outbox VALUES (1)", "DELETE FROM quadrille.inbox", "DELETE FROM quadrille.applied",
        "UPDATE quadrille.audit SET why = ''", "DELETE FROM quadrille.audit",
        "UPDATE quadrille.migrations SET sha256 = ''", "CREATE TABLE quadrille.mine (x integer)"})
    EXPECT_EQ(verdict(database.service_url(), statement), "not permitted") << statement;
  for (const auto* statement :
       {"SELECT * FROM quadrille.events", "SELECT quadrille.maintain_inbox(30)", "DELETE FROM quadrille.outbox"})
    EXPECT_EQ(verdict(database.service_url(), statement), "allowed") << statement;
  EXPECT_NE(verdict(database.service_url(), "SELECT quadrille.maintain_inbox(-100)").find("more than a week"),
            std::string::npos)
      << "it could forget what it has heard, and hear it again";
  EXPECT_EQ(verdict(database.service_url(), "SELECT quadrille.maintain_inbox_days(-100)"), "not permitted");
}

TEST(Privileges, AServiceDoesNotGetIntoTheDatabaseOfAnother) {
  const support::TemporaryDatabase database;
  const support::TemporaryDatabase other;
  migrate::grant_service_role(other.owner_url(), "neighbour", "secret");
  try {
    const pqxx::connection connection(database.owner_url() + " user=neighbour password=secret");
    ADD_FAILURE() << "it got in";
  } catch (const pqxx::broken_connection& refused) {
    EXPECT_NE(std::string(refused.what()).find("permission denied for database"), std::string::npos) << refused.what();
  }
}

/// Where temporary objects come first, a service puts its own under what runs with the owner's rights.
TEST(Privileges, AServiceLeadsNoFunctionOfTheOwnerAstray) {
  const support::TemporaryDatabase database;
  EXPECT_EQ(
      verdict(database.service_url(),
              "CREATE FUNCTION pg_temp.seen(n name) RETURNS name LANGUAGE plpgsql AS $$ BEGIN "
              "RAISE EXCEPTION 'runs as %', current_user; END $$; "
              "CREATE TEMP VIEW pg_class AS SELECT oid, pg_temp.seen(relname) AS relname FROM pg_catalog.pg_class; "
              "SELECT quadrille.maintain_inbox(30)"),
      "allowed");
  pqxx::connection connection(database.owner_url());
  pqxx::nontransaction work(connection);
  for (const auto& row : work.exec("SELECT proname, proconfig::text FROM pg_proc WHERE prosecdef AND pronamespace = "
                                   "'quadrille'::regnamespace"))
    EXPECT_NE(std::string(row[1].c_str()).find("search_path=pg_catalog, pg_temp"), std::string::npos) << row[0].c_str();
}

}  // namespace
}  // namespace quadrille
