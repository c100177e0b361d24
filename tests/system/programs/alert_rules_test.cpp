// Alert rules derived from contracts, as Prometheus itself reads and runs them.
#include "local_servers/embedded/child_process.hpp"
#include "support/input_files.hpp"
#include "support/places.hpp"
#include "telemetry/metrics.hpp"

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include <filesystem>
#include <fstream>
#include <sstream>

namespace quadrille {
namespace {

namespace fs = std::filesystem;

class AlertRules : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_FALSE(embedded::find_program("promtool").empty())
        << "install promtool: tools/test --all does (Debian package prometheus)";
  }
  /// Exit code of a program; its output in `output`.
  int run(std::vector<std::string> arguments, const fs::path& output) {
    embedded::ChildProcess process({.arguments = std::move(arguments), .output = output, .directory = root()});
    return process.wait(std::chrono::seconds(60)).value_or(-1);
  }
  fs::path rules() {
    const auto file = folder_.path() / "rules.yml";
    const auto tool = binaries() / "quadrille";
    EXPECT_EQ(run({tool.string(), "export", "tests/contracts/shop", "--format", "alert-rules", "-o", file.string()},
                  folder_.path() / "export.log"),
              0);
    return file;
  }
  embedded::TemporaryFolder folder_;
};

TEST_F(AlertRules, AreTakenByPrometheus) {
  const auto output = folder_.path() / "promtool.log";
  EXPECT_EQ(run({"promtool", "check", "rules", rules().string()}, output), 0) << content(output);
}

TEST_F(AlertRules, FireWhenAStepIsSlowerThanItsObjectiveAndASagaOlderThanItsDeadline) {
  rules();
  std::ofstream(folder_.path() / "test.yml") << R"(rule_files: [rules.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - series: step_latency_seconds_bucket{participant="shipping", step="Book", le="5"}
        values: 0+1x30
      - series: step_latency_seconds_bucket{participant="shipping", step="Book", le="10"}
        values: 0+100x30
      - series: step_latency_seconds_bucket{participant="shipping", step="Book", le="+Inf"}
        values: 0+100x30
      - series: saga_oldest_running_age_seconds{saga="checkout"}
        values: 86000+60x30
    alert_rule_test:
      - eval_time: 20m
        alertname: StepOverItsObjective
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: shipping.Book takes longer than the 5 s its contract promises, from trigger to outcome, at the 99th percentile
      - eval_time: 5m
        alertname: SagaPastItsDeadline
        exp_alerts: []
      - eval_time: 20m
        alertname: SagaPastItsDeadline
        exp_alerts:
          - exp_labels: {severity: critical, saga: checkout}
            exp_annotations:
              summary: a saga checkout has been running for longer than its deadline of 24 h
)";
  const auto output = folder_.path() / "promtool.log";
  EXPECT_EQ(run({"promtool", "test", "rules", (folder_.path() / "test.yml").string()}, output), 0) << content(output);
}

class ObjectiveAlerts : public InputFiles {
 protected:
  /// Whether the exported alert fires if every run of the step takes `latency`.
  bool fires(std::chrono::milliseconds objective, double latency) {
    const auto option = "RETRIABLE, objective: { seconds: " + std::to_string(objective.count() / 1000) +
                        ", nanos: " + std::to_string(objective.count() % 1000 * 1'000'000) + " }";
    expect_answer(tool({"export", kitchen("p", {{"RETRIABLE", option}}), "--format", "alert-rules", "-o", at("rules.yml")}), 0);
    const telemetry::Metrics metrics("kitchen", std::array{std::chrono::duration<double>(objective).count()});
    metrics.observe(telemetry::Histogram::step_latency, latency, {"Serve"});
    nlohmann::json test{{"interval", "1m"}};
    std::istringstream lines(metrics.text());
    for (std::string series, count; lines >> series;)
      if (series.starts_with("step_latency_seconds_bucket") && lines >> count)
        test["input_series"].push_back({{"series", series}, {"values", "0+" + count + "x30"}});
    test["promql_expr_test"].push_back({{"expr", "ALERTS{alertstate='firing'}"}, {"eval_time", "20m"}});
    const nlohmann::json file{{"rule_files", {at("rules.yml")}}, {"tests", {test}}};
    const auto answer = quadrille::run({"promtool", "test", "rules", write("test.yml", file.dump())});
    const bool has_fired = answer.output.find("StepOverItsObjective") != std::string::npos;
    EXPECT_EQ(answer.exit_code, has_fired ? 1 : 0) << answer.output;
    return has_fired;
  }
};

TEST_F(ObjectiveAlerts, FireExactlyWhenAnObjectiveOfAnyDurationIsMissed) {
  for (const int milliseconds : {1, 300, 2'000, 2'490, 5'000, 3'600'000, 86'400'000}) {
    const std::chrono::milliseconds objective(milliseconds);
    EXPECT_FALSE(fires(objective, milliseconds * 0.000'999)) << milliseconds;
    EXPECT_TRUE(fires(objective, milliseconds * 0.001'001)) << milliseconds;
  }
}

TEST_F(ObjectiveAlerts, ExportNamesAnObjectiveThatNoMetricMeasures) {
  const auto contracts = kitchen("p", {{"{ kind:", "{ objective: { seconds: 2 }, kind:"}});
  const auto answer = tool({"export", contracts, "--format", "alert-rules", "-o", at("rules.yml")});
  expect_answer(answer, 0, {"no alert can watch the objective of kitchen.Order"});
  EXPECT_THAT(answer.output, Not(HasSubstr("kitchen.Serve")));
}

}  // namespace
}  // namespace quadrille
