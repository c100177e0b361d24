#include "graph/layout.hpp"

#include "graph/paths.hpp"

#include <gtest/gtest.h>

#include <chrono>
#include <cmath>
#include <random>

namespace quadrille::graph {
namespace {

Drawing chain(int nodes) {
  Drawing drawing{"chain", {}, {}};
  for (int i = 0; i < nodes; ++i) {
    drawing.nodes.push_back({std::to_string(i), "step " + std::to_string(i), "retriable", Kind::retriable});
    if (i > 0) drawing.edges.push_back({std::to_string(i - 1), std::to_string(i), {"Event"}, Line::forward});
  }
  return drawing;
}

/// Everybody talks to a few: cycles, long edges, self-loops, every kind of node.
Drawing tangle(int nodes, int edges) {
  Drawing drawing = chain(nodes);
  drawing.edges.clear();
  std::mt19937 random(7);  // the engine is specified: the same drawing everywhere
  for (int i = 0; i < nodes; ++i) drawing.nodes[static_cast<std::size_t>(i)].kind = static_cast<Kind>(i % 10);
  const auto any = [&] { return std::to_string(random() % static_cast<unsigned>(nodes)); };
  for (int i = 0; i < edges; ++i) {
    std::vector<std::string> labels;
    for (unsigned label = random() % 7; label > 0; --label) labels.push_back("Event" + std::to_string(random() % 1000));
    drawing.edges.push_back({any(), any(), labels, static_cast<Line>(random() % 3)});
  }
  return drawing;
}

bool overlap(const Box& a, const Box& b) {
  constexpr double touch = 1;
  return a.x + a.width > b.x + touch && b.x + b.width > a.x + touch && a.y + a.height > b.y + touch &&
         b.y + b.height > a.y + touch;
}

std::size_t index_of(const Drawing& drawing, const std::string& id) {
  return static_cast<std::size_t>(std::ranges::find(drawing.nodes, id, &Node::id) - drawing.nodes.begin());
}

void expect_on_border(const Drawing& drawing, const Layout& layout, const std::string& id, const Point& point) {
  const auto index = index_of(drawing, id);
  constexpr double reach = 4;
  EXPECT_TRUE(overlap(layout.nodes[index].box, {point.x - reach, point.y - reach, 2 * reach, 2 * reach})) << id;
}

void expect_well_drawn(const Drawing& drawing) {
  const auto layout = lay_out(drawing);
  ASSERT_EQ(layout.nodes.size(), drawing.nodes.size());
  ASSERT_EQ(layout.edges.size(), drawing.edges.size());
  std::vector<Box> boxes;
  for (const auto& node : layout.nodes) boxes.push_back(node.box);
  for (std::size_t i = 0; i < drawing.edges.size(); ++i) {
    const auto& edge = layout.edges[i];
    if (!edge.lines.empty()) boxes.push_back(edge.label);
    ASSERT_GE(edge.curve.size(), 4U);
    ASSERT_EQ(edge.curve.size() % 3, 1U);
    expect_on_border(drawing, layout, drawing.edges[i].from, edge.curve.front());
    expect_on_border(drawing, layout, drawing.edges[i].to, edge.tip);
  }
  for (std::size_t a = 0; a < boxes.size(); ++a) {
    EXPECT_GE(boxes[a].x, -1);
    EXPECT_GE(boxes[a].y, -1);
    EXPECT_LE(boxes[a].x + boxes[a].width, layout.width + 1);
    EXPECT_LE(boxes[a].y + boxes[a].height, layout.height + 1);
    for (std::size_t b = a + 1; b < boxes.size(); ++b) EXPECT_FALSE(overlap(boxes[a], boxes[b])) << a << " on " << b;
  }
}

TEST(Layout, PutsNoNodeOrLabelOnAnotherAndJoinsEdgesToBorders) {
  expect_well_drawn(chain(12));
  expect_well_drawn(tangle(6, 20));
  expect_well_drawn(tangle(40, 90));
}

Drawing small_saga() {
  Drawing drawing{"saga",
                  {},
                  {{"a.Start", "b.Work", {"Started"}},
                   {"b.Work", "a.End", {"Worked"}},
                   {"a.End", "COMPLETED", {"Ended"}},
                   {"a.Start", "a.GiveUp", {"after 1 h"}, Line::timer},
                   {"a.GiveUp", "a.Undo", {"GaveUp"}},
                   {"b.Work", "a.Undo", {"Refused"}, Line::failure}}};
  for (const auto* id : {"a.Start", "b.Work", "a.End", "COMPLETED", "a.GiveUp", "a.Undo"})
    drawing.nodes.push_back({id, id, "", Kind::retriable});
  return drawing;
}

TEST(Layout, HappyPathRunsStraightDown) {
  const auto layout = lay_out(small_saga());
  for (std::size_t i = 1; i < 4; ++i) {
    EXPECT_GT(layout.nodes[i].box.y, layout.nodes[i - 1].box.y);
    EXPECT_NEAR(layout.nodes[i].box.middle_x(), layout.nodes[0].box.middle_x(), 1);
  }
}

TEST(Layout, SwimlanesHoldTheStepsOfOneParticipant) {
  const auto drawing = present(small_saga(), {.swimlanes = true});
  expect_well_drawn(drawing);
  const auto layout = lay_out(drawing);
  ASSERT_EQ(layout.lanes.size(), 2U);
  for (std::size_t i = 0; i < layout.nodes.size(); ++i) {
    EXPECT_EQ(overlap(layout.lanes[0].box, layout.nodes[i].box), i != 1);
    EXPECT_EQ(overlap(layout.lanes[1].box, layout.nodes[i].box), i == 1);
  }
}

TEST(Layout, LabelsOfEdgesThatCrossBetweenSwimlanesDoNotOverlap) {
  Drawing drawing{"saga",
                  {},
                  {{"a.Reserve", "b.Launch", {"Reserved"}},
                   {"a.Reserve", "a.Lapse", {"after 40 s"}, Line::timer},
                   {"b.Launch", "a.Commit", {"Launched"}},
                   {"a.Lapse", "b.Abandon", {"Lapsed"}}},
                  true};
  for (const auto* id : {"a.Reserve", "b.Launch", "a.Lapse", "a.Commit", "b.Abandon"})
    drawing.nodes.push_back({id, id, "", Kind::retriable});
  expect_well_drawn(drawing);
}

TEST(Layout, EachLabelLiesOnItsLine) {
  for (const auto& drawing : {small_saga(), present(small_saga(), {.swimlanes = true}), tangle(12, 25)})
    for (const auto& edge : lay_out(drawing).edges) {
      if (edge.lines.empty()) continue;
      int knots = 0;  // where the line enters and leaves the label
      for (std::size_t i = 0; i < edge.curve.size(); i += 3)
        knots += overlap(edge.label, {edge.curve[i].x - 3, edge.curve[i].y - 3, 6, 6}) ? 1 : 0;
      EXPECT_GE(knots, 2) << edge.lines.front();
    }
}

TEST(Layout, ReceiversOfTheSameMessagesShareALabel) {
  auto drawing = chain(4);
  drawing.edges = {{"0", "1", {"1 message"}, Line::forward, "", {7}},
                   {"0", "2", {"1 message"}, Line::forward, "", {7}},
                   {"0", "3", {"1 message"}, Line::forward, "", {8}}};
  const auto edges = lay_out(drawing).edges;
  EXPECT_TRUE(overlap(edges[0].label, edges[1].label));
  EXPECT_FALSE(overlap(edges[0].label, edges[2].label));
}

TEST(Layout, HappyPathIncludesTheBranchesOfAJoin) {
  auto drawing = small_saga();
  drawing.edges.push_back({"a.Start", "a.End", {"Started"}});
  EXPECT_EQ(happy_path(drawing), (std::set<std::size_t>{2, 6}));
  drawing.nodes[2].joins = true;
  EXPECT_EQ(happy_path(drawing), (std::set<std::size_t>{0, 1, 2, 6}));
}

TEST(Layout, HidingAPathRemovesOnlyTheStepsThatNeedIt) {
  EXPECT_EQ(present(small_saga(), {.hide_failures = true}).nodes.size(), 6U);
  EXPECT_EQ(present(small_saga(), {.hide_timeouts = true}).nodes.size(), 5U);
  EXPECT_EQ(present(small_saga(), {.hide_failures = true, .hide_timeouts = true}).edges.size(), 3U);
}

TEST(Layout, DrawsACycleAndLoopsToOneself) {
  auto drawing = chain(3);
  drawing.edges.push_back({"2", "0", {"Again"}, Line::failure});
  drawing.edges.push_back({"1", "1", {"Retried"}, Line::timer});
  drawing.edges.push_back({"1", "1", {"Retried", "otherwise"}, Line::forward});
  expect_well_drawn(drawing);
  const auto layout = lay_out(drawing);
  EXPECT_GT(layout.edges[2].curve.front().y, layout.edges[2].tip.y) << "the way back runs upwards";
}

TEST(Layout, DrawsWhatIsEmptyOrJoinedByNothing) {
  EXPECT_TRUE(lay_out({}).nodes.empty());
  auto drawing = chain(100);
  drawing.edges.clear();
  expect_well_drawn(drawing);
  const auto layout = lay_out(drawing);
  EXPECT_LT(layout.width, 2000) << "not all in one row";
}

TEST(Layout, LongEdgesDoNotZigzag) {
  auto drawing = tangle(30, 90);
  for (auto& edge : drawing.edges) edge.labels = {"Event"};
  int turns = 0;
  for (const auto& edge : lay_out(drawing).edges) {
    double direction = 0;
    for (std::size_t i = 3; i < edge.curve.size(); i += 3) {
      const double step = edge.curve[i].x - edge.curve[i - 3].x;
      if (std::abs(step) < 10) continue;
      turns += step * direction < 0 ? 1 : 0;
      direction = step;
    }
  }
  EXPECT_LT(turns, 90);
}

TEST(Layout, LabelsStayBesideTheirEdgesAmongUnconnectedNodes) {
  auto drawing = chain(9);
  drawing.edges = {{"0", "1", {"Ordered", "Dropped"}}, {"1", "0", {"Cooked"}}, {"0", "2", {"Ordered"}}};
  expect_well_drawn(drawing);
  const auto layout = lay_out(drawing);
  for (const auto& edge : layout.edges) {
    const auto [left, right] = std::ranges::minmax(edge.curve, {}, &Point::x);
    const auto [top, bottom] = std::ranges::minmax(edge.curve, {}, &Point::y);
    EXPECT_TRUE(overlap(edge.label, {left.x - 12, top.y, right.x - left.x + 24, bottom.y - top.y}));
  }
  EXPECT_GT(std::abs(layout.edges[0].curve.front().x - layout.edges[1].tip.x), 4) << "two directions, two lines";
}

TEST(Layout, LooseEndsAreListedInTheirService) {
  auto drawing = chain(6);
  for (auto& node : drawing.nodes) {
    node.kind = Kind::participant;
    drawing.edges.push_back({unknown_sender, node.id, {"In"}});
    drawing.edges.push_back({node.id, unknown_receiver, {"Out"}});
  }
  add_outside_nodes(drawing);
  const auto layout = lay_out(drawing);
  for (std::size_t i = 0; i < 6; ++i) {
    const auto& in = layout.edges[5 + 2 * i];
    const auto& out = layout.edges[6 + 2 * i];
    const auto& box = layout.nodes[i].box;
    EXPECT_EQ(in.lines, (std::vector<std::string>{"from unknown sender", "In"}));
    EXPECT_EQ(out.lines, (std::vector<std::string>{"to unknown receiver", "Out"}));
    EXPECT_TRUE(overlap(in.label, box));
    EXPECT_FALSE(overlap(in.label, out.label));
    EXPECT_NEAR(out.label.y + out.label.height, box.y + box.height, 0.1);
  }
}

TEST(Layout, FramesHoldTheirServicesAndNoOthers) {
  auto drawing = tangle(12, 9);
  for (std::size_t i = 0; i < drawing.nodes.size(); ++i) {
    drawing.nodes[i].kind = Kind::participant;
    if (i < 10) drawing.nodes[i].frame = "a domain with a long name " + std::to_string(i / 3);
  }
  const auto layout = lay_out(drawing);
  ASSERT_EQ(layout.lanes.size(), 4U);
  for (const auto& frame : layout.lanes) {
    EXPECT_GT(frame.box.width, text_width(frame.name, title_size));
    for (std::size_t i = 0; i < drawing.nodes.size(); ++i)
      EXPECT_EQ(overlap(frame.box, layout.nodes[i].box), drawing.nodes[i].frame == frame.name) << frame.name << ", " << i;
  }
}

TEST(Layout, TwentyServicesFitAScreenAsAChainAStarOrInPairs) {
  auto line = chain(20);
  for (auto& node : line.nodes)
    node = {node.id, "Warehouse Management Service " + node.id + " (Event API)", "", Kind::participant};
  auto star = line;
  for (auto& edge : star.edges) edge.from = "0";
  auto pairs = line;
  std::erase_if(pairs.edges, [](const Edge& edge) { return std::stoi(edge.from) % 2 == 1; });
  for (const auto& drawing : {line, star, pairs}) {
    expect_well_drawn(drawing);
    const auto layout = lay_out(drawing);
    EXPECT_LT(layout.width, 1440) << drawing.edges.back().from << " " << drawing.edges.size();
    EXPECT_LT(layout.height, 800) << drawing.edges.back().from << " " << drawing.edges.size();
  }
}

TEST(Layout, DenseDrawingHasNoOverlap) { expect_well_drawn(tangle(30, 400)); }

TEST(Layout, TreesRunSidewaysWithoutOverlap) {
  for (const std::size_t children : {1U, 5U}) {
    auto drawing = tangle(13, 12);
    std::vector<Branch> branches;
    for (std::size_t i = 0; i < 12; ++i) {
      const Branch branch{i / children, i < children ? i % 2 == 1 : branches[i / children - 1].upstream};
      branches.push_back(branch);
      drawing.edges[i].from = std::to_string(branch.upstream ? i + 1 : branch.parent);
      drawing.edges[i].to = std::to_string(branch.upstream ? branch.parent : i + 1);
    }
    drawing.tree = branches;
    expect_well_drawn(drawing);
    EXPECT_FALSE(lay_out(drawing).downwards);
  }
}

TEST(Layout, CountsTheLabelsThatAreTooMany) {
  auto drawing = chain(2);
  drawing.edges[0].labels.assign(20, "A");
  EXPECT_EQ(lay_out(drawing).edges[0].lines, drawing.edges[0].labels);
  drawing.edges[0].labels.assign(22, "A");
  EXPECT_EQ(lay_out(drawing).edges[0].lines.back(), "and 3 more");
}

/// A long chain in which everybody hears the first, too: the longest edges there can be.
Drawing hub() {
  auto drawing = chain(300);
  for (int i = 2; i < 300; ++i) drawing.edges.push_back({"0", std::to_string(i), {"Hub"}, Line::forward});
  return drawing;
}

TEST(Layout, PlacesThreeHundredNodes) {
  for (const auto& drawing : {tangle(300, 299), tangle(300, 1500), hub()})
    EXPECT_EQ(lay_out(drawing).nodes.size(), 300U);
  EXPECT_EQ(lay_out(chain(300)).nodes.size(), 300U);
}

TEST(Layout, RefusesMoreThanAnybodyCanReadAndSaysWhatToDo) {
  try {
    static_cast<void>(lay_out(chain(301)));
    FAIL() << "drawn";
  } catch (const std::runtime_error& error) {
    EXPECT_NE(std::string(error.what()).find("301 nodes"), std::string::npos);
    EXPECT_NE(std::string(error.what()).find("draw one saga"), std::string::npos);
  }
}

}  // namespace
}  // namespace quadrille::graph
