// The shop, two instances of every participant, while several things go wrong at once and orders come in: nothing is
// lost, doubled or reordered, money and stock are conserved, every saga ends.
#include "campaigns/faults/faults.hpp"
#include "campaigns/faults/watch.hpp"
#include "jetstream/server_api.hpp"
#include "load/audit.hpp"
#include "load/load.hpp"
#include "local_servers/embedded/probe.hpp"
#include "quadrille/error.hpp"
#include "support/bookkeeper/bookkeeper.hpp"
#include "support/cluster_faults.hpp"
#include "support/test_seed.hpp"

#include <gtest/gtest.h>
#include <pqxx/pqxx>

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <future>
#include <iomanip>
#include <iostream>

namespace quadrille::chaos {
namespace {

using Clock = std::chrono::steady_clock;

constexpr const char* database_restored = "database restored from a backup";

/// One round, as the tests of every day have it, or long ones for as many minutes, with all orders that get through.
struct Extent {
  std::chrono::minutes length{0};
  std::size_t customers = 6;
  std::size_t at_once = 1;  ///< orders of a customer, who then waits for the end of the last before the next
  std::chrono::seconds customers_patience{3'600};  ///< with that
  std::chrono::milliseconds between_faults{0};
  std::chrono::minutes patience{2};  ///< for what is left when nothing goes wrong any more
  std::chrono::seconds round{0};     ///< each fault once, and again for so long, before the books are checked
  std::size_t sagas = 0;             ///< at least

  static Extent asked_for() {
    const char* minutes = std::getenv("QUADRILLE_CHAOS_MINUTES");
    if (minutes == nullptr) return {};
    const char* customers = std::getenv("QUADRILLE_CHAOS_CUSTOMERS");
    const char* sagas = std::getenv("QUADRILLE_CHAOS_SAGAS");
    return {.length = std::chrono::minutes(std::atoi(minutes)),
            .customers = customers == nullptr ? 16 : std::strtoul(customers, nullptr, 10),
            .at_once = 40,
            .customers_patience = std::chrono::seconds(20),
            .between_faults = std::chrono::milliseconds(200),
            .patience = std::chrono::minutes(5),
            .round = std::chrono::seconds(150),
            .sagas = sagas == nullptr ? 0 : std::strtoul(sagas, nullptr, 10)};
  }
};

/// All, or those with QUADRILLE_CHAOS_ONLY in their name.
std::vector<Fault> wanted(std::vector<Fault> faults) {
  const char* only = std::getenv("QUADRILLE_CHAOS_ONLY");
  if (only != nullptr)
    std::erase_if(faults, [&](const Fault& fault) { return std::string(fault.name).find(only) == std::string::npos; });
  return faults;
}

shop::Opening enough_for_long() {
  auto opening = shop::usual_opening();
  constexpr int times = 10'000;
  for (auto& [name, cents] : opening.cents_by_customer) cents *= cents > 100'00 ? times : 1;
  for (auto& [name, pieces] : opening.pieces_by_item) pieces *= pieces > 5 ? times : 1;
  return opening;
}

class Chaos : public ::testing::Test {
 protected:
  Chaos() : Chaos(Scene::Options{}) {}
  explicit Chaos(Scene::Options options)
      : scene_([&] {
          options.folder = folder_.path();
          return options;
        }()),
        groups_{wanted(process_faults()), wanted(link_faults()), wanted(postgres_faults(scene_)),
                wanted(nats_faults(scene_))} {
    shop::open_shop(scene_.system(), opening_);
  }
  void TearDown() override {
    const char* kept = std::getenv("QUADRILLE_KEEP");
    if (!HasFailure() || kept == nullptr) return;
    scene_.system().stop_services();
    embedded::ChildProcess({.arguments = {"cp", "-a", folder_.path().string(), kept}}).wait(std::chrono::minutes(1));
  }

  void run(std::uint64_t usual_seed) {
    const auto seed = test_seed(usual_seed);
    std::mt19937_64 random(seed);
    const auto end = Clock::now() + extent_.length;
    const bool restores = scene_.system().cluster().size() == 1 && !wanted({{database_restored, nullptr}}).empty();
    if (restores) back_up_payment(scene_);
    scene_.start_all();
    for (std::size_t i = 0; i < extent_.customers; ++i)
      loads_.emplace_back(scene_.system(), opening_, random(), static_cast<int>(i) % instances);
    Watch watch(scene_);
    do {
      round(random);
      expect_sound();
    } while (!HasFailure() && (Clock::now() < end || all_orders().size() < extent_.sagas));
    if (restores && !HasFailure()) {
      loads_.front().place(10);
      restore_payment(scene_);
      ++inflicted_[database_restored];
      expect_sound();
    }
    for (const auto& violation : watch.violations()) ADD_FAILURE() << violation;
    EXPECT_GT(watch.looks(), 0U);
    tell(watch.looks());
  }

