#include "graph/drawing.hpp"
#include "graph/filter_program.hpp"
#include "graph/layout.hpp"

#include <algorithm>

namespace quadrille::graph {
namespace {

std::string convert_svg(const Drawing& drawing, const std::string& format, double zoom) {
  return run_filter({{"rsvg-convert", "--format", format, "--zoom", number(zoom)},
                     "PNG and PDF need the program rsvg-convert: install the package librsvg2-bin, or use --format svg",
                     "choose a smaller --view, or use --format svg"},
                    as_svg(drawing));
}

}  // namespace

std::string as_png(const Drawing& drawing) {
  // Twice the size stays sharp on slides and dense screens, but is too much for a picture that is already huge.
  constexpr double max_doubled_side = 4000;
  const auto layout = lay_out(drawing);
  return convert_svg(drawing, "png", std::max(layout.width, layout.height) <= max_doubled_side ? 2 : 1);
}

std::string as_pdf(const Drawing& drawing) { return convert_svg(drawing, "pdf", 1); }

}  // namespace quadrille::graph
