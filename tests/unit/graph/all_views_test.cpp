// Every view, format and export of many designs. Graphviz is replaced, so that its version changes no result.
#include "checker/check.hpp"
#include "checker/report.hpp"
#include "graph/declared_flow.hpp"
#include "graph/export/export.hpp"
#include "graph/groups.hpp"
#include "graph/layered_graph.hpp"
#include "graph/report/report_model.hpp"
#include "graph/report/report_pictures.hpp"
#include "graph/ring_layout.hpp"
#include "graph/svg.hpp"
#include "unit/checker/corpus.hpp"
#include "unit/checker/digests.hpp"
#include "unit/checker/model_builder.hpp"

#include <nlohmann/json.hpp>

#include <random>

namespace quadrille::graph::all_views {
namespace {

using digests::row;

std::string fields_of(const Drawing& drawing) {
  auto text = row("drawing", drawing.title, drawing.swimlanes, drawing.note, drawing.caption);
  for (const auto& node : drawing.nodes)
    text += row(node.id, node.title, node.subtitle, node.kind, node.state, node.joins, node.row, node.frame,
                node.folded, node.side);
  for (const auto& edge : drawing.edges)
    text += row(edge.from, "->", edge.to, edge.labels, edge.line, edge.state, edge.events, edge.cycle, edge.usual,
                edge.folded);
  if (drawing.tree)
    for (const auto& branch : *drawing.tree) text += row(branch.parent, branch.upstream);
  return text;
}

/// Answers like `dot -Tjson0`, with a different place for each node, cluster and edge of the source.
std::string made_up_layout(const std::string& source) {
  std::string objects;
  std::string edges;
  std::size_t count = 0;
  const auto point = [&] {
    ++count;
    return std::to_string(20 + (((count * 97) + source.size()) % 600)) + "," + std::to_string(900 - (count * 13 % 800));
  };
  for (auto at = source.find("id="); at != std::string::npos; at = source.find("id=", at + 1)) {
    const auto end = source.find_first_of(",;]", at);
    const auto id = source.substr(at + 3, end - at - 3);
    const bool is_edge = id[0] == 'e' || id[0] == 't';
    const bool back = source.compare(end, 9, ",dir=back") == 0;
    std::string position = id[0] != 'e' ? "" : back ? "s," : "e,";
    for (int i = 0; i < (id[0] == 'e' ? 5 : id[0] == 't' ? 4 : id[0] == 'l' ? 2 : 1); ++i) position += point() + " ";
    auto& list = is_edge ? edges : objects;
    list.append(list.empty() ? "" : ",")
        .append(R"({"id":")")
        .append(id)
        .append(id[0] == 'l' ? R"(","bb":")" : R"(","pos":")");
    list.append(position).append(back ? R"(","dir":"back"})" : R"("})");
  }
  return R"({"bb":"4,8,)" + std::to_string(640 + (source.size() * 7 % 1500)) + R"(,920","objects":[)" + objects +
         R"(],"edges":[)" + edges + "]}";
}

std::string painted(const Drawing& drawing, const Layout& layout, Style style = Style::page) {
  Pieces pieces;
  return pieces.join(paint(drawing, layout, style, pieces));
}

/// With what Graphviz would get.
std::string pictured(const Drawing& drawing) {
  auto text = fields_of(drawing);
  if (drawing.nodes.empty()) return text;
  if (drawing.tree) return text + painted(drawing, lay_out(drawing), Style::bare);
  const LayeredGraph layered(drawing);
  std::vector<std::string> results;
  for (const auto& source : layered.sources()) {
    text += source;
    results.push_back(made_up_layout(source));
  }
  return text + painted(drawing, layered.best_layout(results));
}

std::string in_text_formats(const Drawing& drawing) {
  return as_dot(drawing) + as_mermaid(drawing) + as_graphml(drawing);
}

std::string saga_views(const checker::Graph& graph, const Views& views, const checker::SagaView& saga) {
  const auto written = views.saga(saga, Steps::written);
  auto text = pictured(written) + in_text_formats(written) + fields_of(views.saga(saga, Steps::expanded)) +
              fields_of(views.saga(saga, Steps::written, Messages::as_nodes)) +
              fields_of(present(written, {.hide_failures = true})) +
              fields_of(present(written, {.hide_timeouts = true})) + as_outline(graph, saga, Steps::expanded) +
              exports::canvas(graph, saga);
  if (written.nodes.size() % 3 == 0) text += pictured(present(written, {.swimlanes = true}));
  for (const auto& scenario : scenarios(graph, saga, Steps::written))
    text += as_mermaid(graph, scenario) + row(scenario.nodes);
  auto declared = draw_declared_flow(graph, saga);
  for (const auto& edge : declared.edges)
    for (const auto& [step, event] : emissions(graph, edge)) text += row(step, event);
  for (const auto step : graph.all_steps())
    if (graph.conducts(step)) add_orchestrator_step(graph, saga, graph.label(step), declared);
  return text + fields_of(declared);
}

std::string neighbourhoods(const checker::Graph& graph, const Views& views) {
  const auto event = views.event_focus(graph.all_events()[graph.all_events().size() / 2]);
  const auto service = Views::service_focus(graph.model().participants.back().name);
  const auto events = views.event_network();
  return pictured(events.tree(event, {Reach::all, 2})) + fields_of(events.subgraph(event, {1, 3})) +
         fields_of(views.event_network(Messages::as_nodes, {.hide_failures = true}).subgraph(event, {2, 1})) +
         pictured(views.service_network().tree(service, {2, 3})) +
         fields_of(views.service_network(Messages::as_nodes).tree(service, {}));
}

std::string cycle_views(const Views& views, const std::vector<checker::Finding>& findings) {
  std::string text;
  for (const auto& finding : findings) text += fields_of(views.finding(finding, true));
  for (const auto& cycle : views.cycles()) text += row(cycle) + fields_of(views.cycle(cycle));
  return text;
}

report::Report report_of(const checker::Graph& graph) {
  report::Report input{graph, {}, checker::check(graph, checker::sagas(graph))};
  for (const auto& saga : checker::sagas(graph)) input.sagas.push_back({saga, scenarios(graph, saga)});
  return input;
}

TEST(AllViews, OfProgramsStayTheSame) {
  digests::Digests golden("program-views.txt");
  for (const auto& design : corpus::programs()) {
    const checker::Graph graph(design.model);
    const Views views(graph, {});
    for (const auto& saga : checker::sagas(graph))
      golden.add(design.name + " saga " + saga.name, saga_views(graph, views, saga));
    golden.add(design.name + " system", fields_of(views.opening()) +
                                            in_text_formats(views.services(Messages::as_nodes)) +
                                            neighbourhoods(graph, views));
  }
  golden.expect_unchanged();
}

TEST(AllViews, WithASubscriberOfEveryEventStayTheSame) {
  digests::Digests golden("subscribed-views.txt");
  for (const auto& design : corpus::programs()) {
    checker::ModelBuilder builder("zoo");
    for (const auto& [name, event] : design.model.events) builder.step("On" + event.short_name, {name}, {});
    auto model = design.model;
    for (auto& step : model.participants.emplace_back(builder.model.participants.front()).steps)
      step.kind = v1::OBSERVER;
    const checker::Graph graph(model);
    const Views views(graph, {});
    std::string text;
    for (const auto& saga : checker::sagas(graph))
      text += fields_of(views.saga(saga, Steps::written)) + as_outline(graph, saga, Steps::written);
    golden.add(design.name, text);
  }
  golden.expect_unchanged();
}

TEST(AllViews, OfFaultyExamplesStayTheSame) {
  digests::Digests golden("example-views.txt");
  for (const auto& design : corpus::faulty_examples()) {
    if (design.model.events.size() > 60) continue;
    const checker::Graph graph(design.model);
    const auto sagas = checker::sagas(graph);
    const auto findings = checker::check(graph, sagas);
    const Views views(graph, {.findings = findings});
    auto text = cycle_views(views, findings) + fields_of(views.opening());
    for (const auto& saga : sagas) text += fields_of(views.saga(saga, Steps::written)) + exports::canvas(graph, saga);
    golden.add(design.name, text);
  }
  golden.expect_unchanged();
}

TEST(AllViews, ExportsAndReportsStayTheSame) {
  const std::set<std::string> chosen{"card", "examples/bookshop", "hostile", "orchestrated", "render", "retry", "shop"};
  digests::Digests golden("exports.txt");
  for (const auto& design : corpus::programs()) {
    if (!chosen.contains(design.name)) continue;
    const checker::Graph graph(design.model);
    auto input = report_of(graph);
    input.comments = report::event_comments(design.model, design.contracts.pool());
    auto model = report::model_of(input);
    if (design.name == "card" || design.name == "retry") report::add_pictures(input, model);
    model.erase("rules");
    model.erase("pictures");
    std::string text;
    const auto flat = model.flatten();
    for (const auto& [place, value] : flat.get_ref<const nlohmann::json::object_t&>()) {
      // The numbers of layered pictures are offsets, which depend on Graphviz.
      const bool is_offset =
          value.is_number() && !place.ends_with("/size") &&
          (place.starts_with("/sagas") || place.starts_with("/system") || place.starts_with("/findings"));
      text += place + " " + (is_offset ? "picture" : value.dump()) + "\n";
    }
    golden.add(design.name + " report", text);
    golden.add(design.name + " json", checker::as_json(design.model, {{"saga", 1, 2, 3, 4, 5, 6}}, input.findings));
    golden.add(design.name + " findings", checker::as_text(input.findings, false));
    golden.add(design.name + " streams", exports::streams(design.model));
    for (const auto& participant : design.model.participants)
      golden.add(design.name + " asyncapi " + participant.name,
                 exports::asyncapi(design.model, participant, design.contracts.pool()));
  }
  golden.expect_unchanged();
}

/// Services with owners, folders and names of all lengths, which hear random events. Nobody sends some of those.
contract::Model random_system(unsigned services, unsigned inputs, ViewOptions& options) {
  std::mt19937 random(services);
  contract::Model model;
  const auto event_name = [](auto number) {
    return "Event" + std::string(number % 5 * 9, 'x') + std::to_string(number);
  };
  for (unsigned i = 0; i < services; ++i) {
    const auto name = std::string(1, static_cast<char>('a' + (i * 26 / services))) +
                      (i % 4 == 1 ? "_with_a_name_that-is.farTooLongForOneLineOfAnyBoxInAPictureOfServices" : "") +
                      std::to_string(i);
    checker::ModelBuilder builder(name);
    for (unsigned k = 0; k < inputs; ++k) {
      const auto heard = event_name(random() % ((2 * services) + 3));
      builder.step("S" + std::to_string(k), {heard}, {event_name((2 * i) + (k % 2))});
      if (random() % 9 == 0) options.assumed.emplace(heard, name);
    }
    auto& added = model.participants.emplace_back(builder.model.participants.front());
    added.owner = services % 2 == 0 && i % 7 != 0 ? "team" + std::to_string(random() % (1 + (services / 4))) : "";
    added.external = i % 6 == 0;
    added.location.file = "all/part" + std::to_string(random() % 3) + "/" + name + "/api.proto";
    if (services % 3 == 0 && i % 5 != 0) options.domains[name] = "domain" + std::to_string(random() % 2);
    model.events.merge(builder.model.events);
  }
  std::ranges::sort(model.participants, {}, &contract::Participant::name);
  return model;
}

TEST(AllViews, ShowEachKindOfNodeAndLine) {
  digests::Digests golden("kinds.txt");
  const std::vector<std::string> titles{"a\\b\"c<d>&\n",
                                        "ÄÖü 漢字 😀 ilmW",
                                        "exactly twenty-six letters",
                                        "with blanks, twenty-seven l",
                                        "OneLongNameInCamelCaseThatNeedsThreeLinesOfABoxToBeRead",
                                        "first.second_third-fourth/fifth:sixth",
                                        std::string(72, 'x'),
                                        std::string(73, 'y'),
                                        std::string(40, 'z') + "1" + std::string(40, 'z'),
                                        std::string(40, 'z') + "2" + std::string(40, 'z')};
  const std::vector<std::string> states{"", "visited", "unvisited", "waiting", "stuck", "focus", "repeat", "cyclic"};
  for (std::size_t kind = 0; kind <= static_cast<std::size_t>(Kind::ending); ++kind) {
    const auto& title = titles[kind % titles.size()];
    Drawing drawing{.title = title, .note = kind % 2 == 0 ? "" : "A note\nof two lines"};
    drawing.nodes = {{"p.A", title, "", static_cast<Kind>(kind), states[kind % states.size()], kind % 2 == 0},
                     {"q.B", titles[(kind + 1) % titles.size()], title, static_cast<Kind>(kind)}};
    drawing.edges = {{"p.A",
                      "q.B",
                      {titles.begin(), titles.begin() + static_cast<long>(kind % 9)},
                      static_cast<Line>(kind % 6),
                      states[kind % 3],
                      {},
                      static_cast<Cycle>(kind % 4),
                      kind % 5 == 0},
                     {"q.B", kind % 2 == 0 ? "q.B" : "p.A", {"back"}}};
    golden.add(std::to_string(kind),
               pictured(drawing) + in_text_formats(drawing) + painted(drawing, lay_out_ring(drawing)));
  }
  golden.expect_unchanged();
}

TEST(AllViews, OfRandomDrawingsStayTheSame) {
  digests::Digests golden("random-drawings.txt");
  for (unsigned seed = 0; seed < 24; ++seed) {
    std::mt19937 random(seed);
    const auto id = [](auto number) { return "p" + std::to_string(number % 3) + ".N" + std::to_string(number); };
    Drawing drawing;
    // Most nodes hang on one of the first ones, so that some layers are crowded.
    for (unsigned i = 0; i < 4 + (seed * 3 / 2); ++i) {
      drawing.nodes.push_back({id(i), id(i), "", seed % 2 == 0 ? Kind::participant : Kind::observer});
      std::set<unsigned> others;
      for (auto count = i == 0 ? 0 : (random() % 6 + 2) / 3; count > 0; --count) {
        const auto choices = random() % 4 == 0 ? i + 1 : std::min(i, 1 + (seed % 3));
        others.insert(static_cast<unsigned>(random() % choices));
      }
      for (const auto other : others) {
        Edge edge{id(other), id(i), {"E" + std::to_string(random() % 4)}};
        if (random() % 6 == 0) edge.line = Line::failure;
        if (random() % 6 < (seed % 4 == 2 ? 5 : 1)) std::swap(edge.from, edge.to);
        drawing.edges.push_back(edge);
      }
    }
    golden.add(std::to_string(seed), pictured(drawing));
  }
  golden.expect_unchanged();
}

TEST(AllViews, GroupServicesByWhatMostOfThemShare) {
  digests::Digests golden("groupings.txt");
  // Services, how many of them have an owner, and the owners.
  for (const auto& [services, owned, owners] : std::vector<std::tuple<unsigned, unsigned, unsigned>>{{10, 4, 2},
                                                                                                     {10, 5, 2},
                                                                                                     {10, 6, 2},
                                                                                                     {10, 10, 1},
                                                                                                     {10, 10, 8},
                                                                                                     {60, 60, 30},
                                                                                                     {62, 62, 31},
                                                                                                     {81, 81, 2},
                                                                                                     {504, 504, 12},
                                                                                                     {961, 0, 1}}) {
    contract::Model model;
    for (unsigned i = 0; i < services; ++i)
      model.participants.push_back({"s" + std::to_string(i), i < owned ? "team" + std::to_string(i % owners) : ""});
    const auto grouping = group_services(model, {}, "");
    std::string text;
    for (const auto& group : grouping.shown) text += row(group.name, group.services);
    golden.add(std::to_string(owned) + " of " + std::to_string(services) + " owned by " + std::to_string(owners), text,
               " " + std::to_string(grouping.shown.size()) + " by " + grouping.by);
  }
  golden.expect_unchanged();
}

TEST(AllViews, ReportOfALargeSystemHasItsGroupsAndListsTheEdgesOfAHugeSaga) {
  checker::ModelBuilder builder("long");
  for (std::size_t i = 0; i <= most_nodes; ++i)
    builder.step("S" + std::to_string(i), {"E" + std::to_string(i)}, {"E" + std::to_string(i + 1)});
  auto& role = builder.model.events.at("E0").roles.emplace_back();
  role.set_saga("huge");
  role.set_role(v1::SagaRole::START);
  for (int i = 10; i < 31; ++i)
    builder.model.participants.push_back({"s" + std::to_string(i), i < 20 ? "blue" : "red"});
  const checker::Graph graph(builder.model);
  const report::Report input{graph, {{checker::sagas(graph).at(0), {}}}, {}};
  nlohmann::json model;  // without services and events, whose pictures would take long
  report::add_pictures(input, model);

  const Views views(graph, {});
  auto edges = nlohmann::json::array();
  for (const auto& edge : views.saga(input.sagas[0].view, Steps::written).edges)
    edges.push_back({{"from", edge.from}, {"to", edge.to}, {"labels", edge.labels}});
  EXPECT_GE(edges.size(), most_nodes);
  EXPECT_EQ(model["sagas"][0]["edges"], edges);
  EXPECT_FALSE(model["sagas"][0].contains("picture"));
  std::string groups;
  for (const auto& group : model["system"]["groups"])
    groups += row(group.at("name").dump(), group.at("services").size(), group.at("picture").is_number());
  EXPECT_EQ(groups, " \"blue\" 10 1\n \"no owner\" 1 1\n \"red\" 11 1\n");
}

TEST(AllViews, OfRandomSystemsStayTheSame) {
  digests::Digests golden("system-views.txt");
  for (const auto& [services, inputs] : {std::pair{1U, 5U},
                                         {2U, 2U},
                                         {3U, 3U},
                                         {5U, 1U},
                                         {6U, 2U},
                                         {9U, 2U},
                                         {14U, 2U},
                                         {16U, 9U},
                                         {20U, 1U},
                                         {21U, 2U},
                                         {25U, 1U},
                                         {44U, 3U},
                                         {66U, 1U},
                                         {130U, 1U}}) {
    ViewOptions options{.asyncapi = services % 2 == 1};
    const auto model = random_system(services, inputs, options);
    const checker::Graph graph(model);
    options.findings = checker::check(graph, {});
    std::erase_if(options.findings, [](const auto& finding) { return !finding.code.starts_with("QDR14"); });
    const Views views(graph, options);
    const auto name = std::to_string(services) + " services ";
    auto opening = views.opening();
    opening.caption = {"One line.", "Another <line>."};
    golden.add(name + "opening", pictured(opening) + in_text_formats(opening), " by " + views.grouping().by);
    golden.add(name + "ring", painted(views.services(), lay_out_ring(views.services())) +
                                  painted(views.overview(), lay_out_ring(views.overview())));
    golden.add(name + "cycles", digests::rows(options.findings) + cycle_views(views, options.findings));
    golden.add(name + "neighbourhoods", neighbourhoods(graph, views));
    std::string groups;
    for (const auto& grouping : all_groupings(model, options.domains))
      for (const auto* list : {&grouping.declared, &grouping.shown})
        for (const auto& group : *list) groups += row(grouping.by, group.name, group.services);
    for (const auto& group : views.grouping().shown) groups += fields_of(views.group(group, true));
    golden.add(name + "groups", groups);
  }
  golden.expect_unchanged();
}

}  // namespace
}  // namespace quadrille::graph::all_views
