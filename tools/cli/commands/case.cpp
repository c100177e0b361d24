#include "cli/commands/case_options.hpp"
#include "cli/commands/commands.hpp"
#include "cli/commands/contract_arguments.hpp"
#include "cli/commands/saga_reference.hpp"
#include "cli/commands/source_arguments.hpp"
#include "replay/casefile/case_file.hpp"
#include "replay/cases/collect.hpp"
#include "replay/cases/descriptors.hpp"
#include "replay/cases/redact.hpp"
#include "replay/cases/show.hpp"
#include "support/temporary/output_file.hpp"
#include "support/terminal/progress.hpp"

#include <algorithm>
#include <iostream>
#include <memory>
#include <optional>

namespace quadrille::tool {
namespace {

using casefile::v1::Case;

struct CaseExportOptions {
  traffic::Source source;
  archive::Window began;
  std::vector<std::filesystem::path> contracts;
  std::string saga;
  bool all = false;
  bool with_personal_data = false;
  std::filesystem::path output;
};

/// By the names of their files. Most sagas of one export have the same.
using Pools = std::map<std::vector<std::string>, std::unique_ptr<google::protobuf::DescriptorPool>>;

const google::protobuf::DescriptorPool& pool_for(const Case& one, Pools& pools) {
  std::vector<std::string> names;
  for (const auto& file : one.header().descriptors().file()) names.push_back(file.name());
  auto& pool = pools[names];
  if (!pool) pool = cases::pool_of(one);
  return *pool;
}

void finish(Case& one, const CaseExportOptions& options, const checker::Contracts& contracts, Pools& pools) {
  auto& header = *one.mutable_header();
  header.set_exported_by("quadrille " QUADRILLE_VERSION);
  header.set_source(options.source.text());
  cases::describe(one, contracts);
  if (options.with_personal_data)
    header.set_personal_data(casefile::v1::KEPT);
  else
    cases::redact(one, pool_for(one, pools));
}

int export_all(const CaseExportOptions& options, const checker::Contracts& contracts) {
  OutputFile output(options.output, inputs(options.source, options.contracts), Readers::owner);
  std::size_t count = 0;
  Pools pools;
  std::optional<terminal::Progress> progress;
  std::optional<Case> last;  // whether more come is known when the next one does
  const auto write_last = [&](bool more) {
    if (!last) return;
    last->mutable_header()->set_more(more);
    casefile::write(*last, output.stream());
  };
  cases::collect_all(options.source, options.began, [&](cases::SagaWithPast collected, std::uint64_t sagas) {
    auto one = cases::whole_case(std::move(collected));
    if (!progress) progress.emplace("sagas", sagas);
    finish(one, options, contracts, pools);
    write_last(true);
    last = std::move(one);
    progress->at(++count);
  });
  write_last(false);
  progress.reset();
  output.finish();
  std::cout << options.output.string() << ": " << count << " sagas\n";
  return 0;
}

int export_one(const CaseExportOptions& options, const checker::Contracts& contracts) {
  cases::SagaFinder finder(options.source);
  auto one = cases::collect(finder, resolve_saga(finder, options.saga));
  if (one.event().empty()) {
    std::cerr << "quadrille: no event of saga " << options.saga << " in " << options.source.text()
              << "; is the id complete, and has the source kept it?\n";
    return 1;
  }
  if (options.with_personal_data) finder.add_states(one, contracts.reading().model);
  Pools pools;
  finish(one, options, contracts, pools);
  auto name = options.saga + ".case";
  std::ranges::replace(name, '/', '_');  // the id is whatever participants have said, and no path
  const auto file = options.output.empty() ? std::filesystem::path(name) : options.output;
  OutputFile output(file, inputs(options.source, options.contracts), Readers::owner);
  casefile::write(one, output.stream());
  output.finish();
  std::cout << file.string() << ": " << one.event_size() << " events"
            << (one.header().personal_data() == casefile::v1::REDACTED ? ", personal data redacted\n" : "\n");
  return 0;
}

int export_case(const CaseExportOptions& options) {
  const auto contracts = contracts_for(options.contracts, options.source);
  if (report_faults(contracts)) return 2;
  return options.all ? export_all(options, contracts) : export_one(options, contracts);
}

void add_export_case(CLI::App& cases, int& exit_code) {
  auto options = std::make_shared<CaseExportOptions>();
  auto* command = cases.add_subcommand(
      "export",
      "Export a recorded saga to a self-contained case file.\n\n"
      "The file holds the events, envelopes, contracts and checksums needed to inspect and rerun the saga.\n"
      "Fields that the contracts mark as direct personal data are pseudonymized.\n\n"
      "  quadrille case export --saga 7f3c... --nats-url nats://127.0.0.1:4222\n"
      "  quadrille case export --saga 7f3c... --file traffic.ndjson --contracts contracts --output double.case\n"
      "  quadrille case export --saga 7f3c... --archive november.qarc --contracts contracts\n\n"
      "A participant's database holds the events that it recorded, but not those that it consumed. To rerun\n"
      "a saga, export it from NATS or NDJSON.");
  add_source(*command, options->source);
  add_rate(*command, options->source.rate);
  auto* saga = command->add_option("--saga", options->saga, saga_reference_help);
  auto* id = command->add_option("id", options->saga, "The same as --saga")->excludes(saga);
  auto* all = command->add_flag("--all", options->all, "Export all sagas of the source to one file")->excludes(saga);
  command
      ->add_option(
          "--contracts", options->contracts,
          "Folders of .proto files, a descriptor set or nats://HOST; default: the contracts deployed at --nats-url")
      ->envname("QUADRILLE_CONTRACTS");
  add_window(*command, options->began, "With --all: only sagas started");
  command->add_flag("--with-personal-data", options->with_personal_data,
                    "Keep direct personal data, commands, SQL values and the answers of outside calls");
  command->add_option("-o,--output", options->output, "File to write; default: <saga>.case");
  command->callback([=, &exit_code] {
    if ((saga->empty() && id->empty()) == all->empty())
      throw CLI::ValidationError("case export", "needs --saga ID or --all");
    if (options->all && options->output.empty()) throw CLI::ValidationError("--all", "needs --output FILE");
    need_source(options->source);
    exit_code = export_case(*options);
  });
}

void add_show_case(CLI::App& cases, int& exit_code) {
  struct Options {
    std::vector<std::string> files;
    traffic::Source source;
    std::string format = "text";
  };
  auto options = std::make_shared<Options>();
  auto* command = cases.add_subcommand("show", "Show the origin, contracts, timeline and payloads of case files");
  command->add_option("sagas", options->files, case_reference_help)->required();
  add_source(*command, options->source);
  command->add_option("--format", options->format, "text or json")
      ->check(CLI::IsMember({"text", "json"}))
      ->capture_default_str();
  command->callback([options, &exit_code] {
    const auto show = [&](const Case& one) {
      std::cout << (options->format == "json" ? cases::as_json(one) : cases::as_text(one));
    };
    for (const auto& file : options->files)
      if (names_case_file(file))
        for_each_case(file, show);
      else
        std::ranges::for_each(cases_of(file, options->source, true), show);
    exit_code = 0;
  });
}

}  // namespace

std::vector<Case> cases_of(const std::string& reference, traffic::Source source, bool redacts) {
  std::vector<Case> all;
  if (std::error_code error; reference.ends_with(".case") || (std::filesystem::exists(reference, error) &&
                                                              !std::filesystem::is_directory(reference, error))) {
    for_each_case(reference, [&](const Case& one) { all.push_back(one); });
    return all;
  }
  if (!find_source(source))
    throw std::runtime_error("the file '" + reference + "' does not exist; to look up a saga of that name, start " +
                             "`quadrille dev run --project .` or set QUADRILLE_NATS_URL");
  cases::SagaFinder finder(source);
  auto& one = all.emplace_back(cases::collect(finder, resolve_saga(finder, reference)));
  if (one.event().empty())
    throw std::runtime_error("'" + reference + "' is no case file, and no saga in " + source.text() + " has that key or id");
  Pools pools;
  finish(one, {.source = source, .with_personal_data = !redacts}, contracts_for({}, source), pools);
  return all;
}

void add_case(CLI::App& app, int& exit_code) {
  auto* cases = app.add_subcommand("case", "Export, inspect and rerun recorded sagas, or turn them into tests.");
  cases->require_subcommand(1);
  add_export_case(*cases, exit_code);
  add_show_case(*cases, exit_code);
  add_case_runs(*cases, exit_code);
  add_case_to_test(*cases, exit_code);
}

}  // namespace quadrille::tool
