// QDR133 for a command outside the saga, at each distance from which it can enter.
#include "checker/rules.hpp"
#include "model_builder.hpp"

#include <gtest/gtest.h>

namespace quadrille::checker {
namespace {

/// A saga whose pivot completes it, and in which a step cancels it on the event `aborted`.
ModelBuilder saga_with_a_pivot() {
  ModelBuilder builder("p");
  builder.step("Ship", {"placed"}, {"shipped"}).step("Cancel", {"placed", "aborted"}, {"cancelled"});
  builder.model.participants.back().steps.front().kind = v1::PIVOT;
  return builder;
}

void add_command(ModelBuilder& builder, const std::string& event) {
  builder.step("Abort", {}, {event}).model.participants.back().steps.back().start = contract::Start::command;
}

bool reports_the_command(ModelBuilder& builder) {
  for (const auto& [event, kind] : {std::pair{"placed", v1::SagaRole::START},
                                    {"shipped", v1::SagaRole::END_DONE},
                                    {"cancelled", v1::SagaRole::END_UNDONE}}) {
    auto& role = builder.model.events.at(event).roles.emplace_back();
    role.set_saga("sale");
    role.set_role(kind);
  }
  const Graph graph(builder.model);
  const auto views = history::sagas(graph);
  std::vector<SagaFlow> sagas;
  sagas.emplace_back(graph, views.at(0));
  std::vector<Finding> findings;
  check_races({graph, sagas, findings});
  return std::ranges::any_of(findings, [](const Finding& one) { return one.message.starts_with("command p.Abort"); });
}

TEST(CommandBesideThePivot, IsReportedIfItsEventEndsOrEntersTheSaga) {
  for (const std::string event : {"cancelled", "aborted", "unrelated"}) {
    auto builder = saga_with_a_pivot();
    add_command(builder, event);
    EXPECT_EQ(reports_the_command(builder), event != "unrelated") << event;
  }
}

TEST(CommandBesideThePivot, IsReportedIfItsTimerEntersTheSaga) {
  auto builder = saga_with_a_pivot();
  add_command(builder, "unrelated");
  auto& timer = builder.step("Expire", {}, {"aborted"}).model.participants.back().steps.back();
  timer.start = contract::Start::timer;
  timer.timeout = contract::Timeout{"Abort", std::chrono::seconds(1)};
  EXPECT_TRUE(reports_the_command(builder));
}

}  // namespace
}  // namespace quadrille::checker
