#include "graph/report/report_pictures.hpp"

#include "graph/report/layered_pictures.hpp"

#include <nlohmann/json.hpp>

#include <set>

namespace quadrille::report {
namespace {

using nlohmann::json;

// Every picture is drawn ahead of time, so a larger system gets fewer variants. The command line draws the others.
constexpr std::size_t max_services_with_all_depths = 200;
constexpr std::size_t max_events_with_all_depths = 500;
constexpr std::size_t max_sagas_with_swimlanes = 50;

/// The nodes that remain when the reader hides failures, timeouts or both.
json remaining_json(const graph::Drawing& drawing) {
  const auto ids = [&](const graph::Presentation& presentation) {
    std::vector<std::string> nodes;
    for (const auto& node : graph::present(drawing, presentation).nodes) nodes.push_back(node.id);
    return nodes;
  };
  return {{"failure", ids({.hide_failures = true})},
          {"timer", ids({.hide_timeouts = true})},
          {"failure timer", ids({.hide_failures = true, .hide_timeouts = true})}};
}

/// The report works without this picture, so it is left out if it is too large or Graphviz fails on it.
void add_optional(const std::string& place, graph::Drawing drawing, std::size_t max_nodes, LayeredPictures& layered) {
  if (!drawing.nodes.empty() && drawing.nodes.size() <= max_nodes) layered.add(place, std::move(drawing), false);
}

json system_json(const graph::Views& views, LayeredPictures& layered) {
  constexpr std::size_t max_nodes_with_messages = 100;
  json system{{"grouped_by", views.grouping().by}, {"groups", json::array()}};
  layered.add("/system/opening", views.opening(), true);
  if (!views.is_large()) {
    system["cycles"] = views.cycles();
    add_optional("/system/messages", views.opening(graph::Messages::as_nodes), max_nodes_with_messages, layered);
    return system;
  }
  for (const auto& group : views.grouping().shown) {
    layered.add("/system/groups/" + std::to_string(system["groups"].size()) + "/picture", views.group(group, true),
                true);
    system["groups"].push_back({{"name", group.name}, {"services", group.services}});
  }
  return system;
}

std::size_t add_tree(const graph::Network& network, const graph::Focus& focus, graph::Reach reach,
                     PictureStore& store) {
  const auto drawing = network.tree(focus, reach);
  return store.add(drawing, graph::lay_out(drawing));
}

void add_service_pictures(const graph::Views& views, PictureStore& store, json& services) {
  const auto depths = services.size() <= max_services_with_all_depths ? std::vector{1, 2, 3} : std::vector{1, 2};
  const auto plain = views.service_network();
  const auto with_messages = views.service_network(graph::Messages::as_nodes);
  for (auto& service : services) {
    const auto focus = graph::Views::service_focus(service["name"].get<std::string>());
    auto& pictures = service["pictures"];
    for (const int depth : depths) pictures[std::to_string(depth)] = add_tree(plain, focus, {depth, depth}, store);
    pictures["messages"] = add_tree(with_messages, focus, {}, store);
  }
}

void add_event_pictures(const checker::Graph& flow, const graph::Views& views, PictureStore& store, json& events) {
  // Every depth adds a picture for every event. The upstream and downstream pictures contain the deeper ones.
  const auto depths = events.size() <= max_events_with_all_depths ? std::vector{1, 2, 3, 4} : std::vector{2};
  const auto network = views.event_network();
  for (std::size_t i = 0; i < events.size(); ++i) {
    const auto focus = views.event_focus(flow.all_events()[i]);
    auto& pictures = events[i]["pictures"];
    for (const int depth : depths) pictures[std::to_string(depth)] = add_tree(network, focus, {depth, depth}, store);
    pictures["upstream"] = add_tree(network, focus, {graph::Reach::all, 0}, store);
    pictures["downstream"] = add_tree(network, focus, {0, graph::Reach::all}, store);
  }
}

void add_saga_pictures(const graph::Views& views, const checker::SagaView& view, const std::string& place,
                       bool swimlanes, LayeredPictures& layered, json& saga) {
  constexpr std::size_t max_nodes_in_swimlanes = 60;
  const auto drawing = views.saga(view, graph::Steps::written);
  saga["size"] = drawing.nodes.size();
  if (drawing.nodes.size() > graph::most_nodes) {
    auto& edges = saga["edges"];
    for (const auto& edge : drawing.edges)
      edges.push_back({{"from", edge.from}, {"to", edge.to}, {"labels", edge.labels}});
    return;
  }
  layered.add(place + "/picture", drawing, true);
  if (swimlanes)
    add_optional(place + "/swimlanes", graph::present(drawing, {.swimlanes = true}), max_nodes_in_swimlanes, layered);
  saga["without"] = remaining_json(drawing);
  const auto expanded = views.saga(view, graph::Steps::expanded);
  const auto marks = std::ranges::count(drawing.nodes, graph::Kind::mark, &graph::Node::kind);
  if (std::ssize(expanded.nodes) == std::ssize(drawing.nodes) - marks) return;
  add_optional(place + "/expanded", expanded, graph::most_nodes, layered);
  saga["expanded_without"] = remaining_json(expanded);
}

}  // namespace

void add_pictures(const Report& input, json& model) {
  const std::set<std::string> cycle_rules{"QDR140", "QDR141", "QDR142", "QDR143"};
  const graph::Views views(input.graph, input.views);
  LayeredPictures layered(input.caption);
  model["system"] = system_json(views, layered);
  for (std::size_t i = 0; i < input.sagas.size(); ++i)
    add_saga_pictures(views, input.sagas[i].view, "/sagas/" + std::to_string(i),
                      input.sagas.size() <= max_sagas_with_swimlanes, layered, model["sagas"][i]);
  for (std::size_t i = 0; i < input.findings.size(); ++i)
    if (cycle_rules.contains(input.findings[i].code))
      add_optional("/findings/" + std::to_string(i) + "/picture", views.finding(input.findings[i], true),
                   graph::most_nodes, layered);
  layered.start();
  PictureStore store;
  add_service_pictures(views, store, model["participants"]);
  add_event_pictures(input.graph, views, store, model["events"]);
  layered.finish(store, model);
  model["pictures"] = store.finish();
}

}  // namespace quadrille::report
