#include "checker/report.hpp"
#include "checker/sarif.hpp"
#include "cli/commands/commands.hpp"
#include "cli/commands/contract_arguments.hpp"
#include "cli/commands/source_arguments.hpp"
#include "contract/fingerprint.hpp"
#include "core/sha256.hpp"
#include "replay/conform/overlay.hpp"
#include "replay/traffic/ndjson.hpp"
#include "support/temporary/output_file.hpp"
#include "support/terminal/table.hpp"

#include <algorithm>
#include <iostream>
#include <memory>
#include <optional>

namespace quadrille::tool {
namespace {

struct ConformOptions {
  ContractArguments contracts;
  traffic::Source traffic;
  std::string format = "text";
  std::filesystem::path graph;
  std::filesystem::path save;
  std::string saga;
  bool strict = false;
};

/// Events that an orchestrator has recorded in formats 1 to 5 carry the fingerprint of a SagaProgress without `reason`.
std::string fingerprint_without_reason(const google::protobuf::ServiceDescriptor& service) {
  constexpr std::string_view reason = "  4 reason string single option=\n";
  auto text = contract::canonical_text(service);
  if (const auto at = text.find(reason, text.find("\nmessage quadrille.v1.SagaProgress ")); at != std::string::npos)
    text.erase(at, reason.size());
  return sha256(text);
}

std::set<std::string> fingerprints(const checker::Contracts& contracts) {
  std::set<std::string> known;
  for (const auto& participant : contracts.reading().model.participants)
    if (const auto* service = contracts.pool().FindServiceByName(participant.service); !participant.external)
      known.insert({contract::fingerprint(*service), fingerprint_without_reason(*service)});
  return known;
}

void draw(const ConformOptions& options, const checker::Graph& graph, const std::vector<checker::SagaView>& sagas,
          const conform::Report& report) {
  const auto saga = std::ranges::find_if(
      sagas, [&](const checker::SagaView& view) { return options.saga.empty() || view.name == options.saga; });
  if (saga == sagas.end()) throw std::runtime_error("--saga " + options.saga + ": no contract declares it");
  if (options.saga.empty() && sagas.size() > 1)
    std::cerr << "warning: drawing saga " << terminal::printable(saga->name) << "; choose another with --saga\n";
  const auto read = inputs(options.traffic, options.contracts.paths);
  const auto extension = options.graph.extension();
  const auto drawing =
      conform::overlay(graph, *saga, report, extension == ".dot" ? graph::Steps::expanded : graph::Steps::written);
  if (extension == ".svg")
    write_output(options.graph, graph::as_svg(drawing), read);
  else if (extension == ".dot")
    write_output(options.graph, graph::as_dot(drawing), read);
  else if (extension == ".mmd")
    write_output(options.graph, graph::as_mermaid(drawing), read);
  else
    throw std::runtime_error("--graph " + options.graph.string() + ": name it .svg, .dot or .mmd");
}

int run(const ConformOptions& options) {
  const auto contracts = options.contracts.load();
  if (report_faults(contracts)) return 1;
  const checker::Graph graph(contracts.reading().model);
  const auto sagas = checker::sagas(graph);
  conform::Conformance conformance(graph, sagas, fingerprints(contracts));
  const auto read = inputs(options.traffic, options.contracts.paths);
  std::optional<OutputFile> save;
  if (!options.save.empty()) save.emplace(options.save, read, Readers::owner);
  const auto count = read_counted(options.traffic, [&](const Event& event) {
    if (save) save->stream() << traffic::to_ndjson(event) << "\n";
    conformance.take(event);
  });
  if (save) save->finish();
  auto report = conformance.finish(SystemClock().now(), options.format == "text");
  report.unreadable = count.unreadable;
  if (!options.graph.empty()) draw(options, graph, sagas, report);
  if (options.format == "json")
    std::cout << conform::as_json(report, graph);
  else if (options.format == "sarif")
    std::cout << checker::as_sarif(report.findings, QUADRILLE_VERSION);
  else if (report.events > 0)
    std::cout << terminal::printable_lines(conform::as_text(report, graph))
              << checker::as_text(report.findings, colour_on_output());
  if (std::ranges::count(report.findings, checker::Severity::error, &checker::Finding::severity) > 0) return 1;
  if (report.events == 0) throw std::runtime_error("nothing was checked, because the source has no event of a saga");
  if (options.strict && report.unreadable + report.unrecorded_causes > 0)
    throw std::runtime_error("--strict: not checked: " + std::to_string(report.unreadable) + " unreadable, " +
                             std::to_string(report.unrecorded_causes) + " with a cause outside the input");
  return 0;
}

}  // namespace

void add_conform(CLI::App& app, int& exit_code) {
  auto options = std::make_shared<ConformOptions>();
  auto* command = app.add_subcommand(
      "conform",
      "Check recorded events against the contracts.\n\n"
      "Finds undeclared events and reactions, unused edges, sagas that missed their deadline or ended\n"
      "twice, compensations that are missing or follow the pivot, and events handled out of order. Also\n"
      "reports reaction times and the paths that sagas took.\n\n"
      "  quadrille conform contracts --nats-url nats://127.0.0.1:4222\n"
      "  quadrille conform contracts --nats-url ... --save traffic.ndjson --graph purchase.svg\n"
      "  quadrille conform contracts --file traffic.ndjson --format json\n\n"
      "Exit code: 0 conforms, 1 does not conform, 2 the check could not run or found no event.");
  options->contracts.add_to(*command);
  add_source(*command, options->traffic);
  add_rate(*command, options->traffic.rate);
  command->add_option("--format", options->format, "text, json or sarif")
      ->check(CLI::IsMember({"text", "json", "sarif"}))
      ->capture_default_str();
  command->add_option("--graph", options->graph, "Also draw a saga with counts and times (.svg, .dot or .mmd)");
  command->add_option("--saga", options->saga, "The saga to draw; default: the first");
  command->add_option("--save", options->save, "Also write the events to this NDJSON file");
  command->add_flag("--strict", options->strict, "Exit with 2 if a message is unreadable or its cause is not recorded");
  command->callback([options, &exit_code] {
    need_source(options->traffic);
    exit_code = run(*options);
  });
}

}  // namespace quadrille::tool
