#include "cli/commands/graph_views.hpp"

#include "diagrams/graph/layout.hpp"

#include <algorithm>
#include <charconv>
#include <iostream>

namespace quadrille::tool {
namespace {

/// The first few names, for an error message.
std::string view_choices(const std::vector<std::string>& names) {
  constexpr std::size_t max_listed = 30;
  std::string text;
  for (std::size_t i = 0; i < std::min(names.size(), max_listed); ++i) text += (i == 0 ? "'" : ", '") + names[i] + "'";
  return names.size() <= max_listed ? text : text + " and " + std::to_string(names.size() - max_listed) + " more";
}

/// Removes :DEPTH from the end of `name`, unless the colon belongs to the name.
int take_depth(const std::string& view, std::string& name, int usual,
               const std::function<bool(const std::string&)>& exists) {
  const auto colon = name.rfind(':');
  if (colon == std::string::npos || exists(name)) return usual;
  int depth = 0;
  const auto [end, error] = std::from_chars(name.data() + colon + 1, name.data() + name.size(), depth);
  if (error != std::errc() || end != name.data() + name.size() || depth < 1)
    throw std::runtime_error("--view " + view + ": the depth is a number from 1");
  name.resize(colon);
  return depth;
}

/// By full name, or else by short name.
std::vector<checker::Graph::Node> events_named(const checker::Graph& graph, const std::string& name) {
  std::vector<checker::Graph::Node> matches;
  for (const auto node : graph.all_events()) {
    if (graph.event(node).name == name) return {node};
    if (graph.event(node).short_name == name) matches.push_back(node);
  }
  return matches;
}

graph::Drawing draw_reach(const ViewRequest& request, const graph::Network& network, const graph::Focus& focus,
                          graph::Reach reach) {
  auto drawing = request.for_picture ? network.tree(focus, reach) : network.subgraph(focus, reach);
  if (reach.upstream == 0) drawing.title = "Downstream of " + drawing.title;
  if (reach.downstream == 0) drawing.title = "Upstream of " + drawing.title;
  return drawing;
}

/// `kind` is event, upstream or downstream.
graph::Drawing draw_event_view(const ViewRequest& request, const checker::Graph& graph, const graph::Views& views,
                               const std::string& kind, std::string name) {
  const int depth = take_depth(request.view, name, kind == "event" ? 2 : graph::Reach::all,
                               [&](const std::string& text) { return !events_named(graph, text).empty(); });
  const auto matches = events_named(graph, name);
  if (matches.empty()) throw std::runtime_error("--view " + kind + ":" + name + ": no contract declares such an event");
  if (matches.size() > 1) {
    std::string names;
    for (const auto node : matches) names += " " + graph.event(node).name;
    throw std::runtime_error("--view " + kind + ":" + name + " is ambiguous; choose one of" + names);
  }
  return draw_reach(request, views.event_network(request.messages, request.presentation),
                    views.event_focus(matches.front()),
                    {kind == "downstream" ? 0 : depth, kind == "upstream" ? 0 : depth});
}

graph::Drawing draw_service_view(const ViewRequest& request, const contract::Model& model, const graph::Views& views,
                                 std::string name) {
  const auto exists = [&](const std::string& text) { return model.find_participant(text) != nullptr; };
  const int depth = take_depth(request.view, name, 1, exists);
  if (exists(name))
    return draw_reach(request, views.service_network(request.messages), graph::Views::service_focus(name),
                      {depth, depth});
  std::vector<std::string> names;
  for (const auto& service : model.participants) names.push_back(service.name);
  throw std::runtime_error("--view " + request.view + ": no such service; choose one of " + view_choices(names));
}

const graph::Group& choose_group(const graph::Grouping& grouping, const std::string& name) {
  for (const auto* groups : {&grouping.shown, &grouping.declared})
    if (const auto found = std::ranges::find(*groups, name, &graph::Group::name); found != groups->end()) return *found;
  std::vector<std::string> names;
  for (const auto& group : grouping.shown) names.push_back(group.name);
  throw std::runtime_error("--view group:" + name + ": no such group by " + grouping.by +
                           "; change --group-by, or choose one of " + view_choices(names));
}

graph::Drawing draw_finding_view(const ViewRequest& request, const graph::Views& views,
                                 std::vector<checker::Finding> findings, const std::string& id) {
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
  auto drawing = views.finding(findings.front(), request.for_picture, request.messages);
  if (!drawing.nodes.empty()) return drawing;
  throw std::runtime_error(
      "--view finding:" + id +
      ": it is about no step, event or participant, so there is nothing to draw: " + findings.front().message);
}

graph::Drawing draw_services_view(const ViewRequest& request, const graph::Views& views) {
  auto drawing = views.services(request.messages);
  if (!request.for_picture || drawing.nodes.size() <= graph::most_nodes) return drawing;
  std::cerr << "warning: " << drawing.nodes.size() << " nodes are too many for one picture; drawing --view overview\n";
  return views.overview();
}

}  // namespace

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
  throw std::runtime_error(
      "--view " + view + ": choose one of" + names +
      " services overview group:NAME service:NAME event:TYPE upstream:TYPE downstream:TYPE finding:ID");
}

graph::Drawing draw_view(const ViewRequest& request, const checker::Graph& graph, const graph::Views& views,
                         const std::vector<checker::SagaView>& sagas, const CheckFunction& check) {
  const auto& view = request.view;
  const auto colon = view.find(':');
  const auto kind = colon == std::string::npos ? "" : view.substr(0, colon);
  const auto name = view.substr(colon + 1);
  if (view.empty()) return views.opening(request.messages);
  if (view == "overview") return views.overview();
  if (view == "services") return draw_services_view(request, views);
  if (kind == "group") return views.group(choose_group(views.grouping(), name), request.messages);
  if (kind == "service") return draw_service_view(request, graph.model(), views, name);
  if (kind == "event" || kind == "upstream" || kind == "downstream")
    return draw_event_view(request, graph, views, kind, name);
  return graph::present(kind == "finding" ? draw_finding_view(request, views, check(graph), name)
                                          : views.saga(choose_saga(sagas, view), request.messages),
                        request.presentation);
}

}  // namespace quadrille::tool
