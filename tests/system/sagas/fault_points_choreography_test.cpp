// A participant dies at every point between two effects that belong together, and is started again: each point is
// reached, every saga ends, nothing is lost, doubled or reordered.
#include "core/subject.hpp"
#include "local_servers/embedded/probe.hpp"
#include "runtime/common/fault_point.hpp"
#include "shop_fixture.hpp"
#include "support/program.hpp"

#include <pqxx/pqxx>

#include <cstdlib>
#include <future>
#include <string_view>

namespace quadrille {
namespace {

constexpr std::size_t sagas_a_point = 6;
constexpr int killed = 128 + 9;

class FaultPoints : public ShopFixture {
 protected:
  FaultPoints() { ::setenv("QUADRILLE_LEASE_TIME", "1s", 1); }  // of the dead
  ~FaultPoints() override { ::unsetenv("QUADRILLE_LEASE_TIME"); }

  /// Who is there at such a moment.
  static std::string victim_of(std::string_view point) {
    return point.starts_with("command") ? "order" : "payment";
  }
  void start_to_die(const std::string& victim, const char* point) {
    ::setenv("QUADRILLE_FAULT_POINT", point, 1);
    system_.start(victim);
    ::unsetenv("QUADRILLE_FAULT_POINT");
  }
  void sql(const std::string& participant, const std::string& statements) const {
    pqxx::connection connection(system_.owner_url(participant));
    pqxx::nontransaction(connection).exec(statements);
  }
  [[nodiscard]] int count(const std::string& participant, const std::string& what) const {
    pqxx::connection connection(system_.owner_url(participant));
    return pqxx::nontransaction(connection).exec("SELECT count(*) FROM quadrille." + what)[0][0].as<int>();
  }
  /// The new instance holds them. Its dead predecessor's leases look the same until they expire, and a second instance
  /// that starts before that gets half of the lanes without any surplus.
  void await_all_lanes(const std::string& victim) {
    system_.await_ready(victim);
    std::this_thread::sleep_for(std::chrono::milliseconds(1500));  // more than the lease time
    EXPECT_TRUE(embedded::await(
        [&] {
          return count(victim, "leases WHERE name LIKE 'lane-%' AND expires_at > now()") == lane_count &&
                 count(victim, "leases WHERE name LIKE 'instance/%' AND expires_at > now()") == 1;
        },
        std::chrono::seconds(20)))
        << "some lanes are nobody's";
  }
  /// What the victim is handed meanwhile has to wait in its waiting room.
  void refuse_events(const std::string& victim) {
    sql(victim,
        "CREATE FUNCTION public.refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE EXCEPTION 'not now'; END "
        "$$;"
        "CREATE TRIGGER refuse BEFORE INSERT ON quadrille.events FOR EACH ROW EXECUTE FUNCTION public.refuse()");
  }
  /// A message that waited from an earlier round may take the victim to its point first.
  void accept_events_once_some_wait(const std::string& victim) {
    const auto some_wait = [&] { return count(victim, "waiting") > 0 || !system_.process(victim).running(); };
    EXPECT_TRUE(embedded::await(some_wait, std::chrono::seconds(20))) << "nothing waits";
    sql(victim, "DROP TRIGGER refuse ON quadrille.events; DROP FUNCTION public.refuse()");
  }
};

TEST_F(FaultPoints, AreEachReachedAndSurvived) {
  shop::Load load(system_, opening_, test_seed(20261205));
  // Only an instance with several partitions has a surplus.
  ASSERT_EQ(tool({"deploy", "tests/contracts/shop", "--partitions=16", "--nats-url", system_.nats_url("deployer")}).exit_code,
            0);
  system_.start_all();
  system_.await_all_ready();
  std::vector<std::pair<const char*, std::string>> deaths;
  for (const char* point : runtime::fault_point_names) {
    deaths.emplace_back(point, victim_of(point));
    if (std::string_view(point).starts_with("waiting")) deaths.emplace_back(point, "order");  // in its timer
  }
  for (const auto& [point, victim] : deaths) {
    const bool is_of_pending = std::string_view(point).starts_with("waiting");
    // A finished order cancels its timeout, so a timer only fires while the order cannot finish.
    const bool needs_timeout = is_of_pending && victim == "order";
    if (needs_timeout) system_.process("payment").kill();
    system_.process(victim).kill();
    const bool needs_waiting = is_of_pending && !needs_timeout;
    if (needs_waiting) refuse_events(victim);
    start_to_die(victim, point);
    auto placed = std::async(std::launch::async, [&] { load.place(sagas_a_point); });
    if (needs_waiting) accept_events_once_some_wait(victim);
    if (point == std::string_view("leases_surplus")) {
      await_all_lanes(victim);
      system_.start(victim, 1);
      system_.await_ready(victim, 1);
    }
    EXPECT_EQ(system_.process(victim).wait(std::chrono::seconds(30)), killed) << point << " was not reached";
    system_.start(victim);
    if (needs_timeout) system_.start("payment");
    placed.get();
  }
  expect_sound(load, std::chrono::seconds(60));
}

}  // namespace
}  // namespace quadrille
