#include "campaigns/faults/faults.hpp"
#include "local_servers/embedded/probe.hpp"

#include <pqxx/pqxx>

#include <stdexcept>
#include <thread>

namespace quadrille::chaos {
namespace {

using namespace std::chrono_literals;

void sql(const std::string& url, const std::string& statements) {
  pqxx::connection connection(url);
  pqxx::nontransaction(connection).exec(statements);
}

void end_sessions_of(Scene& scene, const std::string& victim) {
  sql(scene.system().owner_url(victim),
      "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = '" + victim + "'");
}
void end_sessions(Scene& scene, std::mt19937_64& random) { end_sessions_of(scene, any_participant(random)); }

void kill_postgres(Scene& scene, std::mt19937_64&) {
  scene.system().postgres().kill();
  scene.system().postgres().start();
}

void take_connections(Scene& scene, std::mt19937_64& random) {
  const auto url = scene.system().owner_url(any_participant(random));
  std::vector<std::unique_ptr<pqxx::connection>> taken;
  constexpr std::size_t more_than_there_are = 250;
  try {
    while (taken.size() < more_than_there_are) taken.push_back(std::make_unique<pqxx::connection>(url));
  } catch (const pqxx::failure&) {  // none left
  }
  std::this_thread::sleep_for(a_while(random));
}

/// Of one participant's role: what the server says then is something else than when it has none left.
void limit_connections(Scene& scene, std::mt19937_64& random) {
  const auto victim = any_participant(random);
  const auto url = scene.system().owner_url(victim);
  sql(url, "ALTER ROLE \"" + victim + "\" CONNECTION LIMIT 1");
  end_sessions_of(scene, victim);
  std::this_thread::sleep_for(a_while(random));
  sql(url, "ALTER ROLE \"" + victim + "\" CONNECTION LIMIT -1");
}

/// Somebody else's transaction holds what every step needs.
void lock_tables(Scene& scene, std::mt19937_64& random) {
  pqxx::connection connection(scene.system().owner_url(any_participant(random)));
  pqxx::work work(connection);
  try {
    work.exec("LOCK quadrille.leases, quadrille.applied IN ACCESS EXCLUSIVE MODE");
  } catch (const pqxx::deadlock_detected&) {  // it met a step, and was chosen to give way
    return;
  }
  std::this_thread::sleep_for(a_while(random));
  work.commit();
}

void slow_queries(Scene& scene, std::mt19937_64& random) {
  const auto url = scene.system().owner_url(any_participant(random));
  sql(url,
      "CREATE FUNCTION public.dawdle() RETURNS trigger LANGUAGE plpgsql AS "
      "$$ BEGIN PERFORM pg_sleep(0.5 * random()); RETURN NULL; END $$;"
      "CREATE TRIGGER dawdle AFTER INSERT ON quadrille.events FOR EACH STATEMENT EXECUTE FUNCTION public.dawdle()");
  std::this_thread::sleep_for(a_while(random));
  sql(url, "DROP TRIGGER dawdle ON quadrille.events; DROP FUNCTION public.dawdle()");
}

/// Every transaction of a participant is serializable: many of those that meet are refused.
void serialization_failures(Scene& scene, std::mt19937_64& random) {
  const auto victim = any_participant(random);
  const auto url = scene.system().owner_url(victim);
  sql(url, "ALTER ROLE \"" + victim + "\" SET default_transaction_isolation TO serializable");
  end_sessions_of(scene, victim);
  std::this_thread::sleep_for(a_while(random));
  sql(url, "ALTER ROLE \"" + victim + "\" RESET default_transaction_isolation");
  end_sessions_of(scene, victim);
}

/// Somebody locks the lanes in the other order. Who waits looks for a deadlock once, so it may be either that gives
/// way.
void deadlocks(Scene& scene, std::mt19937_64& random) {
  pqxx::connection connection(scene.system().owner_url(any_participant(random)));
  constexpr int lanes = 16;
  for (int round = 0; round < 3; ++round) {
    pqxx::work work(connection);
    try {
      work.exec("SET LOCAL deadlock_timeout = '2s'");  // the participant's is 1 s
      for (int lane = lanes; lane-- > 0;) {
        work.exec("SELECT FROM quadrille.leases WHERE name = 'lane-" + std::to_string(lane) + "' FOR UPDATE");
        std::this_thread::sleep_for(20ms);  // for somebody to come between
      }
    } catch (const pqxx::failure&) {  // it was this one
    }
  }
}

void fill_disk_of_postgres(Scene& scene, std::mt19937_64& random) {
  auto& server = scene.system().postgres();
  scene.postgres_disk()->fill();
  std::this_thread::sleep_for(a_while(random));
  scene.postgres_disk()->make_room();
  // Where it could not write its log it has ended, or is about to.
  const auto up = [&] {
    if (server.ended()) server.start();
    try {
      sql(server.conninfo("postgres"), "CREATE TEMPORARY TABLE room AS SELECT 1");
      return true;
    } catch (const pqxx::failure&) {
      return false;
    }
  };
  if (!embedded::await(up, 60s)) throw std::runtime_error("PostgreSQL does not come back after its disk was full");
}

void fail_over(Scene& scene, std::mt19937_64& random) {
  auto& server = scene.system().postgres();
  const auto old = server.log().parent_path() / "data";
  auto successor = server.follow(scene.postgres_folder() / ("successor-" + std::to_string(random())));
  std::this_thread::sleep_for(a_while(random));
  server.kill();
  successor->promote();
  scene.fail_over_to(std::move(successor));
  std::filesystem::remove_all(old);
}

/// The reader is slow, so that each dump keeps its locks and its snapshot for a while.
void dump_databases(Scene& scene, std::mt19937_64& /*random*/) {
  std::vector<std::string> arguments{
      "bash", "-c", R"(set -eo pipefail; for url; do pg_dump -d "$url" | { sleep 1; cat >/dev/null; }; done)", "dump"};
  for (const auto* participant : participants) arguments.push_back(scene.system().owner_url(participant));
  if (const auto answer = run(std::move(arguments)); answer.exit_code != 0)
    throw std::runtime_error("pg_dump failed: " + answer.output);
}

}  // namespace

std::vector<Fault> postgres_faults(const Scene& scene) {
  std::vector<Fault> faults{{"kill PostgreSQL", kill_postgres},
                            {"PostgreSQL fails over", fail_over},
                            {"end sessions", end_sessions},
                            {"no connection left", take_connections},
                            {"too many connections of a role", limit_connections},
                            {"locked tables", lock_tables},
                            {"pg_dump", dump_databases},
                            {"slow queries", slow_queries},
                            {"serialization failures", serialization_failures},
                            {"deadlocks", deadlocks}};
  if (scene.postgres_disk()) faults.push_back({"disk of PostgreSQL full", fill_disk_of_postgres});
  return faults;
}

}  // namespace quadrille::chaos
