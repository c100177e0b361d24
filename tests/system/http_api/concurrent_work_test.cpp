// Steps beside other steps and programs. tests/system/engine and tests/system/patterns cover this under load.
#include "support/scripted_job.hpp"
#include "system/http_api/stall.hpp"

namespace stall {
namespace {

class ConcurrentWork : public Stall {
 protected:
  ~ConcurrentWork() override { stop(); }
  void sell_with(std::function<void(quadrille::Step&)> code) {
    seller_.code = std::move(code);
    start(seller_);
  }
  void expect_both_updates(const std::string& update) {
    sell_with([this, update](quadrille::Step& step) {
      const auto cents = step.sql("SELECT cents FROM orders WHERE id = 1", {}).at(0).at(0).value_or("");
      if (++runs_ == 1) as_owner("UPDATE orders SET cents = cents + 100 WHERE id = 1");
      step.sql(update, std::vector{std::to_string(std::stoi(cents) + 1)});
    });
    EXPECT_EQ(order("1").status, 201);
    EXPECT_TRUE(has_sold("1"));
    EXPECT_EQ(as_owner("SELECT cents FROM orders WHERE id = 1"), "111");
  }
  bool has_sold(const std::string& id) {
    return quadrille::eventually(
        [&] { return as_owner("SELECT count(*) FROM quadrille.events WHERE key = '" + id + "'") == "2"; });
  }

  struct Seller : steps::Counter {
    SellResult sell(const Placed&, quadrille::Step& step) override {
      code(step);
      return Sold{};
    }
    std::function<void(quadrille::Step&)> code;
  } seller_;
  std::atomic<int> runs_ = 0;
  std::atomic<bool> is_released_ = false;
};

TEST_F(ConcurrentWork, AWriteInAnOwnTransactionLosesNoUpdate) {
  expect_both_updates("UPDATE orders SET cents = $1 WHERE id = 1 RETURNING account");
}

TEST_F(ConcurrentWork, HangingStepsStopNoOtherSaga) {
  sell_with([this](quadrille::Step& step) {
    ++runs_;
    if (step.key() != "quick") is_released_.wait(false);
  });
  for (int hanging = 1; hanging <= 3 && !HasFailure(); ++hanging) {  // more than there are batches
    const auto id = std::to_string(hanging);
    const auto body = nlohmann::json{{"id", id}}.dump();
    EXPECT_EQ(send({.method = "POST", .path = "/orders", .headers = {{"Idempotency-Key", id}}, .body = body}).status,
              201);
    EXPECT_TRUE(HasFailure() || quadrille::eventually([&] { return runs_ >= hanging; }));
  }
  EXPECT_TRUE(HasFailure() || (order("quick").status == 201 && has_sold("quick")));
  is_released_ = true;
  is_released_.notify_all();
}

TEST_F(ConcurrentWork, ADecisionFromBeforeAnErasureIsMadeAgain) {
  as_owner("INSERT INTO quadrille.snapshot_pauses VALUES ('counter', 'erased', now())");
  start();
  for (const std::string key : {"erased", "kept"}) {
    const auto job =
        std::make_shared<quadrille::ScriptedJob>(quadrille::runtime::Job::Description{.id = key, .key = key});
    job->set_decision({{"counter", key}, 0});
    job->loaded.load({}, {}, clock_.now() - std::chrono::hours(1));
    if (service_) service_->loops().engine().submit({job});
    ASSERT_TRUE(quadrille::eventually([&] { return job->is_finished.load(); }));
    EXPECT_EQ(job->runs, key == "erased" ? 1 : 0);
  }
}

}  // namespace
}  // namespace stall
