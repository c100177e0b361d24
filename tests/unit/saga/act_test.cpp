#include "operations/saga/act.hpp"

#include "http/http_server.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>

namespace quadrille::saga {
namespace {

/// A tracker that lets two steps of a saga be tried again, and knows of the first `there` of them when it is asked to.
class ScriptedTracker {
 public:
  explicit ScriptedTracker(int there) : left_(there) {
    server_.get_below("/api/sagas", [](const http::Request&) {
      return http::Response{200,
                            R"({"parts":[{"part":"main","can":[
        {"act":"retry","allowed":true,"reason":"payment failed","participant":"payment","message_id":"m1"},
        {"act":"retry","allowed":true,"reason":"order waits for it","participant":"order","message_id":"m2"}]}]})",
                            "application/json",
                            {}};
    });
    server_.post("/api/acts", [this](const http::Request&) {
      if (left_-- > 0) return http::Response{200, "{}", "application/json", {}};
      return http::Response{404, R"({"title":"Not there"})", "application/problem+json", {}};
    });
    port_ = server_.start("127.0.0.1:0", "http");
  }
  [[nodiscard]] std::vector<std::string> retry() const {
    const TrackerClient client("http://127.0.0.1:" + std::to_string(port_), "token", "");
    return act(client, "saga", {.name = "retry", .who = "ada", .why = "it is mended", .outcome = ""});
  }

 private:
  std::atomic<int> left_;
  http::HttpServer server_;
  int port_ = 0;
};

TEST(RetryOfASaga, TellsEachThingDone) {
  EXPECT_THAT(ScriptedTracker(2).retry(), testing::ElementsAre("retry: payment failed", "retry: order waits for it"));
}

TEST(RetryOfASaga, GoesOnWhereTheFirstHasLedOnToTheNext) {
  EXPECT_THAT(ScriptedTracker(1).retry(), testing::ElementsAre("retry: payment failed"));
}

TEST(RetryOfASaga, FailsWhereNothingIsThere) { EXPECT_THROW(static_cast<void>(ScriptedTracker(0).retry()), NotThere); }

}  // namespace
}  // namespace quadrille::saga
