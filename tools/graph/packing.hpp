#pragma once

#include "graph/shape.hpp"

#include <vector>

namespace quadrille::graph {

/// The factor by which a picture of this size has to be scaled to fill a laptop's screen or a slide.
[[nodiscard]] double scale_to_screen(const Box& size);

/// Moves the boxes side by side and below each other, in about the shape of a screen. Returns the box around them.
Box pack(std::vector<Box>& boxes);

}  // namespace quadrille::graph
