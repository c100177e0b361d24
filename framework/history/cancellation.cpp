#include "history/cancellation.hpp"

#include "core/short_name.hpp"

#include <algorithm>

namespace quadrille::history {

std::optional<Cancellation> cancellation_of(const Graph& graph, const Instance& instance,
                                            const std::vector<Event>& events) {
  const auto& all = instance.happened;
  const auto cause_of = [&](const Happening* one) {
    return one->cause < 0 ? nullptr : &all[static_cast<std::size_t>(one->cause)];
  };
  const auto is_request = [&](const Happening* one) {
    if (one == nullptr || one == all.data() || one->step < 0) return false;
    const auto& step = graph.step(one->step);
    return step.timeout || step.start == contract::Start::command;
  };
  const auto* end = instance.has_ended() ? &*std::ranges::find(all, instance.ends.front(), &Happening::event) : nullptr;
  const auto is_refusal = [&](const Happening* one) {
    return one != end && one->step >= 0 && graph.event(one->event).failure &&
           graph.step(one->step).kind != v1::COMPENSATION;
  };
  const auto* found = end != nullptr ? end : &all.back();
  while (end == nullptr && found != all.data() && !is_refusal(found)) --found;
  while (found != nullptr && !is_refusal(found) && !is_request(found)) found = cause_of(found);
  if (found == nullptr) found = end;
  if (found == nullptr) return std::nullopt;
  const auto& event = events[found->number];
  if (found->step < 0) return Cancellation{event.id, short_name(event.type)};
  // A rival of the pivot refuses only because it was asked to.
  const auto is_its_pivot = [&](const contract::Step& other) {
    return other.kind == v1::PIVOT && other.is_rival_of(graph.step(found->step));
  };
  if (!is_request(found) && is_request(cause_of(found)) &&
      std::ranges::any_of(graph.model().find_participant(graph.step(found->step).participant)->steps, is_its_pivot))
    found = cause_of(found);
  const auto& step = graph.step(found->step);
  if (step.timeout) return Cancellation{event.id, "a timeout", true};
  if (step.cancels || (is_request(found) && step.finishes.empty() && step.kind != v1::PIVOT))
    return Cancellation{event.id, "the command " + short_name(step.input)};
  return Cancellation{event.id, short_name(event.type) + " from " + step.participant + "." +
                                    (step.finishes.empty() ? step.name : step.finishes)};
}

}  // namespace quadrille::history
