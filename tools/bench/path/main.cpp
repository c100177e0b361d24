#include "path/measurements.hpp"
#include "telemetry/instruments.hpp"

#include <CLI/CLI.hpp>

#include <cstdio>
#include <fstream>
#include <iostream>
#include <thread>

namespace quadrille::bench {
namespace {

struct Choice {
  bool quick = false;
  bool json = false;
  int soak_minutes = 0;
  std::vector<std::string> only;

  [[nodiscard]] bool wants(const std::string& part) const {
    return only.empty() || std::ranges::find(only, part) != only.end();
  }
};

void measure_with(bool log_tailing, const Choice& choice, const Extent& extent, Figures& figures) {
  Stand stand(log_tailing);
  SagaLoad load(stand);
  if (!log_tailing) {
    measure_postgres(stand, figures, extent);
    measure_jetstream(stand, load, figures, extent);
  }
  if (choice.wants("sagas") || choice.wants("latency")) measure_sagas(stand, load, figures, extent);
  if (choice.wants("latency")) measure_latency(stand, load, figures, extent);
  if (extent.backlog > 0 && choice.wants("outage")) measure_outage(stand, load, figures, extent);
  if (log_tailing && choice.wants("instances") && choice.wants("sagas"))
    measure_instances(stand, load, figures, extent);
}

int run(int argc, char** argv) {
  CLI::App app(
      "Benchmark the data path.\n\n"
      "Starts its own NATS and PostgreSQL, and measures their raw limits and the framework in the same run.\n"
      "A ratio is a figure divided by its limit; targets apply to the ratio if there is one. Compare\n"
      "ratios, because absolute figures depend on the machine and its load. framework/docs/reference/benchmarks.md\n"
      "explains the results.",
      "bench-path");
  Choice choice;
  app.add_flag("--quick", choice.quick,
               "Run for about a minute and skip the outage; ratios are a few percent less precise");
  app.add_flag("--json", choice.json, "Print the results as JSON instead of a table");
  app.add_option("--only", choice.only,
                 "Measure only the raw limits and these parts: sagas, latency, outage, instances")
      ->delimiter(',')
      ->check(CLI::IsMember({"sagas", "latency", "outage", "instances"}));
  app.add_option(
         "--soak", choice.soak_minutes,
         "Run only a soak test: 80 % of the peak rate for this many minutes, then 200 %; see tests/campaigns/soak")
      ->check(CLI::Range(1, 1440));
  CLI11_PARSE(app, argc, argv);
  if (choice.soak_minutes > 0) {
    Stand stand(false);
    SagaLoad load(stand);
    return soak(stand, load, std::chrono::minutes(choice.soak_minutes)) ? 0 : 1;
  }
  Extent extent;
  if (choice.quick)
    extent = {.quick = true,
              .sagas = 15'000,
              .messages = 30'000,
              .seconds = 2,
              .instances_most = 2,
              .backlog = 0};
  Figures figures;
  measure_with(false, choice, extent, figures);
  measure_with(true, choice, extent, figures);
  std::cout << (choice.json ? figures.json() : figures.table());
  return 0;
}

}  // namespace
}  // namespace quadrille::bench

int main(int argc, char** argv) {
  try {
    return quadrille::bench::run(argc, argv);
  } catch (const std::exception& error) {
    std::cerr << "bench-path: " << error.what() << std::endl;
    return 2;
  }
}
