#include "contract/undo_loops.hpp"

#include <algorithm>

namespace quadrille::contract {
namespace {

/// The events and steps that follow each other, by their full names. No path passes the compensation.
class PathsBeside {
 public:
  PathsBeside(const Model& model, const Step& compensation, bool own_file) {
    for (const auto& participant : model.participants)
      for (const auto& step : participant.steps) {
        if (step.full_name() == compensation.full_name() ||
            (own_file && step.location.file != compensation.location.file))
          continue;
        const auto& name = steps.emplace_back("step " + step.full_name());
        if (step.participant == compensation.participant && step.compensated_by == compensation.name)
          undone.push_back(name);
        for (const auto& event : step.triggers) connect(event, name);
        for (const auto& event : step.continues) connect(event, name);
        for (const auto& event : step.emits()) connect(name, event);
        if (step.timeout) connect("step " + step.participant + "." + step.timeout->armed_by, name);
      }
  }

  /// Both include their starts.
  [[nodiscard]] std::set<std::string> after(std::vector<std::string> starts) const {
    return reach(next_, std::move(starts));
  }
  [[nodiscard]] std::set<std::string> before(std::vector<std::string> starts) const {
    return reach(previous_, std::move(starts));
  }

  std::vector<std::string> steps;
  std::vector<std::string> undone;

 private:
  using Edges = std::multimap<std::string, std::string>;
  void connect(const std::string& from, const std::string& to) {
    next_.emplace(from, to);
    previous_.emplace(to, from);
  }
  static std::set<std::string> reach(const Edges& edges, std::vector<std::string> found) {
    std::set<std::string> all(found.begin(), found.end());
    for (std::size_t i = 0; i < found.size(); ++i)
      for (auto [edge, end] = edges.equal_range(found[i]); edge != end; ++edge)
        if (all.insert(edge->second).second) found.push_back(edge->second);
    return all;
  }

  Edges next_;
  Edges previous_;
};

}  // namespace

UndoLoop undo_loop(const Model& model, const Step& compensation, bool own_file) {
  if (!may_end_a_loop(compensation)) return {};
  PathsBeside paths(model, compensation, own_file);
  const auto leading_in = paths.before(paths.undone);
  const auto& alternatives = compensation.outcomes.front().events;
  UndoLoop loop;
  for (const auto& event : alternatives)
    if (leading_in.contains(event)) loop.continued_by.insert(event);
  if (loop.continued_by.empty() || loop.continued_by.contains(alternatives.front())) return {};

  const auto in_each_round = paths.after({loop.continued_by.begin(), loop.continued_by.end()});
  std::erase_if(paths.steps,
                [&](const auto& step) { return in_each_round.contains(step) || leading_in.contains(step); });
  const auto beside = paths.after(paths.steps);
  for (const auto& trigger : compensation.triggers)
    if (beside.contains(trigger)) loop.ended_by.insert(trigger);
  return loop.ended_by.empty() ? UndoLoop{} : loop;
}

}  // namespace quadrille::contract
