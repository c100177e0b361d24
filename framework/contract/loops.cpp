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
    for (const auto& [name, event] : model.events)
      if (event.failure) failures_.insert(name);
  }

  [[nodiscard]] InnerLoops find() const {
    InnerLoops found;
    for (const auto* inner : paths_.steps()) {
      if (!is_bounded(*inner)) continue;
      // Two loops that set each other back would have no bound.
      for (const auto* outer : paths_.steps())
        if (encloses(*outer, *inner) && !(is_bounded(*outer) && encloses(*inner, *outer)))
          found[outer->full_name()].insert(loop_name(*inner));
    }
    return found;
  }

 private:
  /// The nodes on the ways from the step back to itself that take neither its exit nor a node of `avoided`.
  [[nodiscard]] Nodes loop_of(const Step& step, Nodes avoided) const {
    avoided.insert(step.loop_exit());
    const auto node = Paths::node_of(step);
    auto nodes = paths_.after(paths_.next(node), avoided);
    const auto leading_back = paths_.before({node}, avoided);
    std::erase_if(nodes, [&](const std::string& other) { return !leading_back.contains(other); });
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

  /// Two loops through one step have the same shape, whichever is the inner one. The outer one goes round without a
  /// failure, and is either perpetual or surrounds a loop that only failures repeat.
  [[nodiscard]] bool encloses(const Step& outer, const Step& inner) const {
    const bool is_endless = model_.find_participant(outer.participant)->begins_anew(outer) && !is_bounded(outer);
    if ((!is_endless && !is_bounded(outer)) || loop_name(outer) == loop_name(inner)) return false;
    const auto node = Paths::node_of(outer);
    const auto loop = loop_of(inner, {node});
    if (loop.empty() || loop_of(outer, failures_).empty()) return false;
    const auto entered_again = entries(loop, {node});
    if (entered_again.empty() || !paths_.after({Paths::node_of(inner)}).contains(node) ||
        !std::ranges::includes(entries(loop, paths_.roots()), entered_again))
      return false;
    if (is_endless && outer.timeout) return true;
    // A command whose every round passes the bounded step is one of that step's tries.
    if (is_endless && loop_of(outer, {Paths::node_of(inner)}).empty()) return false;
    auto avoided = failures_;
    avoided.insert(node);
    return loop_of(inner, std::move(avoided)).empty();
  }

  const Model& model_;
  const Paths paths_;
  Nodes failures_;
};

}  // namespace

InnerLoops inner_loops(const Model& model, const std::string& file) {
  const auto has_loop = [](const Participant& one) { return std::ranges::any_of(one.steps, is_bounded); };
  return std::ranges::any_of(model.participants, has_loop) ? LoopNesting(model, file).find() : InnerLoops();
}

InnerLoops inner_loops(const google::protobuf::FileDescriptor& file) {
  bool has_bound = false;
  for (int s = 0; s < file.service_count(); ++s)
    for (int m = 0; m < file.service(s)->method_count(); ++m)
      has_bound |= file.service(s)->method(m)->options().GetExtension(v1::step).has_bound();
  if (!has_bound) return {};
  const auto reading = read_declarations(std::vector{&file});
  return reading.faults.empty() ? inner_loops(reading.model) : InnerLoops();
}

}  // namespace quadrille::contract
