#include "contract/loops.hpp"

#include "contract/completion.hpp"
#include "contract/identity.hpp"
#include "contract/paths.hpp"

#include <algorithm>

namespace quadrille::contract {
namespace {

bool is_bounded(const Step& step) { return step.bound && step.bound->max > 0; }

class LoopNesting {
  using Nodes = std::set<std::string>;

 public:
  LoopNesting(const Model& model, const std::string& file)
      : model_(model), paths_(model, [&](const Step& step) { return file.empty() || step.location.file == file; }) {
    for (const auto* step : paths_.steps()) steps_.emplace(Paths::node_of(*step), step);
    for (auto& root : paths_.roots()) roots_.insert(std::move(root));
  }

  [[nodiscard]] InnerLoops find() const {
    InnerLoops found;
    for (const auto* inner : paths_.steps()) {
      if (!is_bounded(*inner)) continue;
      // Only the nodes that share a cycle with the step matter, however large the model is.
      const auto cycles = cycles_of(*inner, {});
      const auto failures = failures_among(cycles);
      for (const auto& node : cycles) {
        const auto step = steps_.find(node);
        if (step == steps_.end()) continue;
        const auto& outer = *step->second;
        // Two loops that set each other back would have no bound.
        if (encloses(outer, *inner, failures) && !(is_bounded(outer) && encloses(*inner, outer, failures)))
          found[outer.full_name()].insert(loop_name(*inner));
      }
    }
    return found;
  }

  [[nodiscard]] InnerLoops find_earlier() const {
    std::map<std::string, Nodes> loops;
    for (const auto* step : paths_.steps())
      if (is_bounded(*step)) loops[loop_name(*step)].merge(cycles_of(*step, {}));
    InnerLoops found;
    for (const auto* step : paths_.steps()) {
      const auto is_within = [&](const auto& loop) { return loop.second.contains(Paths::node_of(*step)); };
      if (std::ranges::none_of(loops, is_within)) continue;
      for (const auto& loop : loops)
        if (!loop.second.empty() && !is_within(loop)) found[step->full_name()].insert(loop.first);
    }
    return found;
  }

 private:
  /// The nodes on the ways from the step back to itself that take no node of `avoided`.
  [[nodiscard]] Nodes cycles_of(const Step& step, const Nodes& avoided) const {
    const auto node = Paths::node_of(step);
    auto nodes = paths_.after(paths_.next(node), avoided);
    const auto leading_back = paths_.before({node}, avoided);
    std::erase_if(nodes, [&](const std::string& other) { return !leading_back.contains(other); });
    return nodes;
  }

  /// The same, without the ways through the step's exit.
  [[nodiscard]] Nodes loop_of(const Step& step, Nodes avoided) const {
    avoided.insert(step.loop_exit());
    return cycles_of(step, avoided);
  }

  [[nodiscard]] Nodes failures_among(Nodes nodes) const {
    std::erase_if(nodes, [&](const std::string& node) {
      const auto event = model_.events.find(node);
      return event == model_.events.end() || !event->second.failure;
    });
    return nodes;
  }

  /// Where the ways from `starts` enter the loop.
  [[nodiscard]] Nodes entries(const Nodes& loop, std::vector<std::string> starts) const {
    Nodes found;
    for (const auto& node : paths_.after(std::move(starts), loop))
      for (const auto& next : paths_.next(node))
        if (loop.contains(next)) found.insert(next);
    return found;
  }

  [[nodiscard]] bool is_entered_from_a_root(Nodes loop, const std::string& entry) const {
    loop.erase(entry);
    return std::ranges::any_of(paths_.before({entry}, loop),
                               [&](const std::string& node) { return roots_.contains(node); });
  }

  /// Two loops through one step have the same shape, whichever is the inner one. The outer one goes round without a
  /// failure, and is either perpetual or surrounds a loop that only failures repeat. Both steps lie on one cycle.
  [[nodiscard]] bool encloses(const Step& outer, const Step& inner, Nodes failures) const {
    const bool is_endless = model_.find_participant(outer.participant)->begins_anew(outer) && !is_bounded(outer);
    if ((!is_endless && !is_bounded(outer)) || loop_name(outer) == loop_name(inner)) return false;
    const auto node = Paths::node_of(outer);
    const auto loop = loop_of(inner, {node});
    if (loop.empty() || loop_of(outer, failures).empty()) return false;
    const auto entered_again = entries(loop, {node});
    const auto is_first_entry = [&](const std::string& entry) { return is_entered_from_a_root(loop, entry); };
    if (entered_again.empty() || !std::ranges::all_of(entered_again, is_first_entry)) return false;
    if (is_endless && outer.timeout) return true;
    // A command whose every round passes the bounded step is one of that step's tries.
    if (is_endless && loop_of(outer, {Paths::node_of(inner)}).empty()) return false;
    failures.insert(node);
    return loop_of(inner, std::move(failures)).empty();
  }

  const Model& model_;
  const Paths paths_;
  std::map<std::string, const Step*> steps_;  ///< by node
  Nodes roots_;
};

/// Empty if the file has no bound, or is faulty.
Model model_with_loops(const google::protobuf::FileDescriptor& file) {
  bool has_bound = false;
  for (int s = 0; s < file.service_count(); ++s)
    for (int m = 0; m < file.service(s)->method_count(); ++m)
      has_bound |= file.service(s)->method(m)->options().GetExtension(v1::step).has_bound();
  if (!has_bound) return {};
  auto reading = read_declarations(std::vector{&file});
  return reading.faults.empty() ? std::move(reading.model) : Model();
}

}  // namespace

InnerLoops inner_loops(const Model& model, const std::string& file) {
  const auto has_loop = [](const Participant& one) { return std::ranges::any_of(one.steps, is_bounded); };
  return std::ranges::any_of(model.participants, has_loop) ? LoopNesting(model, file).find() : InnerLoops();
}

InnerLoops inner_loops(const google::protobuf::FileDescriptor& file) { return inner_loops(model_with_loops(file)); }

InnerLoops earlier_loops(const google::protobuf::FileDescriptor& file) {
  return LoopNesting(model_with_loops(file), {}).find_earlier();
}

}  // namespace quadrille::contract
