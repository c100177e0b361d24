// The shop on a NATS cluster of three: kill -9 of the server that leads the stream while sagas run, then its return.
// Every saga ends, nothing is lost, doubled or reordered.
#include "jetstream/server_api.hpp"
#include "local_servers/embedded/probe.hpp"
#include "shop_fixture.hpp"
#include "support/cluster_faults.hpp"

#include <httplib.h>
#include <nlohmann/json.hpp>

#include <future>
#include <thread>

namespace quadrille {
namespace {

class InstalledCluster : public ShopFixture {
 protected:
  InstalledCluster() : ShopFixture({.nats_servers = 3}) {}

  nlohmann::json stream(const std::string& name) {
    const jetstream::ServerApi api({.url = system_.cluster().url(), .client_name = "observer"});
    const auto answer = api.request({"$JS.API.STREAM.INFO." + name, {}, ""}, std::chrono::seconds(5));
    return answer ? nlohmann::json::parse(*answer) : nlohmann::json();
  }
};

TEST_F(InstalledCluster, CausesAWarningOnlyIfItsVersionLosesMessages) {
  system_.start("order");
  system_.await_ready("order");
  const auto status = httplib::Client("127.0.0.1", system_.cluster().monitor_port(0)).Get("/varz");
  ASSERT_TRUE(status);
  const bool is_old = nlohmann::json::parse(status->body).value("version", "").starts_with("2.9.");
  const auto warns = [&] {
    return content(system_.log("order")).find("nats-server 2.9 can drop") != std::string::npos;
  };
  EXPECT_TRUE(!is_old || embedded::await(warns, std::chrono::seconds(30)));
  EXPECT_EQ(warns(), is_old);
}

class ShopOnACluster : support::ProductionNats, public InstalledCluster {};

TEST_F(ShopOnACluster, EndsEverySagaThoughTheStreamsLeaderDiesTwice) {
  const auto seed = test_seed(20261203);
  system_.start_all();
  system_.await_all_ready();
  for (const auto* name : {"EVT", "KV_quadrille_contracts"})
    EXPECT_TRUE(embedded::await([&] { return stream(name)["config"]["num_replicas"] == 3; }, std::chrono::seconds(30)))
        << stream(name);
  shop::Load load(system_, opening_, seed);
  auto placed = std::async(std::launch::async, [&] { load.place(300); });
  for (int round = 0; round < 2; ++round) {
    std::this_thread::sleep_for(std::chrono::milliseconds(700));  // the moment of death is the test's input
    support::kill_stream_leader(system_.cluster());
  }
  placed.get();
  expect_sound(load, std::chrono::seconds(120));
  EXPECT_EQ(content(system_.log("order")).find("nats-server 2.9 can drop"), std::string::npos);
}

}  // namespace
}  // namespace quadrille
