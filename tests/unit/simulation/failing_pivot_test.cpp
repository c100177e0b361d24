// A timeout that cannot overtake the trigger of a failing pivot.
#include "replay/casefile/case_events.hpp"
#include "replay/casefile/report_text.hpp"
#include "replay/rerun/rerun.hpp"
#include "testing/world.hpp"
#include "turnstile.steps.hpp"

#include <gtest/gtest.h>

namespace turnstile {
namespace {

struct Booth : steps::Booth {};

struct Barrier : steps::Barrier {
  OpenResult open(const Requested& request, Step& step) override {
    if (request.id() == "called") step.call("open", [](const std::string&) {}, {.keeps_keys = std::chrono::hours(6)});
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

/// The store in memory keeps no step records, so this writes the one of the barrier's only run.
quadrille::casefile::v1::Case case_of(const std::vector<quadrille::Event>& events) {
  quadrille::casefile::v1::Case one;
  auto& header = *one.mutable_header();
  header.set_saga_id(events.front().saga_id);
  header.set_ended(true);
  for (const auto& event : events) {
    *one.add_event() = quadrille::casefile::to_recorded(event);
    if (event.type != "turnstile.Refused") continue;
    auto& record = *header.add_step_record();
    record.set_participant("barrier");
    record.set_step("Abandon");
    record.set_key(event.stream.key);
    record.set_cause_id(event.causation_id);
    record.add_event_id(event.id);
  }
  return one;
}

TEST(PendingWork, ARerunLeavesOutAPivotThatWasSkippedInItsQueue) {
  Booth booth;
  Barrier barrier;
  quadrille::testing::Role booth_role{booth};
  quadrille::testing::Role barrier_role{barrier};
  quadrille::testing::World world;
  world.add(booth_role);
  world.add(barrier_role);
  RequestEntry request;
  request.set_id("1");
  const auto saga = world.command(request);
  world.advance(std::chrono::minutes(3));
  ASSERT_EQ(world.recorded(saga).back().type, "turnstile.Cancelled");

  barrier.is_jammed = false;
  const auto report = quadrille::rerun::Rerunner(barrier).run(case_of(world.recorded(saga)));
  ASSERT_EQ(report.run_size(), 1) << quadrille::casefile::as_text(report);
  EXPECT_EQ(report.run(0).step(), "Abandon");
  EXPECT_EQ(report.run(0).verdict(), quadrille::casefile::v1::SAME);
}

}  // namespace
}  // namespace turnstile
