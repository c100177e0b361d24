#pragma once

#include "graph/connections.hpp"
#include "graph/groups.hpp"
#include "graph/network.hpp"
#include "graph/paths.hpp"

namespace quadrille::graph {

struct ViewOptions {
  /// AsyncAPI does not say which input causes which output, or that a message needs no receiver. So views follow
  /// services instead of steps, and show the messages without a receiver.
  bool asyncapi = false;
  std::map<std::string, std::string> domains = {};  ///< by service
  std::string group_by = {};                        ///< see group_services()
  /// The event name and the receiving service of each connection that is drawn as doubtful.
  std::set<std::pair<std::string, std::string>> assumed = {};
  std::vector<checker::Finding> findings = {};  ///< see Cycles
};

enum class Messages { on_edges, as_nodes };

/// The views of one system, for the command line and the report. The graph must outlive it.
class Views {
 public:
  Views(const checker::Graph& graph, const ViewOptions& options);

  [[nodiscard]] const Grouping& grouping() const { return grouping_; }
  /// A large system opens as an overview.
  [[nodiscard]] bool is_large() const;

  /// The first picture of a system: its services, its overview, or the messages of its only service.
  [[nodiscard]] Drawing opening(Messages messages = Messages::on_edges) const;
  [[nodiscard]] Drawing services(Messages messages = Messages::on_edges) const;
  /// The groups, and the number of messages between them.
  [[nodiscard]] Drawing overview() const;
  /// The services of a group, and the groups that they exchange messages with. With `summarize`, a crowded drawing
  /// merges those groups.
  [[nodiscard]] Drawing group(const Group& group, bool summarize, Messages messages = Messages::on_edges) const;
  [[nodiscard]] Drawing saga(const checker::SagaView& saga, Steps steps, Messages messages = Messages::on_edges) const;
  /// Empty if the finding is about no step, event or service. With `summarize`, a large dependency cycle is reduced to
  /// a shortest one.
  [[nodiscard]] Drawing finding(const checker::Finding& finding, bool summarize,
                                Messages messages = Messages::on_edges) const;

  /// Single cycles among the services, each as their names. Every line that pictures mark as part of a cycle of
  /// services lies on one of them.
  [[nodiscard]] std::vector<std::vector<std::string>> cycles() const;
  /// One of those, with its messages.
  [[nodiscard]] Drawing cycle(const std::vector<std::string>& services, Messages messages = Messages::on_edges) const;

  /// For the views around a service, and around an event.
  [[nodiscard]] Network service_network(Messages messages = Messages::on_edges) const;
  [[nodiscard]] Network event_network(Messages messages = Messages::on_edges,
                                      const Presentation& presentation = {}) const;
  [[nodiscard]] static Focus service_focus(const std::string& name) { return {{name, name, ""}}; }
  [[nodiscard]] Focus event_focus(checker::Graph::Node event) const { return {message_node(graph_, event), event}; }

 private:
  void mark_assumed(Drawing& drawing) const;
  [[nodiscard]] Drawing marked_connections() const;
  [[nodiscard]] Drawing connections(Messages messages) const;
  [[nodiscard]] Drawing finish_services(Drawing connections, Messages messages) const;
  [[nodiscard]] Drawing finish_steps(Drawing steps, Messages messages) const;
  [[nodiscard]] Drawing around_group(const Group& group, bool merge_neighbours, Messages messages) const;
  [[nodiscard]] Drawing among_services(const std::vector<std::string>& services) const;
  [[nodiscard]] Drawing of_messages(const std::vector<std::string>& events) const;

  const checker::Graph& graph_;
  bool asyncapi_;
  bool is_grouping_chosen_;
  std::set<std::pair<std::string, std::string>> assumed_;
  Cycles cycles_;
  Grouping grouping_;
  Drawing connections_;
  std::map<std::string, std::string> group_of_;  ///< node ids, by service
  std::map<std::string, checker::Graph::Node> step_by_id_;
};

}  // namespace quadrille::graph
