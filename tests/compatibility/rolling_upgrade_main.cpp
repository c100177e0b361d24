// rolling-upgrade EXAMPLE OLD_TREE: upgrades an example under load. tests/campaigns/rolling-upgrade builds and runs it.
#include "compatibility/card_upgrade.hpp"
#include "compatibility/pending_upgrade.hpp"
#include "compatibility/rollout.hpp"
#include "load/audit.hpp"
#include "local_servers/embedded/probe.hpp"
#include "support/program.hpp"

#include <atomic>
#include <deque>
#include <future>
#include <iostream>
#include <thread>

namespace quadrille {
namespace {

namespace fs = std::filesystem;

class RollingUpgrade {
 public:
  explicit RollingUpgrade(const fs::path& old)
      : rollout_(shop::shop_services, {old / "build/dev/bin", old / "migrations", root() / "migrations"}) {
    for (auto& [name, cents] : opening_.cents_by_customer) cents *= cents > 100'00 ? 10'000 : 1;
    for (auto& [name, pieces] : opening_.pieces_by_item) pieces *= pieces > 5 ? 10'000 : 1;
    shop::open_shop(system_, opening_);
  }

  /// Returns what went wrong.
  std::vector<std::string> run() {
    rollout_.start_old_instances();
    std::deque<shop::Load> loads;
    for (int client = 0; client < 4; ++client) loads.emplace_back(system_, opening_, client, client % 2);
    std::atomic<bool> over = false;
    std::vector<std::future<void>> clients;
    for (auto& load : loads)
      clients.push_back(std::async(std::launch::async, [&] {
        for (; !over; std::this_thread::sleep_for(std::chrono::milliseconds(50))) load.place(1);
      }));
    try {
      upgrade();
    } catch (const std::exception& error) {
      faults_.emplace_back(error.what());
    }
    over = true;
    for (auto& client : clients) client.get();
    std::vector<shop::Order> orders;
    for (const auto& load : loads) orders.insert(orders.end(), load.orders().begin(), load.orders().end());
    if (!shop::await_quiet(system_, orders.size(), std::chrono::minutes(2)))
      faults_.emplace_back("not every saga ended");
    std::ranges::copy(shop::audit(system_, opening_, orders), std::back_inserter(faults_));
    std::cout << orders.size() << " sagas audited\n";
    return faults_;
  }

 private:
  void upgrade() {
    observe("old instances");
    rollout_.deploy(root() / "tests/contracts/shop");
    for (const auto& service : system_.services()) {
      rollout_.upgrade(service.participant);
      observe(service.participant + " is upgraded");
    }
  }

  /// Sagas have to end in every phase, and no instance may stop or park a message.
  void observe(const std::string& phase) {
    const auto ended = [this] {
      const auto ends = shop::ends(system_);
      return ends.completed + ends.cancelled();
    };
    const auto before = ended();
    std::this_thread::sleep_for(std::chrono::seconds(8));  // partitions move, and housekeeping runs
    const auto during = ended() - before;
    std::cout << phase << ": " << during << " sagas ended" << std::endl;
    if (during == 0) faults_.push_back(phase + ": no saga ended");
    for (const auto& [name, end] : system_.ended())
      faults_.push_back(phase + ": " + name + " stopped:\n" + embedded::tail(end.log));
    for (const auto& service : system_.services())
      for (const auto& message : shop::parked(system_, service.participant))
        faults_.push_back(phase + ": " + service.participant + " parked a message: " + message.reason);
  }

  Rollout rollout_;
  dev::System& system_ = rollout_.system();
  shop::Opening opening_ = shop::usual_opening();
  std::vector<std::string> faults_;
};

}  // namespace
}  // namespace quadrille

int main(int argc, char** argv) {
  try {
    const std::string example = argc == 3 ? argv[1] : "";
    if (example != "shop" && example != "card" && example != "pending")
      throw std::runtime_error("usage: rolling-upgrade shop|card|pending OLD_TREE");
    const auto faults = example == "shop"      ? quadrille::RollingUpgrade(argv[2]).run()
                        : example == "pending" ? quadrille::upgrade_pending(argv[2])
                                               : quadrille::upgrade_card(argv[2]);
    for (const auto& fault : faults) std::cout << fault << "\n";
    return faults.empty() ? 0 : 1;
  } catch (const std::exception& error) {
    std::cerr << error.what() << "\n";
    return 2;
  }
}
