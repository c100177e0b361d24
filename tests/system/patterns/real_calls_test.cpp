// Outside calls and copies for external services on real servers.
#include "system/patterns/real_calls.hpp"

#include "quadrille/pqxx.hpp"
#include "quadrille/testing/provider.hpp"
#include "support/campaign.hpp"
#include "support/patterns/fair/providers.hpp"
#include "support/patterns/make.hpp"

#include <gmock/gmock.h>

#include <future>
#include <random>
#include <thread>

namespace patterns {
namespace {

using namespace quadrille;
using quadrille::testing::FakeProvider;
using quadrille::testing::SagaState;
using ::testing::HasSubstr;

TEST_F(RealCalls, TheLedgerMatchesTheSagasDespiteLostAnswersAndKills) {
  const int sagas = campaign_size(60, 2000);
  provider_.inject([random = std::mt19937(1)](const std::string& key, const std::string& request) mutable {
    if (random() % 10 == 0) return FakeProvider::Fault::lose_answer;
    return request.starts_with("ticket") && std::hash<std::string>()(key) % 3 == 0 ? FakeProvider::Fault::decline
                                                                                   : FakeProvider::Fault::none;
  });
  prepare_fair();
  start({"fair"}, 2);
  const auto kill_one = [&](int victim) {
    system_->process("fair", victim).kill();
    system_->start("fair", victim);
    system_->await_ready("fair", victim);
  };
  const auto for_all = [&](const std::function<void(int)>& work, int victim) {
    std::atomic<int> next = 0;
    std::vector<std::jthread> clients(campaign_size(12, 48));
    for (auto& client : clients)
      client = std::jthread([&] {
        for (int number = next++; number < sagas; number = next++) work(number);
      });
    while (next < sagas / 2) std::this_thread::sleep_for(std::chrono::milliseconds(1));
    kill_one(victim);
  };
  // Each instance is killed while the other one takes the requests.
  const auto send = [&](const std::string& address, const char* path, const json& body) {
    eventually([&] {
      const auto answer = httplib::Client("http://" + address)
                              .Post(path, {{"Idempotency-Key", body.at("id")}}, body.dump(), "application/json");
      return answer && (answer->status == 404 || !answer->has_header("Retry-After"));
    });
  };
  for_all([&, address = system_->http("fair", 0)](
              int number) { send(address, "/Order", {{"id", std::to_string(number)}, {"seats", 2}}); },
          1);
  ASSERT_TRUE(records("fair", "Invited|Abandoned", sagas));
  for_all(
      [&, address = system_->http("fair", 1)](int number) {
        const auto id = std::to_string(number);
        send(address, "/confirmed", {{"id", id}, {"data", {{"id", id}, {"comes", number % 2 == 0}}}});
      },
      0);
  ASSERT_TRUE(records("fair", "Confirmed|Refunded|Abandoned", sagas));
  ASSERT_TRUE(eventually([&] { return sql("fair", "SELECT count(*) FROM quadrille.calls WHERE stage = 1") == 0; }));

  EXPECT_EQ(sql("fair", "SELECT count(DISTINCT saga_id) FROM quadrille.events"), sagas);
  EXPECT_GT(events("fair", "Refunded"), 0);
  EXPECT_GT(events("fair", "Repeated"), 0);
  EXPECT_EQ(provider_.balance(),
            events("fair", "Confirmed") * (fair::ticket_cents + 2 * fair::seat_cents + fair::deposit_cents));
  EXPECT_THAT(provider_.violations([&](const std::string& key) {
    return sql("fair",
               "SELECT count(*) FROM quadrille.calls c JOIN quadrille.events e ON e.key = c.aggregate COLLATE \"C\" "
               "WHERE type = 'fair.Confirmed' AND name = '" +
                   key + "'") > 0
               ? SagaState::completed
               : SagaState::cancelled;
  }),
              ::testing::IsEmpty());
}

TEST_F(RealCalls, AnUnknownCallIsShownAndSettled) {
  provider_.inject([](const std::string&, const std::string& request) {
    return request.starts_with("ticket") ? FakeProvider::Fault::lose_answer : FakeProvider::Fault::none;
  });
  prepare_fair(true);
  start({"fair", "tracker"});
  const std::string saga = json::parse(post("fair", "/Order", {{"id", "a"}}).body).at("saga_id");
  ASSERT_TRUE(eventually([&] { return entry_of(provider_, "ticket, try 1 of a").has_value(); }));
  const auto key = entry_of(provider_, "ticket, try 1 of a").value_or(FakeProvider::Entry{}).key;
  const auto shows = [&](const std::string& service, const std::string& path, const std::string& text) {
    return eventually([&] {
      const auto answer = httplib::Client("http://" + system_->http(service)).Get(path);
      return answer && answer->body.find(text) != std::string::npos;
    });
  };
  EXPECT_TRUE(shows("tracker", "/api/calls?saga=" + saga, key));
  EXPECT_TRUE(shows("fair", "/metrics", "calls_unknown{participant=\"fair\"} 1"));
  EXPECT_THAT(operate({"where", saga}).output, HasSubstr(key));
  EXPECT_TRUE(eventually([&] { return operate({"calls", "list"}).output.find(key) != std::string::npos; }));
  const std::vector<std::string> settle{"calls", "settle", "--participant",      "fair", "--key", key, "--answer",
                                        "1",     "--why",  "the provider has it"};
  ASSERT_TRUE(eventually([&] { return operate(settle).exit_code == 0; }));  // refused during an attempt
  EXPECT_TRUE(records("fair", "Paid", 1));
  EXPECT_EQ(sql("fair", "SELECT count(*) FROM quadrille.audit WHERE act = 'call:answered'"), 1);
  EXPECT_EQ(provider_.balance(), fair::ticket_cents);
}

TEST_F(RealCalls, SubmitInASnapshotNeitherOvertakesNorRepeatsACall) {
  prepare({"fair"});
  std::promise<void> calling;
  std::promise<void> answered;
  fair::Fair service;
  service.provider = [&, real = fair::provider_of(provider_)](const auto& action, const auto& key, const auto& request,
                                                              auto cents) {
    if (request == "registration of slow") {
      calling.set_value();
      answered.get_future().wait();
    }
    return real(action, key, request, cents);
  };
  Runtime runtime(
      service,
      {{"nats-url", system_->nats_url("fair")}, {"database-url", system_->service_url("fair")}, {"log-level", "warn"}});
  runtime.start();
  pqxx::connection connection(system_->service_url("fair"));
  {
    pqxx::transaction<pqxx::isolation_level::repeatable_read> work(connection);
    work.exec("SELECT 1");
    const std::jthread order([&] { runtime.submit("Order", make<fair::OrderTickets>("id: 'slow'"), "1"); });
    calling.get_future().wait();
    EXPECT_THROW(runtime.submit(in_transaction(work), "Give", make<fair::Donate>("id: 'slow'"), "2"), CommandRefused);
    answered.set_value();
  }
  std::set<std::string> saga_ids;
  for (const bool commits : {false, true}) {
    pqxx::transaction<pqxx::isolation_level::repeatable_read> work(connection);
    saga_ids.insert(runtime.submit(in_transaction(work), "Order", fair::OrderTickets(), "3").saga_id);
    commits ? work.commit() : work.abort();
    ASSERT_TRUE(
        eventually([&] { return sql("fair", "SELECT count(*) FROM quadrille.waiting WHERE kind = 'command'") == 0; }));
    EXPECT_EQ(sql("fair", "SELECT count(*) FROM quadrille.calls WHERE stage = 2"), commits ? 0 : 1)
        << "the call of a command that was rolled back is listed";
  }
  EXPECT_EQ(saga_ids.size(), 1U);
  EXPECT_EQ(std::ranges::count_if(provider_.ledger(),
                                  [](const auto& entry) { return entry.request.starts_with("registration"); }),
            2);
}

TEST_F(RealCalls, EveryCallOfASubmitThatDidNotCommitIsListed) {
  prepare({"fair"});
  struct Service : fair::Fair {
    std::atomic<bool> busy = false;
    fair::Ordered order(const fair::OrderTickets& command, Step& step) override {
      auto ordered = Fair::order(command, step);
      if (busy) throw Error(Disposition::retry, "busy");
      return ordered;
    }
  } service;
  auto& busy = service.busy;
  service.provider = [](const auto&, const auto&, const auto&, auto) { return true; };
  Runtime runtime(service, {{"nats-url", system_->nats_url("fair")}, {"database-url", system_->service_url("fair")}});
  runtime.start();
  pqxx::connection connection(system_->service_url("fair"));
  const auto submit = [&](const std::string& id, bool commits, int seats = 0) {
    pqxx::work work(connection);
    runtime.submit(in_transaction(work), "Order",
                   make<fair::OrderTickets>("id: '" + id + "' seats: " + std::to_string(seats)), id);
    if (commits) work.commit();
  };
  submit("busy", false);
  busy = true;
  EXPECT_THROW(submit("busy", false), Error);
  busy = false;
  submit("changed", false, 1);
  submit("changed", true, 2);
  submit("committed", false);
  submit("committed", true);
  const auto listed = [&](const std::string& id) {
    EXPECT_TRUE(
        eventually([&] { return sql("fair", "SELECT count(*) FROM quadrille.waiting WHERE kind = 'command'") == 0; }));
    return sql("fair", "SELECT count(*) FROM quadrille.calls WHERE stage = 2 AND aggregate = '" + id + "'");
  };
  EXPECT_EQ(listed("busy"), 1);
  EXPECT_EQ(listed("changed"), 1);
  EXPECT_EQ(listed("committed"), 0);
  for (const std::string id : {"busy", "changed"})
    EXPECT_GT(sql("fair", "SELECT count(*) FROM quadrille.calls WHERE position('" + id +
                              "' IN command || ended_command) > 0 AND aggregate = '" + id + "'"),
              0)
        << "only the command tells erasure whom the calls are about";
  submit("busy", false);
  EXPECT_EQ(listed("busy"), 1);
}

TEST_F(RealCalls, ARejectedCopyBlocksNothingElseAndALostOneIsRecovered) {
  prepare({"billing"});
  store_ = std::make_unique<jetstream::ServerApi>(store_login());
  store_api("CREATE.STORE", {{"name", "STORE"}, {"subjects", {"store.events"}}});
  json pack{{"name", "PACK"}, {"subjects", {"store.pack"}}, {"max_msgs", 1}, {"discard", "new"}};
  store_api("CREATE.PACK", pack);
  start({"billing"});
  for (const int order : {1, 2}) store_publishes("basket.bought", order);
  ASSERT_TRUE(records("billing", "StepStuck", 1));
  EXPECT_THAT(operate({"parked", "list"}).output, HasSubstr("rejects the message: maximum messages exceeded"));
  for (const int order : {1, 2}) store_publishes("parcel.packed", order);
  EXPECT_TRUE(records("billing", "Closed", 2));

  pack["max_msgs"] = -1;
  store_api("UPDATE.PACK", pack);
  ASSERT_TRUE(records("billing", "StepResumed", 1));
  EXPECT_EQ(copies(), 2U);

  // A stream that is older than an event, and lacks its copy, has lost it.
  store_api("DELETE.PACK", nullptr);
  store_api("CREATE.PACK", pack);
  sql("billing", "UPDATE quadrille.events SET recorded_at = now() WHERE type = 'retail.Billed' AND key = '2'");
  const std::vector<std::string> recover{
      "recover",        "tests/support/patterns/retail", "-I",         "tests/support/patterns",     "--apply",
      "--database-url", system_->owner_url("billing"),   "--nats-url", system_->nats_url("deployer")};
  EXPECT_THAT(tool(recover).output, HasSubstr("1 copies for external services were missing"));
  EXPECT_TRUE(eventually([&] { return copies() == 1; }));
  EXPECT_THAT(tool(recover).output, ::testing::Not(HasSubstr("copies for external")));
}

TEST_F(RealCalls, PageOfLargeRejectedEventsHidesNoLaterOne) {
  start({"baskets"});
  store_ = std::make_unique<jetstream::ServerApi>(store_login());
  auto config = json::parse(store_->answer({"$JS.API.STREAM.INFO.EVT", {}, ""})).at("config");
  config["max_msg_size"] = 4000;
  store_api("UPDATE.EVT", config);
  for (int i = 0; i < 500; ++i) {
    const std::string sku(i < 45 ? 200'000 : 5000, 'x');
    ASSERT_EQ(post("baskets", "/Place", {{"id", std::to_string(i)}, {"skus", {sku}}}).status, 201);
  }
  ASSERT_TRUE(records("baskets", "StepStuck", 100)) << "the limit of such reports";
  EXPECT_TRUE(eventually([&] {
    const auto ready = httplib::Client("http://" + system_->http("baskets")).Get("/ready");
    return ready && ready->status == 503 && json::parse(ready->body).value("outbox", "") == "failing";
  }));
  config["max_msg_size"] = 50'000;
  store_api("UPDATE.EVT", config);
  EXPECT_TRUE(records("baskets", "StepResumed", 55));
}

TEST_F(RealCalls, OneRejectedEventLeavesAnInstanceReady) {
  start({"baskets"});
  store_ = std::make_unique<jetstream::ServerApi>(store_login());
  auto config = json::parse(store_->answer({"$JS.API.STREAM.INFO.EVT", {}, ""})).at("config");
  config["max_msg_size"] = 4000;
  store_api("UPDATE.EVT", config);
  EXPECT_EQ(post("baskets", "/Place", {{"id", "big"}, {"skus", {std::string(5000, 'x')}}}).status, 201);
  EXPECT_TRUE(records("baskets", "StepStuck", 1));
  EXPECT_TRUE(eventually([&] {
    const auto ready = httplib::Client("http://" + system_->http("baskets")).Get("/ready");
    return ready && ready->status == 200 && json::parse(ready->body).value("outbox", "") == "failing";
  }));
  config["max_msg_size"] = -1;
  store_api("UPDATE.EVT", config);
  EXPECT_TRUE(records("baskets", "StepResumed", 1));
}

}  // namespace
}  // namespace patterns
