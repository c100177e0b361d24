#include "http/http_server.hpp"
#include "http/request_queue.hpp"
#include "support/eventually.hpp"
#include "support/raw_client.hpp"

#include <gmock/gmock.h>

#include <future>
#include <list>
#include <thread>

namespace quadrille::http {
namespace {

/// A server whose routes have one worker each, which is blocked until release().
class BlockedServer {
 public:
  explicit BlockedServer(Limits limits) : server_({}, (limits.workers = 1, limits)) {
    const auto handler = [this, released = release_.get_future().share()](const Request&) {
      ++begun;
      released.wait();
      return Response{};
    };
    server_.post("/work", handler);
    server_.get("/work", handler);
    server_.probe("/live", [](const Request&) { return Response{}; });
    server_.on_overload([this](const Route&) { ++refused; });
    port_ = server_.start("127.0.0.1:0", "http");
  }
  ~BlockedServer() { release(); }

  support::RawClient& send(const std::string& request, const std::string& body = "") {
    auto& client = clients_.emplace_back(port_);
    EXPECT_TRUE(client.say(request + " HTTP/1.1\r\nConnection: close\r\nContent-Length: " +
                           std::to_string(body.size()) + "\r\n\r\n" + body));
    return client;
  }
  void block(const std::string& request) {
    const int before = begun;
    send(request);
    ASSERT_TRUE(eventually([&] { return begun > before; }));
  }
  void release() {
    if (!std::exchange(is_released_, true)) release_.set_value();
  }

  std::atomic<int> begun = 0;
  std::atomic<int> refused = 0;

 private:
  std::promise<void> release_;
  bool is_released_ = false;
  HttpServer server_;
  int port_ = 0;
  std::list<support::RawClient> clients_;
};

const auto is_refusal =
    testing::AllOf(testing::StartsWith("HTTP/1.1 503 "), testing::HasSubstr("\r\nRetry-After: 1\r\n"));
constexpr std::chrono::hours never{1};

TEST(HttpOverload, SurplusGets503WhileAllWorkersAreBlocked) {
  BlockedServer server({.max_queue_time = std::chrono::milliseconds(50)});
  for (const std::string request : {"POST /work", "GET /work"}) {
    server.block(request);
    for (int i = 0; i < 3; ++i) EXPECT_THAT(server.send(request).hear(), is_refusal);
  }
  EXPECT_EQ(server.begun, 2);
  EXPECT_EQ(server.refused, 6);
}

TEST(HttpOverload, QueueIsLimitedInRequestsAndBytes) {
  for (const auto& limits :
       {Limits{.max_queue_time = never, .max_queued = 2}, Limits{.most_bytes = 8 * 3000, .max_queue_time = never}}) {
    BlockedServer server(limits);
    server.block("POST /work");
    for (int i = 0; i < 7; ++i) server.send("POST /work", std::string(1000, 'x'));
    EXPECT_TRUE(eventually([&] { return server.refused == 5; }));
    server.release();
    EXPECT_TRUE(eventually([&] { return server.begun == 3; }));
  }
}

TEST(HttpOverload, RequestWhoseClientHasLeftIsNotBegun) {
  BlockedServer server({.max_queue_time = never, .max_queued = 2});
  server.block("POST /work");
  for (int i = 0; i < 3; ++i) server.send("POST /work").end();
  ASSERT_TRUE(eventually([&] { return server.refused == 1; })) << "so the other two wait";
  std::this_thread::sleep_for(std::chrono::milliseconds(150));  // at least the grace period
  server.release();
  EXPECT_TRUE(eventually([&] { return server.refused == 3; }));
  EXPECT_EQ(server.begun, 1);
  auto& half_closed = server.send("GET /work");
  half_closed.end();
  EXPECT_THAT(half_closed.hear(), testing::StartsWith("HTTP/1.1 200 ")) << "it did not have to wait";
}

TEST(HttpOverload, ProbesPassBlockedWorkersAndTheRateLimit) {
  BlockedServer server({.requests_per_second = 1});
  server.block("GET /work");
  for (int i = 0; i < 5; ++i) EXPECT_THAT(server.send("GET /live").hear(), testing::StartsWith("HTTP/1.1 200 "));
}

TEST(HttpOverload, NewestRequestGoesFirstOnlyAfterARefusal) {
  const auto later = std::chrono::steady_clock::now() + never;
  const auto order = [&](bool first_expires) {
    std::vector<int> served;
    std::promise<void> release;
    std::optional<WorkerPool> pool(std::in_place);
    RequestQueue queue(*pool, {.workers = 1, .requests = 10, .bytes = 10});
    EXPECT_FALSE(queue.add({later, 0, [released = release.get_future().share()](auto) { released.wait(); }}));
    for (const int n : {0, 1, 2, 3})
      EXPECT_TRUE(queue.add({later + n * never, 0, [&, n](auto turn) {
                               if (turn != RequestQueue::Turn::refused) served.push_back(n);
                             }}));
    if (first_expires) queue.expire(later);
    release.set_value();
    pool.reset();
    return served;
  };
  EXPECT_THAT(order(false), testing::ElementsAre(0, 1, 2, 3));
  EXPECT_THAT(order(true), testing::ElementsAre(3, 2, 1));
}

}  // namespace
}  // namespace quadrille::http
