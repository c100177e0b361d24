#pragma once

#include "contract/loops.hpp"
#include "history/graph.hpp"
#include "history/rules.hpp"

#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace quadrille::history {

/// A contract model, prepared for laying recorded events over it. The model outlives it. Used by one thread at a time.
class Declared {
 public:
  /// A running participant knows only its own contract.
  enum class Knowledge { all_participants, one_participant };
  explicit Declared(const contract::Model& model, Knowledge knowledge = Knowledge::all_participants);

  [[nodiscard]] bool is_complete() const { return knowledge_ == Knowledge::all_participants; }
  [[nodiscard]] const Graph& graph() const { return graph_; }
  [[nodiscard]] const std::vector<SagaView>& sagas() const { return sagas_; }
  /// -1 where no contract declares it.
  [[nodiscard]] Graph::Node event_of(const std::string& type) const;
  /// Place among the views; -1 where there is none.
  [[nodiscard]] int saga_of(const std::string& name) const;
  /// The step of `source` that says `event` because of `cause`; where the cause is unknown (-1), one that needs none.
  /// -1 where the graph has none that could. Of several, the one that a step record names as `recorded` counts.
  [[nodiscard]] Graph::Node step_between(std::string_view source, Graph::Node cause, Graph::Node event,
                                         std::string_view recorded = {}) const;
  /// The step of `source` that emits `event`; -1 unless there is exactly one.
  [[nodiscard]] Graph::Node only_emitter(std::string_view source, Graph::Node event) const;
  /// A way leads from the node to an END_DONE event.
  [[nodiscard]] bool may_complete(Graph::Node node) const { return may_complete_.contains(node); }
  /// The event is an orchestrator's command to compensate.
  [[nodiscard]] bool commands_undo(Graph::Node event) const;
  [[nodiscard]] const Rules& rules(const std::string& participant) const;
  [[nodiscard]] const contract::InnerLoops& inner_loops() const { return inner_loops_; }

 private:
  Knowledge knowledge_;
  Graph graph_;
  std::vector<SagaView> sagas_;
  contract::InnerLoops inner_loops_;
  NodeSet may_complete_;
  std::unordered_map<std::string, Graph::Node> event_by_type_;
  std::unordered_map<std::string, int> saga_by_name_;
  mutable std::map<std::string, Rules> rules_;  ///< made at their first use
};

/// One model from the models of single participants.
[[nodiscard]] contract::Model joined(const std::vector<const contract::Model*>& models);

}  // namespace quadrille::history
