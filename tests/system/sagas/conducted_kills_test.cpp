// The conductor's process dies at every boundary of every transition that a saga can make, by named fault points, while
// others are under way: a thousand sagas end, nothing is done twice, nothing is undone past the pivot.
#include "conducted_fixture.hpp"
#include "support/campaign.hpp"
#include "support/places.hpp"
#include "support/test_seed.hpp"

#include <cstdlib>
#include <future>
#include <random>

namespace orchestrated {
namespace {

using quadrille::embedded::await;
using std::chrono::seconds;

constexpr int killed = 128 + 9;

/// Where the conductor dies: the n-th time that it comes to a point with the saga of `order`, which has recorded so
/// many transitions by then.
struct Boundary {
  std::string point;
  int times = 0;
  Order order;
  int recorded = 0;
  bool by_person = false;  ///< somebody has to continue the saga before
};
void PrintTo(const Boundary& boundary, std::ostream* out) { *out << boundary.point << ':' << boundary.times; }

class Kills : public ConductedFixture {
 protected:
  using ConductedFixture::ConductedFixture;

  /// Starts the conductor, which dies there, or lives.
  void start_conductor(const std::string& fault) {
    end_leases("checkout");
    ::setenv("QUADRILLE_FAULT_POINT", fault.c_str(), 1);
    system_.start("checkout");
    ::unsetenv("QUADRILLE_FAULT_POINT");
    system_.await_ready("checkout");
  }
  void start_to_die_at(const Boundary& boundary) {
    start_conductor(boundary.point + ":" + std::to_string(boundary.times) + "@" + boundary.order.id);
  }
  void expect_death_at(const Boundary& boundary) {
    ASSERT_EQ(system_.process("checkout").wait(seconds(30)), killed)
        << ::testing::PrintToString(boundary) << " was not reached by " << boundary.order.id << ":\n"
        << course(boundary.order);
    const auto recorded = events("checkout", "category = 'checkout' AND key = '" + boundary.order.id + "'");
    // What is at the broker may have been answered, or its time have run out, before the relay comes to its next point.
    if (boundary.point == "published" || boundary.point == "removed")
      EXPECT_GE(recorded, boundary.recorded) << ::testing::PrintToString(boundary);
    else
      EXPECT_EQ(recorded, boundary.recorded) << ::testing::PrintToString(boundary);
  }
  /// What the conductor has recorded of it, and when.
  [[nodiscard]] std::string course(const Order& order) const {
    std::string all;
    for (const auto& row : query("checkout", "SELECT recorded_at::time, type FROM quadrille.events WHERE key = '" +
                                                 order.id + "' ORDER BY position"))
      all += std::string(row[0].c_str()) + "  " + row[1].c_str() + "\n";
    return all;
  }
  void await_ends(std::int64_t sagas) const {
    EXPECT_TRUE(await([&] { return events("checkout", ends) == sagas; }, seconds(60)))
        << events("checkout", ends) << " of " << sagas << " have ended";
  }
};

/// How many events the relay has passed on when those of a transition are among them: each says where the saga stands
/// and gives a command, but for the last, and one that is stuck, which say only the first.
constexpr int events_up_to(int transition) { return 2 * transition - 1; }

/// Those of all transitions that replies lead to, and of the first one.
std::vector<Boundary> boundaries_of_replies() {
  std::vector<Boundary> all{{"command_recorded", 1, {}, 0}, {"command_over", 1, {}, 1}};
  const auto relayed = [&](int transition, const Order& order) {
    for (const auto* point : {"published", "removed"})
      all.push_back({point, events_up_to(transition), order, transition});
  };
  const auto reply = [&](int n, const Order& order) {
    for (const auto* point : {"claimed", "recorded"}) all.push_back({point, n, order, n});
    for (const auto* point : {"committed", "acknowledged"}) all.push_back({point, n, order, n + 1});
    relayed(n + 1, order);
  };
  relayed(1, {});
  for (int n = 1; n <= 5; ++n) reply(n, {});
  reply(1, {.customer = "nobody"});                          // no money: cancelled at once
  for (const int n : {2, 3}) reply(n, {.item = "nothing"});  // no stock: back, and the money let go
  for (std::size_t i = 0; i < all.size(); ++i) all[i].order.id = "victim-" + std::to_string(i);
  return all;
}

TEST_F(Kills, AtEveryBoundaryOfEveryTransitionLoseAndDoubleNothing) {
  const int sagas = quadrille::campaign_size(150, 1000);
  std::mt19937_64 random(quadrille::test_seed(20261217));
  auto boundaries = boundaries_of_replies();
  std::ranges::shuffle(boundaries, random);
  int ordered = 0;
  const auto others = [&](std::size_t rounds_left) {
    std::vector<Order> orders(static_cast<std::size_t>(sagas - ordered) / rounds_left - 1);
    for (auto& order : orders) {
      order.id = "order-" + std::to_string(random());
      if (random() % 5 == 0) order.customer = "nobody";
      if (random() % 4 == 0) order.item = "nothing";
    }
    ordered += static_cast<int>(orders.size()) + 1;
    return orders;
  };
  system_.start_all();
  system_.await_all_ready();
  system_.process("checkout").kill();
  std::future<void> under_way;
  std::vector<Order> unanswered;
  for (std::size_t i = 0; i < boundaries.size(); ++i) {
    start_to_die_at(boundaries[i]);
    if (under_way.valid()) under_way.get();
    under_way = std::async(std::launch::async, [this, orders = others(boundaries.size() - i)] { insist(orders); });
    if (!place(boundaries[i].order)) unanswered.push_back(boundaries[i].order);
    ASSERT_NO_FATAL_FAILURE(expect_death_at(boundaries[i]));
  }
  start_conductor("");
  under_way.get();
  insist(unanswered);
  await_ends(sagas);
  expect_sound(sagas);
}

/// With short time-outs: what the clock and a person move. `mute` orders get no answer at all, `stalled` ones none from
/// the pivot on.
class KillsByTheClock : public Kills {
 protected:
  KillsByTheClock() : Kills({.conductor = "hasty-checkout"}) {
    suspend_early_time_limits("NEW.key NOT LIKE 'mute-%'");
    sql("till",
        "CREATE FUNCTION public.refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE EXCEPTION 'not now'; END "
        "$$;"
        "CREATE TRIGGER refuse BEFORE INSERT ON quadrille.events FOR EACH ROW WHEN (NEW.key LIKE 'mute-%' OR NEW.key "
        "LIKE 'stalled-%' AND NEW.type LIKE '%.PaymentCaptured') EXECUTE FUNCTION public.refuse()");
  }
  void mend() const { sql("till", "DROP TRIGGER refuse ON quadrille.events"); }
  /// A person has everything tried again that waits for one.
  void retry_all() const {
    quadrille::embedded::ChildProcess tool(
        {.arguments = {(quadrille::binaries() / "quadrille").string(), "parked", "retry", "--participant", "checkout",
                       "--all", "--class", "business", "--why", "it is mended", "--database-url",
                       system_.service_url("checkout")},
         .output = folder_.path() / "retry.log"});
    EXPECT_NE(tool.wait(seconds(30)).value_or(2), 2) << quadrille::embedded::tail(folder_.path() / "retry.log");
  }
  /// Sagas that wait for a person, or one of them.
  [[nodiscard]] std::int64_t parked(const std::string& order = "%") const {
    return number("checkout",
                  "SELECT count(*) FROM quadrille.waiting WHERE state = 4 AND split_part(message_id, '-Capture', 1) IN "
                  "(SELECT saga_id FROM quadrille.events WHERE key LIKE '" +
                      order + "')");
  }
};

std::vector<Boundary> boundaries_of_the_clock() {
  std::vector<Boundary> all;
  const auto transition = [&](const std::string& by, int times, int before, const std::string& kind) {
    const auto add = [&](const std::string& point, int n, int recorded) {
      all.push_back({point, n, {.id = kind + "-" + std::to_string(all.size())}, recorded, by == "person"});
    };
    add("waiting_recorded", times, before);
    add("waiting_over", times, before + 1);
    for (const auto* point : {"published", "removed"}) add(point, events_up_to(before + 1), before + 1);
  };
  transition("timer", 1, 1, "mute");       // no answer in time: back
  transition("timer", 2, 2, "mute");       // the compensation said to be stuck, and commanded again
  transition("timer", 3, 3, "mute");       // and again
  transition("timer", 1, 3, "stalled");    // the pivot's patience is spent: STUCK
  transition("person", 2, 4, "stalled");  // continued by a person, after that timer
  return all;
}

TEST_F(KillsByTheClock, AtEveryBoundaryLoseAndDoubleNothing) {
  system_.start_all();
  system_.await_all_ready();
  system_.process("checkout").kill();
  std::vector<Order> orders{{.id = "usual"}, {.id = "none", .item = "nothing"}};
  for (const auto& boundary : boundaries_of_the_clock()) {
    start_to_die_at(boundary);
    EXPECT_TRUE(place(boundary.order));
    orders.push_back(boundary.order);
    if (boundary.by_person) {
      ASSERT_TRUE(await([&] { return parked(boundary.order.id) > 0; }, seconds(30))) << "it is not stuck";
      retry_all();
    }
    ASSERT_NO_FATAL_FAILURE(expect_death_at(boundary));
  }
  mend();
  start_conductor("");
  insist(orders);
  const auto sagas = static_cast<std::int64_t>(orders.size());
  EXPECT_TRUE(await(
      [&] {
        if (parked() > 0) retry_all();
        hurry("till");
        return events("checkout", ends) == sagas;
      },
      seconds(60)))
      << events("checkout", ends) << " of " << sagas << " have ended";
  expect_sound(sagas);
}

}  // namespace
}  // namespace orchestrated
