#pragma once

#include "graph/layout.hpp"
#include "unit/checker/rows.hpp"

#include <gmock/gmock.h>

#include <set>

/// What holds for every drawing and every layout.
namespace quadrille::graph::all_views {

using printed::row;
using Texts = std::set<std::string>;

inline Texts ids_in(const Drawing& drawing) {
  Texts ids;
  for (const auto& node : drawing.nodes) ids.insert(node.id);
  return ids;
}

/// Each node has a title and, except in a tree, an id of its own. Each edge has both its nodes.
inline const Drawing& expect_whole(const Drawing& drawing) {
  const auto ids = ids_in(drawing);
  for (const auto& node : drawing.nodes) EXPECT_NE(node.title, "") << node.id;
  for (const auto& edge : drawing.edges)
    EXPECT_TRUE(ids.contains(edge.from) && ids.contains(edge.to)) << edge.from << " -> " << edge.to;
  if (drawing.tree) {
    EXPECT_EQ(drawing.edges.size() + 1, drawing.nodes.size()) << drawing.title;
    EXPECT_EQ(drawing.edges.size(), drawing.tree->size()) << drawing.title;
  } else {
    EXPECT_EQ(ids.size(), drawing.nodes.size()) << drawing.title;
  }
  return drawing;
}

/// Each box lies in the picture, and on no other box. Each edge has a curve, or is listed in a box.
inline void expect_placed(const Drawing& drawing, const Layout& layout) {
  ASSERT_EQ(layout.nodes.size(), drawing.nodes.size());
  ASSERT_EQ(layout.edges.size(), drawing.edges.size());
  std::vector<Box> boxes;
  for (const auto& node : layout.nodes) {
    if (node.hidden) continue;
    const auto& box = node.box;
    const auto overlaps = [&](const Box& other) {
      return box.x + box.width > other.x + 1 && other.x + other.width > box.x + 1 && box.y + box.height > other.y + 1 &&
             other.y + other.height > box.y + 1;
    };
    EXPECT_TRUE(box.x >= -1 && box.y >= -1 && box.x + box.width <= layout.width + 1 &&
                box.y + box.height <= layout.height + 1)
        << node.title;
    EXPECT_TRUE(std::ranges::none_of(boxes, overlaps)) << node.title;
    boxes.push_back(box);
  }
  for (const auto& edge : layout.edges) EXPECT_TRUE(edge.listed || edge.curve.size() % 3 == 1);
}

}  // namespace quadrille::graph::all_views
