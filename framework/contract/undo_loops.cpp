#include "contract/undo_loops.hpp"

#include "contract/paths.hpp"

#include <algorithm>

namespace quadrille::contract {

UndoLoop undo_loop(const Model& model, const Step& compensation, bool own_file) {
  if (!may_end_a_loop(compensation)) return {};
  const Paths paths(model, [&](const Step& step) {
    return step.full_name() != compensation.full_name() &&
           (!own_file || step.location.file == compensation.location.file);
  });
  std::vector<std::string> steps;
  std::vector<std::string> undone;
  for (const auto* step : paths.steps()) {
    steps.push_back(Paths::node_of(*step));
    if (step->participant == compensation.participant && step->compensated_by == compensation.name)
      undone.push_back(steps.back());
  }
  const auto leading_in = paths.before(undone);
  const auto& alternatives = compensation.outcomes.front().events;
  UndoLoop loop;
  for (const auto& event : alternatives)
    if (leading_in.contains(event)) loop.continued_by.insert(event);
  if (loop.continued_by.empty() || loop.continued_by.contains(alternatives.front())) return {};

  const auto in_each_round = paths.after({loop.continued_by.begin(), loop.continued_by.end()});
  std::erase_if(steps, [&](const auto& step) { return in_each_round.contains(step) || leading_in.contains(step); });
  const auto beside = paths.after(steps);
  for (const auto& trigger : compensation.triggers)
    if (beside.contains(trigger)) loop.ended_by.insert(trigger);
  return loop.ended_by.empty() ? UndoLoop{} : loop;
}

}  // namespace quadrille::contract
