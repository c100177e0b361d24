// Machines whose clocks are wrong, or set while they work.
#include "core/envelope.hpp"
#include "jetstream/jetstream_broker.hpp"
#include "local_servers/dev/system.hpp"
#include "local_servers/embedded/nats_server.hpp"
#include "local_servers/embedded/probe.hpp"
#include "replay/traffic/ndjson.hpp"
#include "support/happened.hpp"
#include "support/places.hpp"
#include "support/shared_postgres.hpp"
#include "support/tcp_link.hpp"

#include <gtest/gtest.h>
#include <httplib.h>
#include <pqxx/pqxx>

#include <cstdint>
#include <fstream>

namespace quadrille {
namespace {

using namespace std::chrono_literals;

void set_ahead(const std::filesystem::path& clock, std::chrono::nanoseconds ahead) {
  const std::int64_t count = ahead.count();
  std::fstream(clock, std::ios::in | std::ios::out).write(reinterpret_cast<const char*>(&count), sizeof count);
}

/// What has a program go by that clock.
std::map<std::string, std::string> skewed_by(const std::filesystem::path& clock) {
  return {{"LD_PRELOAD", binaries() / "libskewed-clock.so"},
          {"QUADRILLE_SKEWED_CLOCK", clock},
          {"ASAN_OPTIONS", "verify_asan_link_order=0"}};
}

// nats.c waits by the machine's clock.
TEST(ClockSetBack, KeepsNothingBackThatIsToBeSent) {
  const embedded::TemporaryFolder folder;
  const embedded::NatsServer nats({.folder = folder.path() / "nats"});
  const auto events = folder.path() / "events";
  const auto clock = folder.path() / "clock";
  const auto log = folder.path() / "log";
  constexpr int count = 30'000;
  {
    std::ofstream lines(events);
    for (int i = 0; i < count; ++i) lines << traffic::to_ndjson(support::happened(std::to_string(i), 1)) << "\n";
    std::ofstream(clock) << std::string(sizeof(std::int64_t), '\0');
  }
  const auto programs = binaries();
  embedded::ChildProcess publishing({.arguments = {programs / "quadrille", "republish", "--file", events, "--target",
                                                   nats.url(), "--prefix", "scratch", "--pace", "max"},
                                     .environment = skewed_by(clock),
                                     .output = log});
  const auto end = std::chrono::steady_clock::now() + 5min;  // the fault would hold the events for a day
  std::optional<int> exit_code;
  for (int jumps = 0; !exit_code && std::chrono::steady_clock::now() < end; ++jumps) {
    if (jumps < 10) {  // then it stays right: another jump ahead would let go what the last one back has kept
      set_ahead(clock, 24h);
      std::this_thread::sleep_for(2ms);
      set_ahead(clock, 0h);
    }
    exit_code = publishing.wait(100ms);
  }
  EXPECT_EQ(exit_code, 0) << embedded::tail(log);
  EXPECT_NE(embedded::tail(log).find("30000 events published"), std::string::npos) << embedded::tail(log);
}

// No heartbeat ends the reader's wait, because the server has lost its consumer. The tracker reads in the same way.
TEST(ClockSetBack, DuringAnOutageStopsNoReaderOfAStream) {
  const embedded::TemporaryFolder folder;
  embedded::NatsServer nats({.folder = folder.path() / "nats"});
  const auto clock = folder.path() / "clock";
  const auto log = folder.path() / "log";
  std::ofstream(clock) << std::string(sizeof(std::int64_t), '\0');
  const auto publish = [&](std::uint64_t version, const std::string& name) {
    auto event = support::happened("one", version);
    event.type = "test." + name;
    const auto message = to_message(event);
    const auto broker = jetstream::connect({.url = nats.url()});
    broker->ensure({});
    ASSERT_EQ(broker->publish(std::span(&message, 1)).at(0), Published::stored);
  };
  const auto shows = [&](const std::string& name) {
    return embedded::await([&] { return embedded::tail(log).find(name) != std::string::npos; }, 1min);
  };
  publish(1, "Before");
  set_ahead(clock, 24h);
  const embedded::ChildProcess reader(
      {.arguments = {binaries() / "quadrille", "replay", "--saga", "saga", "--follow", "--nats-url", nats.url()},
       .environment = skewed_by(clock),
       .output = log});
  ASSERT_TRUE(shows("Before")) << embedded::tail(log);
  nats.kill();
  set_ahead(clock, 0h);
  nats.start();
  publish(2, "After");
  EXPECT_TRUE(shows("After")) << embedded::tail(log);
}

/// The shop's participant order, with a clock that starts one day ahead.
dev::System::Options order_a_day_ahead(const std::filesystem::path& clock) {
  std::ofstream(clock) << std::string(sizeof(std::int64_t), '\0');
  set_ahead(clock, 24h);
  auto services = shop::shop_services(binaries());
  std::erase_if(services, [](const auto& spec) { return spec.participant != "order"; });
  services.front().environment = skewed_by(clock);
  return support::on_shared_server({.folder = clock.parent_path(), .services = std::move(services)});
}

void place_an_order(dev::System& system) {
  httplib::Client client(system.http("order"));
  client.set_read_timeout(60);
  const auto answer =
      client.Post("/orders", {{"Idempotency-Key", "one"}},
                  R"({"customer_id":"ada","item":"clock","quantity":1,"amount_cents":1900})", "application/json");
  ASSERT_TRUE(answer);
  ASSERT_EQ(answer->status, 201) << answer->body;
}

// The pings of nats.c pause for a day.
TEST(ClockSetBack, HidesNoSilentConnection) {
  const embedded::TemporaryFolder folder;
  const auto clock = folder.path() / "clock";
  support::TcpLink link;
  auto options = order_a_day_ahead(clock);
  options.nats_through["order"] = link.port();
  dev::System system(std::move(options));
  link.lead_to(system.nats().port());
  system.start("order");
  system.await_ready("order");
  set_ahead(clock, 0h);
  link.silence_existing();
  ASSERT_NO_FATAL_FAILURE(place_an_order(system));
  pqxx::connection connection(system.owner_url("order"));
  const auto published = [&] { return pqxx::nontransaction(connection).exec("SELECT FROM quadrille.outbox").empty(); };
  EXPECT_FALSE(published());
  EXPECT_TRUE(embedded::await(published, 4min)) << embedded::tail(system.log("order"));
}

// Only a timer triggers a renewal, so this fails if timed waits use the wall clock. See QuadrilleSteadyWaits.cmake.
TEST(ClockSetBack, DelaysNoRenewalOfALease) {
  const embedded::TemporaryFolder folder;
  const auto clock = folder.path() / "clock";
  dev::System system(order_a_day_ahead(clock));
  system.start("order");
  system.await_ready("order");
  pqxx::connection connection(system.owner_url("order"));
  const auto expiry = [&] {
    return pqxx::nontransaction(connection)
        .exec("SELECT concat(max(expires_at)) FROM quadrille.leases")[0][0]
        .as<std::string>();
  };
  for (int jump = 0; jump < 2; ++jump) {  // a jump between two waits would affect neither
    for (const auto ahead : {0h, 24h}) {
      set_ahead(clock, ahead);
      const auto before = expiry();
      ASSERT_TRUE(embedded::await([&] { return expiry() != before; }, 1min)) << "ahead by " << ahead.count() << " h";
    }
  }
}

TEST(ClockAhead, ArmsNoDeadlineLate) {
  const embedded::TemporaryFolder folder;
  dev::System system(order_a_day_ahead(folder.path() / "clock"));
  system.start("order");
  system.await_ready("order");
  ASSERT_NO_FATAL_FAILURE(place_an_order(system));
  pqxx::connection connection(system.owner_url("order"));
  const auto armed =
      pqxx::nontransaction(connection).exec("SELECT due_at > now() + interval '16 minutes' FROM quadrille.deadlines");
  ASSERT_EQ(armed.size(), 1);
  EXPECT_FALSE(armed[0][0].as<bool>()) << "the customer is to hear within a quarter of an hour";
}

}  // namespace
}  // namespace quadrille
