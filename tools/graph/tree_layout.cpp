#include "graph/tree_layout.hpp"

#include "graph/layout_input.hpp"

#include <algorithm>
#include <array>
#include <map>

namespace quadrille::graph {
namespace {

/// Parents come before their children.
class TreePlacer {
 public:
  TreePlacer(Layout sizes, const std::vector<Branch>& branches)
      : layout_(std::move(sizes)), branches_(branches), level_(layout_.nodes.size()), middle_(level_.size()) {
    layout_.downwards = false;
  }

  Layout place() {
    layout_.width = place_levels();
    layout_.height = place_across();
    for (std::size_t node = 0; node < level_.size(); ++node) {
      auto& box = layout_.nodes[node].box;
      const auto& level = levels_.at(level_[node]);
      box = {level.start, middle_[node] - box.height / 2, level.length, box.height};
      if (node > 0) route(node);
    }
    return std::move(layout_);
  }

 private:
  struct Level {
    double start = 0;
    double length = 0;  ///< of its nodes
    double labels = 0;  ///< the length of the straight part of the edges to their parents
  };
  static constexpr double arrow = 8;
  static constexpr double spacing = 12;
  static constexpr double bend = 50;

  double place_levels() {
    levels_[0].length = layout_.nodes[0].box.width;
    for (std::size_t node = 1; node < level_.size(); ++node) {
      const auto& branch = branches_[node - 1];
      level_[node] = level_[branch.parent] + (branch.upstream ? -1 : 1);
      auto& level = levels_[level_[node]];
      level.length = std::max(level.length, layout_.nodes[node].box.width);
      level.labels = std::max(level.labels, layout_.edges[node - 1].label.width + 16);
    }
    double end = 0;
    for (auto& [index, level] : levels_) {
      const double gap = index == 0 ? 0 : level.labels + bend + arrow;
      level.start = index > 0 ? end + gap : end;
      end += level.length + gap;
    }
    return end;
  }

  /// Gives each subtree a band of its own, with the parent in the middle.
  double place_across() {
    std::vector<double> band(level_.size());
    std::vector<std::array<double, 2>> children(level_.size());  // their bands' sum: downstream, upstream
    for (auto node = level_.size(); node-- > 0;) {
      const double own = std::max(layout_.nodes[node].box.height, node == 0 ? 0 : layout_.edges[node - 1].label.height);
      band[node] = std::max({own + spacing, children[node][0], children[node][1]});
      if (node > 0) children[branches_[node - 1].parent][branches_[node - 1].upstream ? 1 : 0] += band[node];
    }
    middle_[0] = (band[0] - spacing) / 2;
    std::vector<std::array<double, 2>> used(level_.size());
    for (std::size_t node = 1; node < level_.size(); ++node) {
      const auto parent = branches_[node - 1].parent;
      const std::size_t side = branches_[node - 1].upstream ? 1 : 0;
      middle_[node] = middle_[parent] - children[parent][side] / 2 + used[parent][side] + band[node] / 2;
      used[parent][side] += band[node];
    }
    return band[0] - spacing;
  }

  /// An edge bends near the parent, and is straight near the child, where its label stands.
  void route(std::size_t node) {
    const auto& branch = branches_[node - 1];
    const auto from = branch.upstream ? node : branch.parent;
    const auto to = branch.upstream ? branch.parent : node;
    const double start = levels_.at(level_[from]).start + levels_.at(level_[from]).length;
    const double end = levels_.at(level_[to]).start - arrow;
    auto& edge = layout_.edges[node - 1];
    edge.tip = {end + arrow, middle_[to]};
    edge.curve.reserve(7);
    edge.curve.push_back({start, middle_[from]});
    const auto run = [&](double first, double last, std::size_t leaves, std::size_t arrives) {
      const double half = (first + last) / 2;
      edge.curve.insert(edge.curve.end(),
                        {{half, middle_[leaves]}, {half, middle_[arrives]}, {last, middle_[arrives]}});
    };
    const double knot = branch.upstream ? end - bend : start + bend;
    run(start, knot, from, node == from ? from : to);
    run(knot, end, node == from ? from : to, to);
    const double centre = (knot + (branch.upstream ? start : end)) / 2;
    edge.label.x = centre - edge.label.width / 2;
    edge.label.y = middle_[node] - edge.label.height / 2;
  }

  Layout layout_;
  const std::vector<Branch>& branches_;
  std::vector<int> level_;  ///< of each node; negative upstream
  std::vector<double> middle_;
  std::map<int, Level> levels_;
};

}  // namespace

Layout lay_out_tree(const Drawing& drawing, const std::vector<Branch>& branches) {
  return TreePlacer(measure(drawing, Labels::names), branches).place();
}

}  // namespace quadrille::graph
