#include "support/raw_client.hpp"
#include "system/http_api/licence.hpp"

#include <future>

namespace licence {
namespace {

struct BlockingSales : Sales {
  Paid book(const TransferNotice&, Step&) override {
    ++begun;
    released.wait();
    return {};
  }
  std::atomic<int> begun = 0;
  std::promise<void> release;
  std::shared_future<void> released = release.get_future().share();
};

using Overload = Shop;

TEST_F(Overload, CommandWhoseClientLeavesWhileItWaitsForAStepLimitIsNotBegun) {
  BlockingSales sales;
  settings_.step_limits["Book"].concurrency = 1;
  edge_.command<TransferNotice>("/book", "Book");
  Stall::start(sales);
  for (const std::string id : {"1", "2"}) {
    EXPECT_EQ(post("/sales", nlohmann::json{{"sale_id", id}}.dump()).status, 201);
    EXPECT_TRUE(reaches(id, "Bought Requested"));
  }
  const auto book = [&](const std::string& id) {
    const auto body = nlohmann::json{{"sale_id", id}}.dump();
    quadrille::support::RawClient client(port_);
    EXPECT_TRUE(client.say("POST /book HTTP/1.1\r\nConnection: close\r\nIdempotency-Key: " + id +
                           "\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body));
    return client;
  };
  const auto has_jobs = [&](const std::string& count) {
    return quadrille::eventually([&] {
      return get("/metrics").body.find("jobs_queued{participant=\"counter\"} " + count + "\n") != std::string::npos;
    });
  };
  const auto* const applied = "SELECT count(*) FROM quadrille.applied WHERE version = 2";
  EXPECT_TRUE(quadrille::eventually([&] { return as_owner(applied) == "2"; }));
  EXPECT_TRUE(has_jobs("0"));
  auto staying = book("1");
  EXPECT_TRUE(quadrille::eventually([&] { return sales.begun == 1; }));
  auto leaving = book("2");
  leaving.end();
  EXPECT_TRUE(has_jobs("2"));
  std::this_thread::sleep_for(std::chrono::milliseconds(150));  // at least the grace period
  sales.release.set_value();
  EXPECT_THAT(staying.hear(), ::testing::StartsWith("HTTP/1.1 201 "));
  EXPECT_THAT(leaving.hear(), ::testing::StartsWith("HTTP/1.1 503 "));
  EXPECT_EQ(sales.begun, 1);
  auto again = book("2");
  EXPECT_THAT(again.hear(), ::testing::StartsWith("HTTP/1.1 201 ")) << "its key is not used up";
  stop();
}

TEST_F(Overload, RefusedReadsAreCountedAndProbesNeedNoConnection) {
  postgres_.connections = settings_.database_connections = 2;
  edge_.list<stall::Text>("/list", "SELECT 'a' AS text ORDER BY 1");
  start();
  std::vector<std::future<int>> lists(2);
  {
    std::vector<std::unique_ptr<quadrille::Transaction>> all_connections;
    for (int i = 0; i < 2; ++i) all_connections.emplace_back(store_->begin())->sql("SELECT 1", {});
    const auto ready = body_of("/ready");
    EXPECT_EQ(ready["database"], "ok") << "a probe that waits for the pool reports that it is used up";
    for (auto& list : lists) list = std::async(std::launch::async, [&] { return get("/list").status; });
    const std::string series = R"(http_requests_refused_total{participant="counter",route="GET /list"} 1)";
    EXPECT_TRUE(quadrille::eventually([&] { return get("/metrics").body.find(series) != std::string::npos; }));
  }
  EXPECT_EQ(std::max(lists[0].get(), lists[1].get()), 503);
}

}  // namespace
}  // namespace licence
