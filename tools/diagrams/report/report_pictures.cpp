#include "diagrams/report/report_pictures.hpp"

#include "diagrams/graph/layout.hpp"
#include "diagrams/report/picture_store.hpp"

#include <nlohmann/json.hpp>

#include <set>

namespace quadrille::report {
namespace {

using nlohmann::ordered_json;

/// The nodes that remain when the reader hides failures, timeouts or both.
ordered_json remaining_json(const graph::Drawing& drawing) {
  const auto ids = [&](const graph::Presentation& presentation) {
    std::vector<std::string> nodes;
    for (const auto& node : graph::present(drawing, presentation).nodes) nodes.push_back(node.id);
    return nodes;
  };
  return {{"failure", ids({.hide_failures = true})},
          {"timer", ids({.hide_timeouts = true})},
          {"failure timer", ids({.hide_failures = true, .hide_timeouts = true})}};
}

/// Null if the drawing is too large, or Graphviz fails on it. The report works without it.
ordered_json optional_picture(const graph::Drawing& drawing, std::size_t max_nodes, PictureStore& store) {
  if (drawing.nodes.empty() || drawing.nodes.size() > max_nodes) return nullptr;
  try {
    return store.add(drawing);
  } catch (const std::runtime_error&) {
    return nullptr;
  }
}

ordered_json system_json(const graph::Views& views, PictureStore& store) {
  constexpr std::size_t max_nodes_with_messages = 100;
  ordered_json system{
      {"opening", store.add(views.opening())}, {"grouped_by", views.grouping().by}, {"groups", ordered_json::array()}};
  if (!views.is_large()) {
    system["messages"] = optional_picture(views.opening(graph::Messages::as_nodes), max_nodes_with_messages, store);
    return system;
  }
  for (const auto& group : views.grouping().shown)
    system["groups"].push_back(
        {{"name", group.name}, {"services", group.services}, {"picture", store.add(views.group(group))}});
  return system;
}

void add_service_pictures(const graph::Views& views, PictureStore& store, ordered_json& services) {
  const auto plain = views.service_network();
  const auto with_messages = views.service_network(graph::Messages::as_nodes);
  for (auto& service : services) {
    const auto focus = graph::Views::service_focus(service["name"].get<std::string>());
    auto& pictures = service["pictures"];
    for (const int depth : {1, 2, 3}) pictures[std::to_string(depth)] = store.add(plain.tree(focus, {depth, depth}));
    pictures["messages"] = store.add(with_messages.tree(focus, {}));
  }
}

void add_event_pictures(const checker::Graph& flow, const graph::Views& views, PictureStore& store,
                        ordered_json& events) {
  // Every depth adds a picture for every event. The upstream and downstream pictures contain the deeper ones.
  const int max_depth = events.size() <= 500 ? 4 : 2;
  const auto network = views.event_network();
  for (std::size_t i = 0; i < events.size(); ++i) {
    const auto focus = views.event_focus(flow.all_events()[i]);
    auto& pictures = events[i]["pictures"];
    for (int depth = 1; depth <= max_depth; ++depth)
      pictures[std::to_string(depth)] = store.add(network.tree(focus, {depth, depth}));
    pictures["upstream"] = store.add(network.tree(focus, {graph::Reach::all, 0}));
    pictures["downstream"] = store.add(network.tree(focus, {0, graph::Reach::all}));
  }
}

void add_saga_pictures(const graph::Drawing& drawing, PictureStore& store, ordered_json& saga) {
  constexpr std::size_t max_nodes_in_swimlanes = 60;
  saga["size"] = drawing.nodes.size();
  if (drawing.nodes.size() > graph::most_nodes) {
    auto& edges = saga["edges"];
    for (const auto& edge : drawing.edges)
      edges.push_back({{"from", edge.from}, {"to", edge.to}, {"labels", edge.labels}});
    return;
  }
  saga["picture"] = store.add(drawing);
  saga["swimlanes"] = optional_picture(graph::present(drawing, {.swimlanes = true}), max_nodes_in_swimlanes, store);
  saga["without"] = remaining_json(drawing);
}

}  // namespace

void add_pictures(const Report& input, ordered_json& model) {
  const std::set<std::string> cycle_rules{"QDR140", "QDR141", "QDR142", "QDR143"};
  const graph::Views views(input.graph, input.views);
  PictureStore store;
  model["system"] = system_json(views, store);
  add_service_pictures(views, store, model["participants"]);
  add_event_pictures(input.graph, views, store, model["events"]);
  for (std::size_t i = 0; i < input.sagas.size(); ++i)
    add_saga_pictures(views.saga(input.sagas[i].view), store, model["sagas"][i]);
  for (std::size_t i = 0; i < input.findings.size(); ++i)
    if (cycle_rules.contains(input.findings[i].code))
      model["findings"][i]["picture"] =
          optional_picture(views.finding(input.findings[i], true), graph::most_nodes, store);
  model["pictures"] = store.finish();
}

}  // namespace quadrille::report
