#pragma once

#include "graph/layers.hpp"

#include <iosfwd>
#include <set>
#include <span>

namespace quadrille::graph {

/// A drawing as Graphviz gets it. Each label is a node in the middle of its edge, so it lies on its line and no other
/// line crosses it. Edges that carry the same messages from one sender share their label, and part behind it.
///
/// The DOT holds sizes and no text, so neither fonts nor names can affect it. Its ids are a letter and an index: n for
/// a node, l for a swimlane, c for a label, t for the line to a label, and e for the rest of an edge.
class LayeredGraph {
 public:
  /// The drawing must outlive this.
  explicit LayeredGraph(const Drawing& drawing);

  /// A DOT graph for each arrangement that is worth a try, and for each part that is more than one box.
  [[nodiscard]] std::vector<std::string> sources() const;

  /// The arrangement that suits a screen best. `results` has Graphviz's JSON for each of the sources.
  [[nodiscard]] Layout best_layout(std::span<const std::string> results) const;

 private:
  [[nodiscard]] bool needs_graphviz(const Part& part) const {
    return !part.edges.empty() || part.nodes.size() > 1 || !drawing_.nodes[part.nodes.front()].frame.empty();
  }
  [[nodiscard]] bool is_in_row(std::size_t edge) const;
  [[nodiscard]] bool has_own_label(std::size_t edge) const;
  [[nodiscard]] std::string source(const Part& part, const std::vector<int>& layers, bool sideways) const;
  void write_lanes(std::ostream& dot) const;
  void write_frames(std::ostream& dot, const Part& part) const;
  void write_rows(std::ostream& dot) const;
  void write_edges(std::ostream& dot, const Part& part, const std::vector<int>& layers) const;
  [[nodiscard]] Box read_part(const Part& part, const std::string& json, Layout& layout) const;
  [[nodiscard]] Layout read_parts(std::span<const std::string>& results) const;

  const Drawing& drawing_;
  EdgeEnds ends_;
  Layout sizes_;
  std::set<std::size_t> straight_;     ///< the edges of the main path
  std::vector<std::size_t> label_of_;  ///< for each edge, the first one that has the same label
  std::vector<Part> parts_;
  std::vector<Arrangement> arrangements_{{}};
};

}  // namespace quadrille::graph
