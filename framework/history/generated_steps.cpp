#include "history/generated_steps.hpp"

#include "contract/later_results.hpp"
#include "core/short_name.hpp"

#include <algorithm>

namespace quadrille::history {
namespace {

/// The timeout or cancellation for which `rival` emits a failure of the pivot.
std::optional<Generated> request_of(const Graph& graph, Graph::Node rival) {
  const auto& step = graph.step(rival);
  if (!step.passes_on || graph.next(rival).size() != 1 || graph.is_step(graph.next(rival).front())) return {};
  const auto senders =
      step.start == contract::Start::event ? graph.before(graph.before(rival).front()) : std::vector{rival};
  if (senders.size() != 1 || !graph.step(senders.front()).passes_on) return {};
  const auto& request = graph.step(senders.front());
  for (const auto pivot : graph.before(graph.next(rival).front())) {
    if (graph.step(pivot).kind != v1::PIVOT || !step.is_rival_of(graph.step(pivot))) continue;
    if (request.cancels)
      return Generated{Generated::Role::cancel, senders.front(), pivot, "the command " + short_name(request.input)};
    const auto starts = [&](auto next) {
      return !graph.is_step(next) && graph.event(next).has_role(v1::SagaRole::START);
    };
    const auto arming = request.timeout ? graph.step_of(request.service, request.timeout->armed_by) : -1;
    if (request.name.starts_with("Expire") && arming >= 0 && std::ranges::any_of(graph.next(arming), starts))
      return Generated{Generated::Role::timeout, senders.front(), pivot, "the timeout"};
  }
  return {};
}

}  // namespace

std::optional<Generated> generated(const Graph& graph, Graph::Node node) {
  if (!graph.is_step(node)) return {};
  const auto& step = graph.step(node);
  const auto sibling = [&](const std::string& name) { return graph.step_of(step.service, name); };
  if (!step.finishes.empty())
    return Generated{Generated::Role::notice, node, sibling(step.finishes), "the webhook " + short_name(step.input)};
  if (const auto* finisher = contract::late_step_of(*graph.model().find_participant(step.participant), step))
    return Generated{Generated::Role::late_result, node, sibling(finisher->finishes),
                     "the undoing of a late " + short_name(finisher->emits().front())};
  if (!step.passes_on || step.emits().empty()) return {};
  if (step.kind == v1::OBSERVER && step.settles.size() == 1 && sibling(step.settles.front()) >= 0) {
    const auto command = sibling(step.settles.front());
    if (const auto cancel = graph.step(command).cancels && !step.cancels ? generated(graph, command) : std::nullopt)
      return Generated{Generated::Role::close_cancel, node, cancel->written, "the closing of " + cancel->name};
  }
  for (const auto rival : graph.next(graph.event_node(step.emits().front())))
    if (auto request = request_of(graph, rival); request && request->first == node) return request;
  return request_of(graph, node);
}

}  // namespace quadrille::history
