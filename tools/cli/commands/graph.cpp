#include "checker/asyncapi/design.hpp"
#include "checker/check.hpp"
#include "checker/report.hpp"
#include "cli/commands/commands.hpp"
#include "cli/commands/contract_arguments.hpp"
#include "cli/commands/output_format.hpp"
#include "diagrams/graph/drawing.hpp"
#include "diagrams/graph/paths.hpp"
#include "diagrams/graph/scenario.hpp"
#include "diagrams/report/report.hpp"
#include "support/terminal/table.hpp"

#include <algorithm>
#include <charconv>
#include <iostream>
#include <map>
#include <memory>

namespace quadrille::tool {
namespace {

struct GraphOptions {
  ContractArguments contracts;
  std::string view = "saga";
  std::string scenario;
  std::string format = "text";
  std::filesystem::path output;
  graph::Presentation presentation;
};

/// The parts that differ between Protobuf contracts and AsyncAPI documents.
struct GraphInput {
  std::function<std::vector<checker::Finding>(const checker::Graph&)> check;
  std::map<std::string, std::string> comments;
  bool draws_unmatched = false;
};

const checker::SagaView& choose_saga(const std::vector<checker::SagaView>& sagas, const std::string& view) {
  std::string names;
  for (const auto& saga : sagas) {
    if (view == "saga:" + saga.name || (view == "saga" && sagas.size() == 1)) return saga;
    names += " saga:" + saga.name;
  }
  if (view == "saga" && sagas.empty())
    throw std::runtime_error(
        "no saga is declared: no event has a role START. --view services draws the events between services");
  if (view == "saga")
    throw std::runtime_error(std::to_string(sagas.size()) + " sagas are declared; add --view with one of" + names);
  throw std::runtime_error("--view " + view + ": choose one of" + names + " services event:TYPE finding:ID");
}

/// `event:TYPE` or `event:TYPE:DEPTH`; the type by its full or, where that is enough, its short name.
graph::Drawing draw_around(const checker::Graph& graph, std::string what) {
  int depth = 2;
  if (const auto colon = what.rfind(':'); colon != std::string::npos) {
    const auto [end, error] = std::from_chars(what.data() + colon + 1, what.data() + what.size(), depth);
    if (error != std::errc() || end != what.data() + what.size() || depth < 1)
      throw std::runtime_error("--view event:" + what + ": the depth is a number from 1");
    what.resize(colon);
  }
  std::vector<checker::Graph::Node> matches;
  std::string names;
  for (const auto node : graph.all_events()) {
    if (graph.event(node).name == what) return graph::draw_neighbourhood(graph, node, depth);
    if (graph.event(node).short_name != what) continue;
    matches.push_back(node);
    names += " " + graph.event(node).name;
  }
  if (matches.size() == 1) return graph::draw_neighbourhood(graph, matches.front(), depth);
  if (!matches.empty()) throw std::runtime_error("--view event:" + what + " is ambiguous; choose one of" + names);
  throw std::runtime_error("--view event:" + what + ": no contract declares such an event");
}

graph::Drawing draw_one_finding(const checker::Graph& graph, std::vector<checker::Finding> findings,
                                const std::string& id) {
  std::erase_if(findings, [&](const checker::Finding& finding) {
    return finding.code != id && (id.size() < 6 || !checker::fingerprint(finding).starts_with(id));
  });
  if (findings.empty())
    throw std::runtime_error(
        "--view finding:" + id +
        ": there is none; give a code, or the beginning of a fingerprint from check --format json");
  if (findings.size() > 1) {
    std::cerr << "warning: " << findings.size() << " findings match " << id << "; drawing the first of";
    for (const auto& finding : findings) std::cerr << " finding:" << checker::fingerprint(finding).substr(0, 12);
    std::cerr << "\n";
  }
  auto drawing = graph::draw_finding(graph, findings.front());
  if (!drawing.nodes.empty()) return drawing;
  throw std::runtime_error(
      "--view finding:" + id +
      ": it is about no step, event or participant, so there is nothing to draw: " + findings.front().message);
}

graph::Drawing draw(const GraphOptions& options, const checker::Graph& graph,
                    const std::vector<checker::SagaView>& sagas, const GraphInput& source) {
  if (options.view == "services") {
    auto drawing = graph::draw_services(graph);
    if (source.draws_unmatched) graph::add_unmatched_messages(graph, drawing);
    return drawing;
  }
  if (options.view.starts_with("event:")) return draw_around(graph, options.view.substr(6));
  if (options.view.starts_with("finding:")) return draw_one_finding(graph, source.check(graph), options.view.substr(8));
  return graph::draw_saga(graph, choose_saga(sagas, options.view));
}

/// The scenarios of a saga: all as a page of Markdown or a row of diagrams, or the one that is asked for.
std::string tell_scenarios(const GraphOptions& options, const checker::Graph& graph, const checker::SagaView& saga) {
  const bool plantuml = options.format == "plantuml";
  std::string text = plantuml || !options.scenario.empty() ? "" : "# Saga " + saga.name + "\n";
  std::string names;
  for (const auto& scenario : graph::scenarios(graph, saga)) {
    names += "\n  " + scenario.name;
    if (!options.scenario.empty() && options.scenario != scenario.name) continue;
    if (plantuml)
      text += graph::as_plantuml(graph, scenario);
    else if (options.scenario.empty())
      text += "\n## " + scenario.name + "\n\n```mermaid\n" + graph::as_mermaid(graph, scenario) + "```\n";
    else
      text += graph::as_mermaid(graph, scenario);
  }
  if (text.empty()) throw std::runtime_error("--scenario " + options.scenario + ": choose one of" + names);
  return text;
}

/// Whatever the view: the report has them all.
std::string everything(const checker::Graph& graph, const std::vector<checker::SagaView>& sagas,
                       const GraphInput& source) {
  report::Report input{graph, {}, source.check(graph), source.comments};
  for (const auto& saga : sagas) input.sagas.push_back({saga, graph::scenarios(graph, saga)});
  return report::as_html(input);
}

std::string connections_text(const graph::Drawing& drawing) {
  std::vector<std::vector<std::string>> rows{{"FROM", "TO", "EVENT"}};
  for (const auto& edge : drawing.edges)
    for (const auto& event : edge.labels) rows.push_back({edge.from, edge.to, event});
  return terminal::table(rows);
}

std::string picture(const GraphOptions& options, const checker::Graph& graph, const GraphInput& source) {
  const auto sagas = checker::sagas(graph);
  if (options.format == "html") return everything(graph, sagas, source);
  if (options.format == "text" && options.view == "services")
    return connections_text(draw(options, graph, sagas, source));
  if (options.format == "text" || options.format == "sequence" || options.format == "plantuml") {
    if (!options.view.starts_with("saga"))
      throw std::runtime_error("--format " + options.format +
                               " draws a saga; use dot, mermaid, svg or graphml for --view " + options.view);
    const auto& saga = choose_saga(sagas, options.view);
    return options.format == "text" ? graph::as_outline(graph, saga) : tell_scenarios(options, graph, saga);
  }
  const auto drawing = graph::present(draw(options, graph, sagas, source), options.presentation);
  if (options.format == "dot") return graph::as_dot(drawing);
  if (options.format == "graphml") return graph::as_graphml(drawing);
  return options.format == "mermaid" ? graph::as_mermaid(drawing) : graph::as_svg(drawing);
}

/// A drawing of some participants looks complete: tells who is missing.
void warn_of_absent_participants(const checker::Graph& graph) {
  std::map<std::string, std::string> events;  // by who says them
  for (const auto node : graph.all_events()) {
    if (!graph.before(node).empty() || graph.next(node).empty() || graph.event(node).said_by_framework()) continue;
    auto& names = events[graph.event(node).context];
    names += (names.empty() ? "" : ", ") + graph.event(node).short_name;
  }
  for (const auto& [participant, names] : events)
    std::cerr << terminal::printable("warning: no participant in these contracts emits " + names +
                                     "; add the folder of " + participant)
              << "\n";
}

void write_picture(const GraphOptions& options, const contract::Model& model, const GraphInput& source) {
  const checker::Graph graph(model);
  const auto drawn = picture(options, graph, source);
  // Names in the contracts must not control the terminal.
  write_output(options.output, options.format == "html" ? drawn : terminal::printable_lines(drawn),
               options.contracts.paths);
}

int run(GraphOptions options, bool view_given) {
  const auto& shown = options.presentation;
  if (shown.swimlanes && options.format != "svg") throw std::runtime_error("--swimlanes needs --format svg");
  if ((shown.hide_failures || shown.hide_timeouts) &&
      !std::set<std::string>{"svg", "dot", "mermaid", "graphml"}.contains(options.format))
    throw std::runtime_error("--hide-failures and --hide-timeouts need --format svg, dot, mermaid or graphml");
  if (const auto extension = lower_case(options.output.extension().string());
      extension == ".png" || extension == ".pdf" || extension == ".jpg")
    throw std::runtime_error("-o: " + extension +
                             " is not supported; write .svg, or write .dot and convert it with Graphviz");
  if (const auto design = asyncapi::read_design(options.contracts.paths)) {
    if (!view_given) options.view = "services";
    if (options.view.starts_with("saga"))
      throw std::runtime_error("--view " + options.view +
                               ": AsyncAPI documents declare no sagas; use --view services or --view event:NAME");
    std::cerr << checker::as_text(asyncapi::gaps_in_design(*design), false);
    const auto check = [&](const checker::Graph&) { return asyncapi::check_design(*design); };
    write_picture(options, design->model, {check, design->comments, true});
    return 0;
  }
  const auto contracts = options.contracts.load();
  if (report_faults(contracts)) return 1;
  const auto& model = contracts.reading().model;
  const auto check = [](const checker::Graph& graph) { return checker::check(graph, checker::sagas(graph)); };
  warn_of_absent_participants(checker::Graph(model));
  write_picture(options, model, {check, report::event_comments(model, contracts.pool())});
  return 0;
}

}  // namespace

void add_graph(CLI::App& app, int& exit_code) {
  auto options = std::make_shared<GraphOptions>();
  auto* command = app.add_subcommand(
      "graph",
      "Draw the flow that the contracts declare.\n\n"
      "Also reads AsyncAPI 2 and 3 documents, one per service. SVG and HTML need Graphviz.\n\n"
      "  quadrille graph orders.yaml billing.json -o services.svg\n"
      "  quadrille graph contracts/shop                                   a saga for the terminal\n"
      "  quadrille graph contracts/shop --format svg -o checkout.svg\n"
      "  quadrille graph contracts/shop --format html -o report.html      an interactive report\n"
      "  quadrille graph contracts/shop --view services --format mermaid\n"
      "  quadrille graph contracts/shop --view event:StockReserved:1 --format dot\n"
      "  quadrille graph contracts/shop --format sequence                 a page of diagrams, one per scenario:\n"
      "                                                                   happy path, each failure, each timeout\n"
      "  quadrille graph contracts/shop --format plantuml --scenario 'happy path'");
  options->contracts.add_to(*command);
  command
      ->add_option("--view", options->view,
                   "services, saga (if there is only one), saga:NAME, event:TYPE[:DEPTH] or finding:ID; ID is a rule "
                   "code, or the prefix of a fingerprint from check --format json")
      ->capture_default_str();
  command->add_flag("--swimlanes", options->presentation.swimlanes, "Give each participant a column (svg)");
  command->add_flag("--hide-failures", options->presentation.hide_failures, "Leave out failure paths");
  command->add_flag("--hide-timeouts", options->presentation.hide_timeouts, "Leave out timeout paths");
  command->add_option("--scenario", options->scenario, "One scenario by name; default: all (sequence and plantuml)");
  command
      ->add_option("--format", options->format,
                   "text, dot, mermaid, svg, html, graphml, sequence (Mermaid) or plantuml")
      ->check(CLI::IsMember({"text", "dot", "mermaid", "svg", "html", "graphml", "sequence", "plantuml"}))
      ->capture_default_str();
  command->add_option(
      "-o,--output", options->output,
      "File to write, whose extension selects the format unless --format is given; default: standard output");
  command->callback([options, command, &exit_code] {
    infer_format(*command, options->output,
                 {{".svg", "svg"},
                  {".dot", "dot"},
                  {".gv", "dot"},
                  {".mmd", "mermaid"},
                  {".mermaid", "mermaid"},
                  {".html", "html"},
                  {".graphml", "graphml"},
                  {".md", "sequence"},
                  {".puml", "plantuml"}},
                 options->format);
    exit_code = run(*options, command->count("--view") > 0);
  });
}

}  // namespace quadrille::tool