  /// Orders come in, and each group has each of its faults, in an order of its own, beside the other groups.
  void round(std::mt19937_64& random) {
    std::atomic<bool> over = false;
    std::vector<std::future<void>> customers;
    for (auto& load : loads_)
      customers.push_back(std::async(std::launch::async, [&] {
        while (!over) {
          load.place(extent_.at_once, std::chrono::minutes(2));
          const auto end = Clock::now() + extent_.customers_patience;
          std::string status;
          do {
            std::this_thread::sleep_for(std::chrono::seconds(1));
            status = load.status(load.orders().back().id);
          } while (!over && status != "confirmed" && status != "rejected" && Clock::now() < end);
        }
      }));
    const auto end = Clock::now() + extent_.round;
    std::vector<std::future<void>> groups;
    for (const auto& faults : groups_)
      groups.push_back(std::async(std::launch::async, [&, own = std::mt19937_64(random())]() mutable {
        do inflict_all(faults, own);
        while (!faults.empty() && Clock::now() < end);
      }));
    wait_for(groups);
    over = true;
    wait_for(customers);
  }
  void inflict_all(std::vector<Fault> faults, std::mt19937_64& random) {
    std::ranges::shuffle(faults, random);
    for (const auto& fault : faults) {
      const auto begin = Clock::now();
      fault.inflict(scene_, random);
      if (std::getenv("QUADRILLE_CHAOS_TELL") != nullptr)
        std::cout << std::chrono::duration<double>(Clock::now() - begin).count() << " s " << fault.name << std::endl;
      {
        const std::scoped_lock lock(mutex_);
        ++inflicted_[fault.name];
      }
      std::this_thread::sleep_for(extent_.between_faults);
    }
  }
  static void wait_for(std::vector<std::future<void>>& all) {
    for (auto& one : all) try {
        one.get();
      } catch (const std::exception& error) {
        ADD_FAILURE() << error.what();
      }
  }

  [[nodiscard]] std::vector<shop::Order> all_orders() const {
    std::vector<shop::Order> orders;
    for (const auto& load : loads_) orders.insert(orders.end(), load.orders().begin(), load.orders().end());
    return orders;
  }

  void expect_sound() {
    const auto orders = all_orders();
    const bool loses_data = scene_.system().cluster().size() == 1;
    const auto quiet = [&] {
      try {
        if (shop::await_quiet(scene_.system(), orders.size(), std::chrono::seconds(40)) &&
            shop::audit(scene_.system(), opening_, orders).empty() && shop::unpublished(scene_.system()) == 0)
          return true;
      } catch (const Error& error) {
        std::cout << "the stream is not readable: " << error.what() << std::endl;
      }
      if (loses_data) std::cout << "not settled; running quadrille recover:\n" << run_recover(scene_).output;
      return false;
    };
    const bool settled = embedded::await(quiet, extent_.patience);
    EXPECT_TRUE(settled) << "work is still pending after the timeout";
    for (const auto& violation : shop::audit(scene_.system(), opening_, orders)) ADD_FAILURE() << violation;
    if (settled) expect_exact_tables();
    if (!settled) describe_stall();
    for (const auto& [name, end] : scene_.system().ended())
      ADD_FAILURE() << name << " stopped with exit code " << end.code << ":\n" << embedded::tail(end.log);
    ++audits_;
  }

  void expect_exact_tables() {
    pqxx::connection connection(scene_.database("bookkeeper"));
    pqxx::transaction<pqxx::isolation_level::repeatable_read> work(connection);
    const auto column = [&](const std::string& query) {
      std::multiset<std::string> values;
      for (const auto& row : work.exec(query)) values.insert(row[0].c_str());
      return values;
    };
    const auto events = column("SELECT type || ' ' || key FROM quadrille.events WHERE category = 'bookkeeper'");
    EXPECT_GE(events.size(), 2 * all_orders().size()) << "each order has a start and an end";
    for (const auto& finding : bookkeeper::audit(events, column)) ADD_FAILURE() << finding;
  }

  void describe_stall() {
    auto& system = scene_.system();
    for (const auto* participant : participants)
      for (int instance = 0; instance < instances; ++instance)
        std::cout << participant << " " << instance << ":\n" << embedded::tail(system.log(participant, instance)) << "\n";
    const jetstream::ServerApi api({.url = system.nats_url("deployer"), .client_name = "deployer"});
    std::cout << api.request({"$JS.API.CONSUMER.LIST.EVT", {}, ""}, std::chrono::seconds(30)).value_or("") << "\n"
              << shop::unpublished(system) << " recorded events are not in the stream\n";
  }

  void tell(std::size_t looks) {
    const auto ends = shop::ends(scene_.system());
    std::size_t faults = 0;
    for (const auto& [name, count] : inflicted_) faults += count;
    const auto line = [](const std::string& what, std::size_t count) {
      std::cout << "| " << std::left << std::setw(40) << what << " | " << std::right << std::setw(7) << count << " |\n";
    };
    line("sagas", ends.completed + ends.cancelled());
    line("completed", ends.completed);
    line("cancelled", ends.cancelled());
    line("full audits", audits_);
    line("live checks of money and stock", looks);
    line("faults", faults);
    for (const auto& [name, count] : inflicted_) line(name, count);
    std::cout << std::flush;
  }

  const Extent extent_ = Extent::asked_for();
  embedded::TemporaryFolder folder_;
  Scene scene_;
  std::vector<std::vector<Fault>> groups_;
  shop::Opening opening_ = enough_for_long();
  std::vector<shop::Load> loads_;
  std::mutex mutex_;
  std::map<std::string, std::size_t> inflicted_;
  std::size_t audits_ = 0;
};

TEST_F(Chaos, LosesDoublesAndReordersNothing) { run(20261203); }

class ChaosOnACluster : support::ProductionNats, public Chaos {
 protected:
  ChaosOnACluster() : Chaos({.nats_servers = 3}) {}
};

TEST_F(ChaosOnACluster, LosesDoublesAndReordersNothing) { run(20261217); }

}  // namespace
}  // namespace quadrille::chaos
