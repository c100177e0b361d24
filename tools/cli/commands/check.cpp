#include "checker/check.hpp"

#include "checker/asyncapi/design.hpp"
#include "checker/evolution/evolution.hpp"
#include "checker/metrics.hpp"
#include "checker/policy.hpp"
#include "checker/report.hpp"
#include "checker/sarif.hpp"
#include "cli/commands/commands.hpp"
#include "cli/commands/contract_arguments.hpp"
#include "cli/commands/output_format.hpp"
#include "graph/shape.hpp"
#include "jetstream/tool_settings.hpp"
#include "operations/inspect/inspect.hpp"
#include "support/deployment/registry.hpp"
#include "support/terminal/table.hpp"

#include <algorithm>
#include <chrono>
#include <iostream>
#include <iterator>
#include <memory>

namespace quadrille::tool {
namespace {

struct CheckOptions {
  ContractArguments contracts;
  std::filesystem::path policy;
  std::filesystem::path baseline;
  std::filesystem::path write_baseline;
  std::filesystem::path output;
  std::string server;
  std::string as;
  std::string database_url;
  std::string format = "text";
  std::uint32_t replicas = 0;
  bool strict = false;
  bool metrics = false;
};

std::ptrdiff_t count(const std::vector<checker::Finding>& findings, checker::Severity severity) {
  return std::ranges::count_if(findings, [&](const checker::Finding& finding) {
    return finding.severity == severity && finding.suppressed.empty();
  });
}

std::chrono::year_month_day today() { return std::chrono::floor<std::chrono::days>(std::chrono::system_clock::now()); }

void append(std::vector<checker::Finding>& findings, std::vector<checker::Finding> more) {
  findings.insert(findings.end(), std::make_move_iterator(more.begin()), std::make_move_iterator(more.end()));
}

std::set<std::string> registered_participants(const jetstream::JetStreamSettings& settings) try {
  std::set<std::string> names;
  for (const auto& registration : deploy::read_registry(settings)) names.insert(registration.participant());
  return names;
} catch (const Error&) {
  return {};  // nothing is deployed, or this user may not read the registry
}

/// What runs, where the caller says where it is.
void look_at_servers(const CheckOptions& options, const contract::Model& model,
                     std::vector<checker::Finding>& findings) {
  if (!options.server.empty()) {
    auto settings = options.contracts.login;
    settings.url = options.server;
    settings = jetstream::settings_of_tool(settings);
    if (!options.as.empty()) settings.client_name = options.as;
    const jetstream::ServerApi api(settings);
    if (options.as.empty()) {
      const checker::Graph graph(model);
      auto facts = inspect::read_broker(api, model, options.replicas);
      facts.registered = registered_participants(settings);
      append(findings, inspect::judge_broker(facts, graph, checker::sagas(graph)));
    } else {
      const auto* participant = model.find_participant(options.as);
      if (participant == nullptr) throw std::runtime_error("--as " + options.as + ": no contract declares it");
      append(findings, inspect::probe_permissions(api, model, *participant));
    }
  }
  if (!options.database_url.empty()) {
    postgres::PostgresSettings settings;
    settings.url = options.database_url;
    settings.application_name = "quadrille-check";
    settings.connect_timeout = std::chrono::seconds(5);
    append(findings, inspect::judge_database(postgres::look(settings, inspect::database_settings)));
  }
}

std::vector<checker::Finding> judge(const CheckOptions& options, const contract::Reading& reading,
                                    const std::vector<checker::Contracts>& older,
                                    std::vector<checker::Finding> findings) {
  const auto& model = reading.model;
  for (const auto& old : older) {
    auto mixed = evolution::merge(model, old.reading().model);
    mixed.events.insert(model.events.begin(), model.events.end());
    append(findings, evolution::order_findings(mixed, model));
  }
  if (reading.faults.empty()) look_at_servers(options, model, findings);
  (options.policy.empty() ? checker::Policy() : checker::Policy(options.policy)).apply(findings, today());
  if (!options.baseline.empty()) checker::Baseline(options.baseline).apply(findings);
  return findings;
}

std::vector<checker::Metrics> measure(const contract::Model& model) {
  const checker::Graph graph(model);
  std::vector<checker::Metrics> metrics;
  for (const auto& saga : checker::sagas(graph))
    if (saga.nodes.size() <= checker::SagaFlow::largest) metrics.push_back(checker::measure({graph, saga}));
  return metrics;
}

std::string hop_limit_text(const checker::Metrics& saga) {
  const auto limit = "hop limit " + std::to_string(checker::runtime_hop_limit);
  if (saga.counted_hops == saga.longest_way) return limit;
  return std::to_string(saga.counted_hops) + " count for the " + limit;
}

std::string metrics_text(const contract::Model& model) {
  std::string text;
  for (const auto& saga : measure(model))
    text += "saga " + terminal::printable(saga.saga) + ": " + std::to_string(saga.steps) + " steps, " +
            std::to_string(saga.events) + " events, " + std::to_string(saga.participants) +
            " participants, longest path " + std::to_string(saga.longest_way) + " steps (" + hop_limit_text(saga) +
            "), widest fan-out " + std::to_string(saga.widest_fan_out) + "\n";
  return text;
}

std::string size_text(const contract::Model& model, bool from_asyncapi) {
  std::size_t steps = 0;
  for (const auto& participant : model.participants) steps += participant.steps.size();
  return graph::counted(model.participants.size(), from_asyncapi ? "service" : "participant") + ", " +
         graph::counted(steps, from_asyncapi ? "operation" : "step") + ", " +
         graph::counted(model.events.size(), from_asyncapi ? "message" : "event");
}

std::string summary(const std::string& size, const std::vector<checker::Finding>& findings, bool failed) {
  const auto suppressed =
      std::ranges::count_if(findings, [](const checker::Finding& finding) { return !finding.suppressed.empty(); });
  const auto of = [&](checker::Severity severity) {
    return graph::counted(static_cast<std::size_t>(count(findings, severity)), checker::name_of(severity));
  };
  return (failed ? "FAILED  " : "ok  ") + size + ": " + of(checker::Severity::error) + ", " +
         of(checker::Severity::warning) + ", " + of(checker::Severity::note) +
         (suppressed > 0 ? ", " + std::to_string(suppressed) + " waived or known" : "") + "\n";
}

std::string report(const CheckOptions& options, const contract::Model& model, bool from_asyncapi,
                   const std::vector<checker::Finding>& findings, bool failed) {
  if (options.format == "json") return checker::as_json(model, measure(model), findings);
  if (options.format == "sarif") return checker::as_sarif(findings, QUADRILLE_VERSION);
  if (options.format == "junit") {
    std::vector<std::string> sagas;
    for (const auto& saga : model.sagas) sagas.push_back(saga.name);
    return checker::as_junit(findings, sagas, options.strict ? checker::Severity::warning : checker::Severity::error);
  }
  return checker::as_text(findings, options.output.empty() && colour_on_output()) +
         (options.metrics ? metrics_text(model) : "") + summary(size_text(model, from_asyncapi), findings, failed);
}

/// The first policy in a folder of the contracts, or beside one of their files. Empty if there is none.
std::filesystem::path default_policy(const std::vector<std::filesystem::path>& contracts) {
  std::error_code ignored;
  for (const auto& path : contracts) {
    auto file = (is_directory(path, ignored) ? path : path.parent_path()) / "quadrille-policy.textproto";
    if (exists(file, ignored)) return file;
  }
  return {};
}

int run(const CheckOptions& options) {
  if (options.server.empty() && (!options.as.empty() || options.replicas > 0)) {
    const std::string skipped = "--as and --replicas are checked against a NATS server; add --server";
    if (options.strict) throw std::runtime_error(skipped);
    std::cerr << "warning: " << skipped << "\n";
  }
  const auto input = options.contracts.load_asyncapi();
  // Without one of the documents, the findings about all its peers would be wrong.
  if (!input.damage.empty()) throw std::runtime_error(input.damage);
  const auto& design = input.design;
  if (design && !options.server.empty())
    throw std::runtime_error("--server needs Protobuf contracts; omit it for AsyncAPI documents");
  const auto contracts = design ? std::nullopt : std::optional(options.contracts.load());
  const auto reading = contracts ? contracts->reading() : contract::Reading{design->model, {}};
  const auto findings = contracts ? judge(options, reading, options.contracts.load_older(), checker::check(*contracts))
                                  : judge(options, reading, {}, asyncapi::check_design(*design));
  auto inputs = options.contracts.paths;
  inputs.push_back(options.policy);
  if (!options.write_baseline.empty()) {
    if (!reading.faults.empty()) {
      std::cerr
          << checker::as_text(findings, false)
          << "quadrille: --write-baseline: wrote nothing, because the contracts cannot be read; correct these first\n";
      return 1;
    }
    // Not the baseline: that is what is brought up to date.
    write_output(options.write_baseline, checker::Baseline::write(findings), inputs);
    std::cerr << "wrote " << options.write_baseline.string() << "; check with --baseline "
              << options.write_baseline.string() << " from now on\n";
    return 0;
  }
  const bool failed = count(findings, checker::Severity::error) > 0 ||
                      (options.strict && count(findings, checker::Severity::warning) > 0);
  inputs.push_back(options.baseline);
  write_output(options.output, report(options, reading.model, design.has_value(), findings, failed), inputs);
  return failed ? 1 : 0;
}

}  // namespace

void add_check(CLI::App& app, int& exit_code) {
  auto options = std::make_shared<CheckOptions>();
  auto* command = app.add_subcommand(
      "check",
      "Check contracts for design errors.\n\n"
      "Finds events without an emitter or subscriber, sagas that cannot end, incomplete compensation,\n"
      "compensations after the pivot, failures in steps that must not fail, unbounded cycles and competing\n"
      "decisions.\n\n"
      "  quadrille check contracts\n"
      "  quadrille check orders.yaml billing.json                  AsyncAPI 2 or 3: wiring and cycles\n"
      "  quadrille check contracts --format sarif -o findings.sarif\n"
      "  quadrille check nats://127.0.0.1:4222                     all deployed versions\n"
      "  quadrille check contracts --server nats://127.0.0.1:4222 --database-url 'host=... dbname=payment'\n"
      "  quadrille check contracts --write-baseline known.json     accept the existing findings\n"
      "  quadrille check contracts --baseline known.json           fail only on new findings\n"
      "  quadrille check contracts --policy policy.textproto       severities and waivers, such as\n"
      "      rule { code: \"QDR178\" severity: OFF }\n"
      "      waiver { code: \"QDR172\" about: \"purchase.OrderPlaced.email\" reason: \"...\"\n"
      "               owner: \"...\" expires: \"2027-03-31\" }\n\n"
      "Exit code: 0 passed, 1 errors (or warnings with --strict), 2 contracts not found.");
  options->contracts.add_with_asyncapi_to(*command);
  command->add_option("--format", options->format, "text, json, sarif (2.1.0, for code scanning) or junit")
      ->check(CLI::IsMember({"text", "json", "sarif", "junit"}))
      ->capture_default_str();
  command->add_option(
      "-o,--output", options->output,
      "File to write, whose extension selects the format unless --format is given; default: standard output");
  command->add_flag("--strict", options->strict, "Fail on warnings too, such as unread input and unknown senders");
  command->add_flag("--metrics", options->metrics, "Also print the metrics of each saga; json always includes them");
  command
      ->add_option("--server", options->server,
                   "Also compare this NATS server's streams and consumers with the contracts. Pass passwords by "
                   "environment, because other users can see flags")
      ->envname("QUADRILLE_SERVER");
  command->add_option("--replicas", options->replicas, "Number of replicas that --server expects; default: as deployed")
      ->check(CLI::Range(1, 5));
  command->add_option("--as", options->as,
                      "Participant whose user --server logs in as; compares its publish permissions with its contract, "
                      "using probe messages that are not stored");
  command->add_option(
      "--database-url", options->database_url,
      "Also check the settings of this PostgreSQL server (libpq connection string; password in PGPASSWORD)");
  command
      ->add_option("--policy", options->policy,
                   "File with severities and waivers; default: quadrille-policy.textproto beside the contracts")
      ->check(CLI::ExistingFile);
  command->add_option("--baseline", options->baseline, "File with known findings to ignore")->check(CLI::ExistingFile);
  command->add_option("--write-baseline", options->write_baseline, "Write the current findings to this baseline file");
  command->callback([options, command, &exit_code] {
    infer_format(*command, options->output, {{".json", "json"}, {".sarif", "sarif"}, {".xml", "junit"}},
                 options->format);
    options->contracts.default_to_project();
    if (options->policy.empty()) options->policy = default_policy(options->contracts.paths);
    exit_code = run(*options);
  });
}

}  // namespace quadrille::tool
