// The seeded simulation with a participant whose steps have SQL of their own, which runs on PostgreSQL.
#include "postgres/postgres_store.hpp"
#include "support/bookkeeper/bookkeeper.hpp"
#include "support/temporary_database.hpp"
#include "unit/simulation/simulation.hpp"

#include <gtest/gtest.h>
#include <pqxx/pqxx>

#include <limits>

namespace simulation {
namespace {

TEST(SqlSimulation, KeepsTheTablesExactUnderEverySchedule) {
  const quadrille::support::TemporaryDatabase database;
  pqxx::connection owner(database.owner_url());
  pqxx::nontransaction(owner).exec(bookkeeper::schema);
  const auto store = quadrille::postgres::connect({.url = database.service_url(), .application_name = "simulation"});

  std::set<std::string> types;
  const auto audit = [&](quadrille::Transaction& transaction) {
    std::multiset<std::string> events;
    for (const auto& [position, event] : transaction.events().read_all({}, std::numeric_limits<std::size_t>::max()))
      if (event.stream.category == "bookkeeper")
        events.insert(*types.insert(event.type).first + " " + event.stream.key);
    return bookkeeper::audit(events, [&](const std::string& query) {
      std::multiset<std::string> values;
      for (const auto& row : transaction.sql(query, {})) values.insert(row.at(0).value());
      return values;
    });
  };
  bookkeeper::Bookkeeper service;
  quadrille::testing::Role role(service);
  Cast cast;
  cast.with_sql.emplace(Cast::WithSql{role, *store, audit});

  const auto only = number_from("QUADRILLE_SEED");
  const auto first = only.value_or(number_from("QUADRILLE_FIRST").value_or(1));
  const auto count = only ? 1 : number_from("QUADRILLE_SQL_SCHEDULES").value_or(40);
  for (auto seed = first; seed < first + count; ++seed) {
    if (simulate(cast, seed, cast.schedule(seed)).findings.empty()) continue;
    const auto schedule = smallest(cast, seed, Flaw::none);
    FAIL() << told(seed, schedule, simulate(cast, seed, schedule));
  }
  EXPECT_TRUE(only || types.size() == role.part.declared().steps.size()) << "a step has never committed";
}

}  // namespace
}  // namespace simulation
