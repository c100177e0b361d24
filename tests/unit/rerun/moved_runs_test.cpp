// Which recorded run a new one replaces.
#include "replay/rerun/moved_runs.hpp"

#include "unit/rerun/stories.hpp"

namespace stories {
namespace {

using quadrille::rerun::PlannedRun;

class MovedRun : public ::testing::Test {
 protected:
  /// A cause whose id begins with "gone" no longer happens.
  PlannedRun& add(const std::string& cause, bool is_new) {
    PlannedRun run;
    run.step = &part_.step("Ship");
    run.cause.key = "1";
    run.cause.id = cause;
    run.heard.type = "bazaar.Charged";
    run.is_new = is_new;
    return plan_.items.emplace_back().run.emplace(run);
  }

  /// For each run, the cause of the run that it replaces, or "x" if it is replaced itself. Empties the plan.
  std::string moves() {
    const auto one = parsed<Case>(
        "header { dropped_event: ['gone', 'gone2', 'gone3'] } event { id: 'gone' } event { id: 'gone2' } "
        "event { id: 'gone3' } event { id: 'kept' }");
    Report report;
    const quadrille::rerun::MovedRuns moved(plan_, quadrille::rerun::CarriedEvents(one, report));
    std::string text;
    for (const auto& item : plan_.items) {
      const auto run = item.run.value_or(PlannedRun());
      const auto* origin = moved.origin_of(run);
      text += origin != nullptr ? origin->run.value_or(PlannedRun()).cause.id : moved.is_replaced(run) ? "x" : "-";
      text += " ";
    }
    plan_.items.clear();
    return text;
  }

  Shipping shipping_;
  const quadrille::rerun::Rerunner rerunner_{shipping_};
  const quadrille::runtime::Part& part_ = rerunner_.part();
  quadrille::rerun::Plan plan_;
};

TEST_F(MovedRun, TakesThePlaceOfOneDroppedRunEach) {
  plan_.items.emplace_back();
  for (const auto* cause : {"kept", "gone", "gone2"}) add(cause, false);
  for (const auto* cause : {"gone3", "first", "second", "third"}) add(cause, true);
  EXPECT_EQ(moves(), "- - x x - gone gone2 - ");
}

TEST_F(MovedRun, NeedsTheSameStepAggregateAndTypeOfTrigger) {
  const StepRecord::Skip skip;
  const std::vector<std::function<void(PlannedRun&)>> differences{
      [&](auto& run) { run.step = &part_.step("Abandon"); },
      [](auto& run) { run.cause.key = "2"; },
      [](auto& run) { run.heard.type = "bazaar.Placed"; },
      [](auto& run) { run.start = casefile::v1::Run::TIMER; },
      [](auto& run) { run.is_new = true; },
      [&](auto& run) { run.skipped = &skip; }};
  for (const auto& differ : differences) {
    differ(add("gone", false));
    add("new", true);
    EXPECT_EQ(moves(), "- - ") << &differ - differences.data();
  }
}

}  // namespace
}  // namespace stories
