#pragma once

#include "kiosk/kiosk.steps.hpp"
#include "support/patterns/make.hpp"
#include "system/patterns/real_calls.hpp"

#include <list>

namespace patterns {

/// Runs a function as a step of the kiosk, on real servers.
class ScriptedSales : public PatternSystem {
 protected:
  static constexpr int sales = 80;
  /// Returns whether the sale is charged.
  using Code = std::function<bool(Step&, int sale)>;

  void SetUp() override {
    prepare({"kiosk"});
    create("CREATE TABLE sales (id int PRIMARY KEY); CREATE TABLE tally AS SELECT 0 AS n");
  }
  void create(const std::string& statements) {
    sql("kiosk", statements + "; GRANT ALL ON ALL TABLES IN SCHEMA public TO PUBLIC");
  }

  struct Scripted : kiosk::steps::Kiosk {
    kiosk::Opened open(const kiosk::OpenSale& sale, Step& step) override {
      if (on_open) on_open(step, std::stoi(sale.id()));
      return {};
    }
    kiosk::Refunded refund(const kiosk::SoldOut&, Step&) override { return {}; }
    kiosk::Mailed mail(const kiosk::Shipped&, Step&) override { return {}; }
    kiosk::Returned take_back(const kiosk::ReturnItem&, Step&) override { return {}; }
    ChargeResult charge(const kiosk::Opened& sale, Step& step) override {
      if (on_charge(step, std::stoi(sale.id()))) return kiosk::Charged{};
      return kiosk::Declined{};
    }
    ShipResult ship(const kiosk::Charged&, Step&) override { return kiosk::SoldOut{}; }
    Code on_open;
    Code on_charge;
  };

  [[nodiscard]] std::multimap<std::string, std::string> settings_of(int instance, int port) const {
    return {{"nats-url", system_->nats_url("kiosk")},
            {"database-url", system_->service_url("kiosk")},
            {"instance", std::to_string(instance)},
            {"http", "127.0.0.1:" + std::to_string(port)}};
  }

  static void submit(Runtime& runtime, int sale) {
    const auto id = std::to_string(sale);
    EXPECT_TRUE(eventually([&] {
      try {
        return runtime.submit("Open", make<kiosk::OpenSale>("id: '" + id + "'"), id).key == id;
      } catch (const CommandRefused&) {
        return false;
      }
    }));
  }

  /// Runs the code as step Charge for a few sales, and then for the others at once. The sales go to the instances in
  /// turn. `metrics_` gets those of one instance.
  void sell(const Code& code, const Code& on_open = {}, int instances = 1) {
    Scripted service;
    service.on_charge = code;
    service.on_open = on_open;
    std::list<Runtime> runtimes;
    int port = 0;
    for (int instance = 0; instance < instances; ++instance) {
      port = embedded::free_port();
      runtimes.emplace_front(service, settings_of(instance, port)).start();
    }
    for (const auto& [first, end] : {std::pair(0, 10), std::pair(10, sales)}) {
      std::vector<std::jthread> clients;
      for (int sale = first; sale < end; ++sale)
        clients.emplace_back(
            [&runtime = *std::next(runtimes.begin(), sale % instances), sale] { submit(runtime, sale); });
      ASSERT_TRUE(records("kiosk", "Charged|Declined", end)) << runtimes.front().failure();
    }
    if (const auto answer = httplib::Client("127.0.0.1", port).Get("/metrics")) metrics_ = answer->body;
    EXPECT_FALSE(metrics_.empty());
  }

  /// The sum of the series of step Charge whose lines contain that reason.
  [[nodiscard]] int counted(const std::string& metric, const std::string& reason = "") const {
    int sum = 0;
    std::istringstream lines(metrics_);
    for (std::string line; std::getline(lines, line);)
      if (line.find(metric + "{") != std::string::npos && line.find("step=\"Charge\"") != std::string::npos &&
          line.find("reason=\"" + reason) != std::string::npos)
        sum += std::stoi(line.substr(line.rfind(' ')));
    return sum;
  }

  std::string metrics_;
};

}  // namespace patterns
