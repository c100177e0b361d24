// What `quadrille export` derives from contracts.
#include "graph/export/export.hpp"

#include "checker/load.hpp"
#include "unit/checker/golden.hpp"

#include <gmock/gmock.h>
#include <nlohmann/json.hpp>

namespace quadrille::exports {
namespace {

using namespace std::chrono_literals;

TEST(ExportedAlerts, WatchObjectivesAndDeadlines) {
  contract::Model model;
  model.sagas = {{.name = "open"}};
  model.participants = {{.name = "pay", .steps = {{.name = "Plain"}}}};
  EXPECT_EQ(alert_rules(model), "# No step declares an objective and no saga a deadline.\ngroups: []\n");
  const std::string head =
      "# Derived from the contracts by `quadrille export --format alert-rules`; do not edit.\ngroups:\n";
  const std::string steps = R"yaml(  - name: quadrille-steps
    rules:
      - alert: StepOverItsObjective
        expr: "histogram_quantile(0.99, sum by (le) (rate(step_latency_seconds_bucket{participant='pay', step='Charge'}[5m]))) > 0.05"
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "pay.Charge takes longer than the 50 ms its contract promises, from trigger to outcome, at the 99th percentile"
)yaml";
  const std::string sagas = R"yaml(  - name: quadrille-sagas
    rules:
      - alert: SagaPastItsDeadline
        expr: "saga_oldest_running_age_seconds{saga='\\'a\" \\\\'} > 120"
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "a saga 'a\" \\ has been running for longer than its deadline of 2 min"
)yaml";
  auto& charge = model.participants[0].steps.emplace_back(
      contract::Step{.name = "Charge", .participant = "pay", .triggers = {"Placed"}});
  charge.objective = 50ms;
  EXPECT_EQ(alert_rules(model), head + steps);
  model.sagas.push_back({.name = "'a\"\n\\", .deadline = 2min});
  EXPECT_EQ(alert_rules(model), head + steps + sagas);
  EXPECT_EQ(alert_rules({.sagas = model.sagas}), head + sagas);

  const auto unwatched =
      ::testing::ElementsAre(::testing::StartsWith("no alert can watch the objective of pay.Charge,"));
  EXPECT_THAT(unwatched_objectives(model), ::testing::IsEmpty());
  model.participants[0].external = true;
  EXPECT_THAT(unwatched_objectives(model), unwatched);
  model.participants[0].external = false;
  charge.triggers.clear();
  EXPECT_THAT(unwatched_objectives(model), unwatched);
}

TEST(ExportedStreams, HaveWhatExternalServicesDeclare) {
  contract::Model model;
  model.participants = {{.name = "erp",
                         .external = true,
                         .consumers = {{"a", "JOBS", {"jobs.a"}, 0, 2s}, {"b", "JOBS", {}, 5}},
                         .hears = {"pay"}},
                        {.name = "deaf", .external = true}};
  model.streams = {
      {"JOBS", {"jobs.*"}, v1::BrokerStream::WORK_QUEUE, 3s, 1ms}, {"NEWS", {}, v1::BrokerStream::INTEREST}, {"LOG"}};
  EXPECT_EQ(nlohmann::json::parse(streams(model)), R"({"streams": [
      {"name": "JOBS", "subjects": ["jobs.*"], "retention": "workqueue", "max_age": 3000000000, "duplicate_window": 1000000, "storage": "file"},
      {"name": "NEWS", "subjects": [], "retention": "interest", "max_age": 0, "duplicate_window": 0, "storage": "file"},
      {"name": "LOG", "subjects": [], "retention": "limits", "max_age": 0, "duplicate_window": 0, "storage": "file"}], "consumers": [
      {"stream": "JOBS", "config": {"durable_name": "a", "filter_subjects": ["jobs.a"], "ack_policy": "explicit", "ack_wait": 2000000000, "max_deliver": -1}},
      {"stream": "JOBS", "config": {"durable_name": "b", "filter_subjects": [], "ack_policy": "explicit", "ack_wait": 0, "max_deliver": 5}}]})"_json);
}

TEST(ExportedStreams, HaveEachOfTheFrameworksStreamsOnce) {
  const checker::Contracts shop({root() / "tests/contracts/shop"}, {});
  const auto names = [&](std::uint32_t count) {
    Layout layout;
    layout.streams = count;
    const auto exported = nlohmann::json::parse(streams(shop.reading().model, layout));
    std::string text;
    for (const auto& stream : exported["streams"]) text += stream["name"].get<std::string>() + " ";
    return text;
  };
  EXPECT_EQ(names(1), "EVT KV_quadrille_contracts ");
  EXPECT_EQ(names(2), "EVT_0 EVT_1 EVT KV_quadrille_contracts ");
}

TEST(ExportedCanvas, HasEachStepAndWhatEachFailureUndoes) {
  auto model = checker::Contracts({root() / "tests/contracts/shop"}, {}).reading().model;
  const auto text = [&] {
    const checker::Graph graph(model);
    return canvas(graph, checker::sagas(graph).at(0));
  };
  expect_golden("shop-canvas.txt", text());
  auto& steps = std::ranges::find(model.participants, "payment", &contract::Participant::name)->steps;
  steps.at(0).compensated_by.clear();
  steps.at(0).holds = {"|\\<`*_[\n"};
  EXPECT_THAT(text(), ::testing::AllOf(
                          ::testing::HasSubstr(R"(| – | takes \|\\\<\`\*\_\[  |)"),
                          ::testing::HasSubstr("| StockRefused | inventory.Reserve | order.Reject | **missing** |")));
}

}  // namespace
}  // namespace quadrille::exports
