// Each format has every node and edge of a drawing.
#include "graph/ring_layout.hpp"
#include "graph/svg.hpp"
#include "unit/checker/golden.hpp"
#include "unit/graph/drawing_checks.hpp"

#include <random>

namespace quadrille::graph::all_views {
namespace {

/// A chain in which each node is named after its kind, and each edge after its line.
Drawing every_kind() {
  Drawing drawing{.title = "kinds", .caption = {"One line.", "Another <line>."}};
  for (int kind = 0; kind <= static_cast<int>(Kind::ending); ++kind)
    drawing.nodes.push_back(
        {"k" + std::to_string(kind), name_of(static_cast<Kind>(kind)), "", static_cast<Kind>(kind)});
  const std::vector<std::pair<Line, std::string>> lines{{Line::forward, "forward"},       {Line::failure, "failure"},
                                                        {Line::timer, "timer"},           {Line::never, "never"},
                                                        {Line::undeclared, "undeclared"}, {Line::assumed, "assumed"}};
  for (std::size_t i = 0; i < lines.size(); ++i)
    drawing.edges.push_back({drawing.nodes[i].id, drawing.nodes[i + 1].id, {lines[i].second}, lines[i].first});
  const std::string markup = R"(a\b"c<d>&#)";
  drawing.nodes.push_back({markup, markup, "ÄÖü 漢字"});
  drawing.edges.push_back({.from = markup, .to = "k0", .labels = {"usual", markup}, .usual = true});
  return drawing;
}

std::string svg_of(const Drawing& drawing, const Layout& layout) {
  Pieces pieces;
  return pieces.join(paint(drawing, layout, Style::bare, pieces));
}

TEST(AllFormats, ShowEachKindOfNodeAndLineAndEscapeTheirMarkup) {
  expect_golden("kinds.dot", as_dot(every_kind()));
  expect_golden("kinds.mermaid", as_mermaid(every_kind()));
  expect_golden("kinds.graphml", as_graphml(every_kind()));
}

// A ring needs no Graphviz, whose version would change the numbers.
TEST(AllFormats, PaintASmallRingAsRecorded) {
  const Drawing drawing{"ring",
                        {{"a", "order.Place", "pivot", Kind::pivot, "visited"}, {"b", "CANCELLED", "", Kind::undone}},
                        {{"a", "b", {"Declined"}, Line::failure}}};
  expect_golden("ring.svg", svg_of(drawing, lay_out_ring(drawing)));
}

Drawing random_drawing(unsigned seed) {
  std::mt19937 random(seed);
  const auto id = [](auto number) { return "p" + std::to_string(number % 3) + ".N" + std::to_string(number); };
  Drawing drawing;
  // Most nodes hang on one of the first ones, so that some layers are crowded.
  for (unsigned i = 0; i < 4 + (seed * 3 / 2); ++i) {
    drawing.nodes.push_back({id(i), id(i), "", seed % 2 == 0 ? Kind::participant : Kind::observer});
    std::set<unsigned> others;
    for (auto count = i == 0 ? 0 : (random() % 6 + 2) / 3; count > 0; --count) {
      const auto choices = random() % 4 == 0 ? i + 1 : std::min(i, 1 + (seed % 3));
      others.insert(static_cast<unsigned>(random() % choices));
    }
    for (const auto other : others) {
      Edge edge{id(other), id(i), {"E" + std::to_string(random() % 4)}};
      if (random() % 6 == 0) edge.line = Line::failure;
      if (random() % 6 < (seed % 4 == 2 ? 5 : 1)) std::swap(edge.from, edge.to);
      drawing.edges.push_back(edge);
    }
  }
  return drawing;
}

TEST(AllFormats, PlaceAndPaintEveryNodeOfRandomDrawings) {
  std::vector<Drawing> drawings{every_kind()};
  for (unsigned seed = 0; seed < 24; seed += 3) drawings.push_back(random_drawing(seed));
  const auto layouts = lay_out_all(drawings);
  for (std::size_t i = 0; i < drawings.size(); ++i) {
    SCOPED_TRACE("drawing " + std::to_string(i));
    expect_placed(drawings[i], layouts.at(i));
    const auto svg = svg_of(drawings[i], layouts[i]);
    for (const auto& node : drawings[i].nodes)
      EXPECT_TRUE(node.title.find('<') != std::string::npos || svg.find(">" + node.title + "<") != std::string::npos)
          << node.title;
  }
}

}  // namespace
}  // namespace quadrille::graph::all_views
