#pragma once

#include "core/hex.hpp"
#include "local_servers/dev/system.hpp"
#include "meters/audit_events.pb.h"
#include "support/program.hpp"
#include "support/shared_postgres.hpp"
#include "system/traffic/sensor.hpp"

#include <gtest/gtest.h>
#include <pqxx/pqxx>

#include <iostream>
#include <map>
#include <string>
#include <vector>

namespace quadrille {

/// The participants of meters_main.cpp on real servers. A reading is imported, booked by ledger and checked by audit.
class MeterSystem : public testing::Test {
 protected:
  MeterSystem() {
    sensor_.create_stream();
    system_.start_all();
    system_.await_all_ready();
  }
  void TearDown() override {
    if (HasFailure()) std::cerr << embedded::tail(system_.log("ledger")) << embedded::tail(system_.log("audit"));
  }

  void stop(const std::string& participant) { ASSERT_EQ(system_.process(participant).stop(), 0); }

  /// Publishes a reading that has to be applied once.
  void publish(const std::string& meter, const std::string& account, std::uint32_t number, const std::string& id = "",
               const std::string& note = "") {
    sensor_.publish({{"meter", meter}, {"account", account}, {"number", number}, {"note", note}}, id);
    expected_[meter].push_back(number);
    ++total_;
  }

  /// Fails when no participant has recorded an event for some seconds, however long the whole takes.
  testing::AssertionResult has_recorded_all(const std::string& participant) {
    constexpr std::chrono::seconds patience{15};  // a receiver notices a silent consumer after ten
    const auto progress = [&] { return count("ledger", "events") + count("audit", "events"); };
    const auto recorded = [&] { return count(participant, "events WHERE category = '" + participant + "'"); };
    for (auto before = progress(); recorded() < total_; before = progress()) {
      const auto has_moved = [&] { return progress() > before || recorded() >= total_; };
      if (!embedded::await(has_moved, patience))
        return testing::AssertionFailure() << participant << " stands at " << recorded() << " of " << total_;
      std::this_thread::sleep_for(std::chrono::milliseconds(100));  // counting takes time from the participants
    }
    return testing::AssertionSuccess();
  }

  /// A repeated reading would be applied before the last one of its meter, so nothing needs to be waited for after it.
  void expect_each_applied_once_in_order() {
    ASSERT_TRUE(has_recorded_all("audit"));
    std::map<std::string, std::vector<std::uint32_t>> applied;
    std::map<std::string, std::uint32_t> counts;
    for (const auto& row :
         query("audit", "SELECT encode(payload, 'hex') FROM quadrille.events ORDER BY key, version")) {
      meters::Checked checked;
      ASSERT_TRUE(checked.ParseFromString(hex_decode(row[0].c_str()).value_or("")));
      const auto place = ++counts[checked.account()];
      ASSERT_EQ(checked.place(), place) << "the order of account " << checked.account();
      ASSERT_EQ(checked.count(), place) << "the state of account " << checked.account();
      applied[checked.meter()].push_back(checked.number());
    }
    EXPECT_EQ(applied, expected_);
    EXPECT_EQ(count("ledger", "events"), 2 * total_) << "a copy and a booking of each reading";
  }

  pqxx::result query(const std::string& participant, const std::string& statement) {
    auto& connection = connections_.try_emplace(participant, system_.owner_url(participant)).first->second;
    return pqxx::nontransaction(connection).exec(statement);
  }
  int count(const std::string& participant, const std::string& rows) {
    return query(participant, "SELECT count(*) FROM quadrille." + rows)[0][0].as<int>();
  }

  embedded::TemporaryFolder folder_;
  dev::System system_{support::on_shared_server(
      {.folder = folder_.path(),
       .services = {{"ledger", binaries() / "meters", {{"QUADRILLE_PARTICIPANT", "ledger"}}},
                    {"audit", binaries() / "meters", {{"QUADRILLE_PARTICIPANT", "audit"}}}}})};
  Sensor sensor_{system_.nats_url("")};

 private:
  std::map<std::string, pqxx::connection> connections_;
  std::map<std::string, std::vector<std::uint32_t>> expected_;
  int total_ = 0;
};

}  // namespace quadrille
