#include "graph/packing.hpp"

#include <algorithm>
#include <cmath>
#include <map>
#include <numeric>

namespace quadrille::graph {
namespace {

// What a window of 1,440 by 900 px leaves for the report's picture, without its margins and legend.
constexpr double screen_width = 1340;
constexpr double screen_height = 600;
constexpr double gap = 24;

/// Puts each box in turn as far up as it can go within `width`.
Box fill_strip(std::vector<Box>& boxes, const std::vector<std::size_t>& order, double width) {
  std::map<double, double> free_from{{0, 0}};  // from each x to the next, the y at which the free room begins
  Box all;
  for (const auto i : order) {
    auto& box = boxes[i];
    box.y = HUGE_VAL;
    for (auto step = free_from.begin(); step != free_from.end() && step->first + box.width <= width; ++step) {
      double y = 0;
      for (auto under = step; under != free_from.end() && under->first < step->first + box.width + gap; ++under)
        y = std::max(y, under->second);
      if (y >= box.y) continue;
      box.x = step->first;
      box.y = y;
    }
    const double right = box.x + box.width + gap;
    const double beyond = std::prev(free_from.upper_bound(right))->second;
    free_from.erase(free_from.lower_bound(box.x), free_from.upper_bound(right));
    free_from[box.x] = box.y + box.height + gap;
    free_from[right] = beyond;
    all.width = std::max(all.width, box.x + box.width);
    all.height = std::max(all.height, box.y + box.height);
  }
  return all;
}

}  // namespace

double scale_to_screen(const Box& size) { return std::min(screen_width / size.width, screen_height / size.height); }

Box pack(std::vector<Box>& boxes) {
  constexpr int widths_to_try = 16;
  std::vector<std::size_t> order(boxes.size());
  std::iota(order.begin(), order.end(), std::size_t{0});
  std::ranges::stable_sort(order, std::greater(), [&](std::size_t i) { return boxes[i].height; });
  double area = 0;
  double narrowest = 0;
  for (const auto& box : boxes) {
    area += (box.width + gap) * (box.height + gap);
    narrowest = std::max(narrowest, box.width);
  }
  narrowest = std::max(narrowest, std::sqrt(area));
  double best_width = narrowest;
  double best_scale = 0;
  for (int i = 0; i < widths_to_try; ++i) {
    const double width = narrowest * (1 + 0.08 * i);
    const double scale = scale_to_screen(fill_strip(boxes, order, width));
    if (scale <= best_scale) continue;
    best_scale = scale;
    best_width = width;
  }
  return fill_strip(boxes, order, best_width);
}

}  // namespace quadrille::graph
