#pragma once

#include "graph/shape.hpp"

#include <span>
#include <string>
#include <vector>

namespace quadrille::graph {

struct Point {
  double x = 0;
  double y = 0;
};

struct PlacedNode {
  Box box;
  std::string title;  ///< as shown, with a line feed between its lines
  std::string subtitle;
  double lists = 0;     ///< the height at the bottom of the box that its listed edges take
  bool hidden = false;  ///< an unknown sender or receiver whose edges are listed
};

struct PlacedEdge {
  std::vector<Point> curve;  ///< start, then for each cubic curve its two control points and its end
  Box label;                 ///< on the curve; empty without a label
  std::vector<std::string> lines;
  Point tip;           ///< of the arrow, which starts at the end of the curve
  bool happy = false;  ///< part of the happy path
  /// Its other end is unknown, so it has no curve. Its label stands in the box of its node, and begins with a heading.
  bool listed = false;
};

/// The column of a participant, or a frame around some services.
struct Swimlane {
  std::string name;
  std::vector<std::size_t> nodes;
  Box box;
};

/// Where everything of a drawing goes. Parallel to the drawing's nodes and edges.
struct Layout {
  double width = 0;
  double height = 0;
  std::vector<PlacedNode> nodes;
  std::vector<PlacedEdge> edges;
  std::vector<Swimlane> lanes;
  bool downwards = true;  ///< the flow runs from top to bottom
  bool weighted = false;  ///< line widths show the numbers of messages
  bool counts_loose_ends = false;  ///< listed edges show the number of their messages instead of the names
};

inline constexpr std::size_t most_nodes = 300;

/// Places nodes, edges and labels: as a tree if the drawing is one, in layers by Graphviz, or on a ring if it is too
/// dense for layers. The result depends only on the drawing and the Graphviz version. Throws std::runtime_error if
/// Graphviz fails, and above `most_nodes` unless the drawing is a tree or shows services.
[[nodiscard]] Layout lay_out(const Drawing& drawing);

/// The same for each drawing. Starting Graphviz takes longer than most layouts, so they share its runs.
[[nodiscard]] std::vector<Layout> lay_out_all(std::span<const Drawing> drawings);

}  // namespace quadrille::graph
