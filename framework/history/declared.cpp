#include "history/declared.hpp"

#include <algorithm>

namespace quadrille::history {

Declared::Declared(const contract::Model& model, Knowledge knowledge)
    : knowledge_(knowledge), graph_(model), sagas_(history::sagas(graph_)) {
  std::vector<Graph::Node> done;
  for (const auto node : graph_.all_events()) {
    event_by_type_[graph_.event(node).name] = node;
    if (graph_.event(node).has_role(v1::SagaRole::END_DONE)) done.push_back(node);
  }
  may_complete_ = graph_.lead_to(done);
  for (std::size_t i = 0; i < sagas_.size(); ++i) saga_by_name_[sagas_[i].name] = static_cast<int>(i);
}

Graph::Node Declared::event_of(const std::string& type) const {
  const auto found = event_by_type_.find(type);
  return found == event_by_type_.end() ? -1 : found->second;
}

int Declared::saga_of(const std::string& name) const {
  const auto found = saga_by_name_.find(name);
  return found == saga_by_name_.end() ? -1 : found->second;
}

Graph::Node Declared::step_between(std::string_view source, Graph::Node cause, Graph::Node event) const {
  for (const auto step : graph_.before(event)) {
    if (graph_.step(step).participant != source) continue;
    const auto start = graph_.step(step).start;
    const auto& before = graph_.before(step);
    // What a timer says is caused by what the step said that armed it.
    if (start == contract::Start::timer) {
      if (cause < 0 || std::ranges::any_of(graph_.before(cause), [&](Graph::Node arming) {
            return std::ranges::find(before, arming) != before.end();
          }))
        return step;
    } else if (cause < 0 ? start == contract::Start::command : std::ranges::find(before, cause) != before.end()) {
      return step;
    }
  }
  return -1;
}

Graph::Node Declared::only_emitter(std::string_view source, Graph::Node event) const {
  auto steps = graph_.before(event);
  std::erase_if(steps, [&](Graph::Node step) { return graph_.step(step).participant != source; });
  return steps.size() == 1 ? steps.front() : -1;
}

bool Declared::commands_undo(Graph::Node event) const {
  const auto& type = graph_.event(event);
  const auto* sender = type.command_to.empty() ? nullptr : graph_.model().find_participant(type.context);
  return sender != nullptr && sender->orchestration &&
         std::ranges::any_of(sender->orchestration->steps, [&](const contract::OrchestratedStep& step) {
           return step.kind == v1::COMPENSATION && step.command == type.name;
         });
}

contract::Model joined(const std::vector<const contract::Model*>& models) {
  contract::Model all;
  for (const auto* model : models) {
    all.participants.insert(all.participants.end(), model->participants.begin(), model->participants.end());
    all.sagas.insert(all.sagas.end(), model->sagas.begin(), model->sagas.end());
    all.events.insert(model->events.begin(), model->events.end());
  }
  std::ranges::stable_sort(all.participants, {}, &contract::Participant::name);
  std::ranges::stable_sort(all.sagas, {}, &contract::Saga::name);
  return all;
}

}  // namespace quadrille::history
