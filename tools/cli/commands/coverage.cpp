#include "cli/commands/commands.hpp"
#include "cli/commands/contract_arguments.hpp"
#include "scaffold/coverage/record.hpp"
#include "scaffold/coverage/report.hpp"

#include <iostream>
#include <memory>

namespace quadrille::tool {
namespace {

struct CoverageOptions {
  ContractArguments contracts;
  std::vector<std::filesystem::path> records;
  std::filesystem::path output;
  std::string format = "text";
  std::size_t threshold = 0;
  bool strict = false;
};

int run(const CoverageOptions& options) {
  const auto contracts = options.contracts.load();
  if (report_faults(contracts)) return 1;
  auto branches = coverage::branches_of(contracts.reading().model);
  const auto unknown = coverage::count_taken(options.records, branches);
  if (unknown > 0)
    std::cerr << unknown << (unknown == 1 ? " line" : " lines")
              << " of the record did not match these contracts; was it written with older ones?\n";
  auto inputs = options.contracts.paths;
  inputs.insert(inputs.end(), options.records.begin(), options.records.end());
  if (options.format == "html")
    write_output(options.output, coverage::as_html(branches), inputs);
  else if (options.format == "junit")
    write_output(options.output, coverage::as_junit(branches, options.threshold), inputs);
  else
    write_output(options.output, coverage::as_text(branches, options.output.empty() && colour_on_output()), inputs);
  const auto share = coverage::share_of(branches);
  const auto percent = share.percent();
  if (percent >= options.threshold) {
    if (share.taken == 0)
      throw std::runtime_error("the record has no branch of these contracts; run the tests with QUADRILLE_COVERAGE set");
    return options.strict && unknown > 0 ? 2 : 0;
  }
  std::cerr << "FAILED  " << percent << " % of the branches are taken, --threshold asks for " << options.threshold
            << "; `quadrille new tests` generates test skeletons for the others\n";
  return 1;
}

}  // namespace

void add_coverage(CLI::App& app, int& exit_code) {
  auto options = std::make_shared<CoverageOptions>();
  auto* command = app.add_subcommand(
      "coverage",
      "Report which branches of the contracts the tests cover.\n\n"
      "A branch is an outcome of a step (success, failure, timeout, compensation), or one of its\n"
      "alternative triggers. The test kit (Scenario, Choreography) records branches in the file named by\n"
      "QUADRILLE_COVERAGE. Each process appends to that file, so delete it before a run.\n\n"
      "  QUADRILLE_COVERAGE=/tmp/taken.tsv ctest --test-dir build\n"
      "  quadrille coverage contracts --record /tmp/taken.tsv\n"
      "  quadrille coverage contracts --record /tmp/taken.tsv --format junit -o coverage.xml --threshold 90\n"
      "  quadrille new tests --record /tmp/taken.tsv             generate the missing tests\n\n"
      "Exit code: 0 passed, 1 below the threshold or errors in the contracts, 2 failed or nothing recorded.");
  options->contracts.add_to(*command);
  command->add_option("--record", options->records, "Coverage file written by the tests; may be repeated")
      ->required()
      ->check(CLI::ExistingFile);
  command->add_option("--format", options->format, "text, html or junit")
      ->check(CLI::IsMember({"text", "html", "junit"}))
      ->capture_default_str();
  command->add_option("-o,--output", options->output, "File to write; default: standard output");
  command->add_option("--threshold", options->threshold, "Minimum branch coverage in percent")
      ->check(CLI::Range(0, 100))
      ->capture_default_str();
  command->add_flag("--strict", options->strict, "Exit with 2 if a line of the record does not match the contracts");
  command->callback([options, &exit_code] { exit_code = run(*options); });
}

}  // namespace quadrille::tool
