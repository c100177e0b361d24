// A timeout that cannot overtake the trigger of a failing pivot.
#include "testing/world.hpp"
#include "turnstile.steps.hpp"

#include <gtest/gtest.h>

namespace turnstile {
namespace {

struct Booth : steps::Booth {};

struct Barrier : steps::Barrier {
  OpenResult open(const Requested& request, Step& step) override {
    if (request.id() == "called") step.call("open", [](const std::string&) {});
    if (is_jammed) throw std::runtime_error("the barrier is jammed");
    return Opened{};
  }
  bool is_jammed = true;
};

TEST(PendingWork, ATimeoutInItsStreamCancelsAFailingPivotUnlessItHasCalled) {
  Booth booth;
  Barrier barrier;
  quadrille::testing::Role booth_role{booth};
  quadrille::testing::Role barrier_role{barrier};
  quadrille::testing::World world;
  world.add(booth_role);
  world.add(barrier_role);
  const auto enter = [&](const std::string& id) {
    RequestEntry request;
    request.set_id(id);
    return world.command(request);
  };
  const auto plain = enter("plain");
  const auto called = enter("called");
  world.advance(std::chrono::seconds(21));
  barrier.is_jammed = false;
  world.advance(std::chrono::minutes(2));
  EXPECT_EQ(world.recorded(plain).back().type, "turnstile.Cancelled");
  EXPECT_EQ(world.recorded(called).back().type, "turnstile.Completed");
}

}  // namespace
}  // namespace turnstile
