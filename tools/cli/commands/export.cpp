#include "graph/export/export.hpp"

#include "cli/commands/commands.hpp"
#include "cli/commands/contract_arguments.hpp"
#include "cli/commands/layout_arguments.hpp"
#include "operations/deploy/permissions.hpp"

#include <memory>

namespace quadrille::tool {
namespace {

struct ExportOptions {
  ContractArguments contracts;
  std::string format;
  std::string of;
  Layout layout;
  std::filesystem::path output;
};

/// The one that is named, or the only one there is.
template <class Things>
const auto& pick(const Things& things, const std::string& name, const char* what) {
  std::string names;
  for (const auto& thing : things) {
    if (thing.name == name || (name.empty() && things.size() == 1)) return thing;
    names += " " + thing.name;
  }
  throw std::runtime_error(std::string("--of: name the ") + what + "; there are" + names);
}

std::string write(const ExportOptions& options, const checker::Contracts& contracts) {
  const auto& model = contracts.reading().model;
  if (options.format == "nats-permissions") return deploy::nats_permissions(model, options.layout);
  if (options.format == "streams") return exports::streams(model, options.layout);
  if (options.format == "alert-rules") return exports::alert_rules(model);
  if (options.format == "asyncapi")
    return exports::asyncapi(model, pick(model.participants, options.of, "participant"), contracts.pool());
  const checker::Graph graph(model);
  const auto sagas = checker::sagas(graph);
  return exports::canvas(graph, pick(sagas, options.of, "saga"));
}

int run(const ExportOptions& options) {
  const auto contracts = options.contracts.load();
  if (report_faults(contracts)) return 1;
  write_output(options.output, write(options, contracts), options.contracts.paths);
  return 0;
}

}  // namespace

void add_export(CLI::App& app, int& exit_code) {
  auto options = std::make_shared<ExportOptions>();
  auto* command = app.add_subcommand(
      "export",
      "Generate configuration or documentation from the contracts.\n\n"
      "The output is deterministic. The formats are:\n\n"
      "  nats-permissions  nats-server configuration that lets each participant only publish its declared\n"
      "                    events and read its own consumers. Passwords come from the server's environment\n"
      "                    (PAYMENT_PASSWORD ...). Services cannot create streams: run `quadrille deploy` first\n"
      "  streams           streams and durable consumers in the format of the JetStream API\n"
      "  asyncapi          AsyncAPI 3.0 document of one participant (--of NAME)\n"
      "  canvas            Markdown summary of one saga for review (--of NAME): steps, compensations, outcomes\n"
      "  alert-rules       Prometheus rules for step objectives and saga deadlines\n\n"
      "  quadrille export contracts/shop --format nats-permissions > permissions.conf\n"
      "  quadrille export contracts/shop --format asyncapi --of payment -o payment.asyncapi.json");
  options->contracts.add_to(*command);
  command->add_option("--format", options->format, "Output format")
      ->required()
      ->check(CLI::IsMember({"nats-permissions", "streams", "asyncapi", "canvas", "alert-rules"}));
  command->add_option("--of", options->of, "The participant (asyncapi) or the saga (canvas)");
  command->add_option("-o,--output", options->output, "File to write; default: standard output");
  add_layout_options(*command, options->layout, "");
  command->callback([options, &exit_code] { exit_code = run(*options); });
}

}  // namespace quadrille::tool
