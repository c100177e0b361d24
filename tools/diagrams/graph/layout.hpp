#pragma once

#include "diagrams/graph/shape.hpp"

#include <string>
#include <vector>

namespace quadrille::graph {

struct Point {
  double x = 0;
  double y = 0;
};

struct PlacedNode {
  Box box;
  std::string title;  ///< as shown: a very long one is shortened
  std::string subtitle;
};

struct PlacedEdge {
  std::vector<Point> curve;  ///< start, then for each cubic curve its two control points and its end
  Box label;                 ///< empty without a label
  std::vector<std::string> lines;
  Point tip;           ///< of the arrow, which starts at the end of the curve
  bool happy = false;  ///< part of the happy path
};

struct Swimlane {
  std::string name;
  std::vector<std::size_t> nodes;
  Box box;
};

/// Where everything of a drawing goes, from top to bottom. Parallel to the drawing's nodes and edges.
struct Layout {
  double width = 0;
  double height = 0;
  std::vector<PlacedNode> nodes;
  std::vector<PlacedEdge> edges;
  std::vector<Swimlane> lanes;
};

inline constexpr std::size_t most_nodes = 300;

/// Places nodes, edges and labels with Graphviz. The result depends only on the drawing and the Graphviz version.
/// Throws std::runtime_error above `most_nodes`, or if Graphviz fails.
[[nodiscard]] Layout lay_out(const Drawing& drawing);

/// The curve as the data of an SVG path, and the head of its arrow.
[[nodiscard]] std::string line_path(const PlacedEdge& edge);
[[nodiscard]] std::string head_path(const PlacedEdge& edge);

}  // namespace quadrille::graph
