// Renderers other than browsers know no CSS variables and ignore media queries. So the colours are written out, and
// the dark ones are an addition.
#include "graph/svg.hpp"

#include <string>

namespace quadrille::graph {
namespace {

struct ThemeColour {
  std::string_view name;
  const char* light;
  const char* dark;
};

constexpr ThemeColour theme_colours[] = {
    {"$ink", "#1d2430", "#e8ebf0"},   {"$soft", "#556173", "#b0bac9"},  {"$line", "#6b778a", "#8e9aad"},
    {"$faint", "#cdd4df", "#424c5c"}, {"$paper", "#ffffff", "#14181f"}, {"$bad", "#b3261e", "#ff8a80"},
    {"$timer", "#7d6200", "#e0cc6a"}, {"$cycle", "#7c4dbd", "#c9a2f5"}, {"$plain", "#eaf0fa", "#222e44"},
    {"$blue", "#6f8cbb", "#6684b5"},  {"$pivot", "#fff0c7", "#4a3a10"}, {"$amber", "#b98400", "#d1a53a"},
    {"$done", "#e2f3e5", "#1c3a25"},  {"$green", "#4f9562", "#5aa36e"}, {"$undone", "#fcebe9", "#452423"},
    {"$red", "#c4655e", "#c9736c"},   {"$grey", "#f3f5f8", "#232932"},  {"$group", "#d9e4f6", "#2a3c5e"}};

constexpr const char* geometry_rules =
    R"(.drawing text{font-family:"DejaVu Sans",Arial,sans-serif;text-anchor:middle}
.drawing .heading{font-size:16px;font-weight:bold;text-anchor:start}
.drawing .title{font-size:13px;font-weight:bold}
.drawing .small{font-size:12px}
.drawing .start{text-anchor:start}
.drawing .listed .soft{font-style:italic}
.drawing .band{fill-opacity:.06;stroke-opacity:.3}
.drawing .border{stroke-width:1.2}
.drawing .rule{fill:none;stroke-opacity:.45}
.drawing .pivot .border{stroke-width:2.2}
.drawing .compensation .border{stroke-dasharray:6 3}
.drawing .outside .title,.drawing .message .title{font-weight:normal}
.drawing .inlet .title{font-weight:normal;font-style:italic}
.drawing .edge .line{fill:none;stroke-width:1.3}
.drawing .halo{fill:none;stroke-width:9;stroke-opacity:.28}
.drawing .possible .halo{stroke-dasharray:6 6}
.drawing .failure .line{stroke-dasharray:7 4}
.drawing .timer .line{stroke-dasharray:2 4;stroke-linecap:round;stroke-width:1.7}
.drawing .assumed .line{stroke-dasharray:4 4}
.drawing .never .line{stroke-dasharray:3 3;opacity:.45}
.drawing .never .head{opacity:.45}
.drawing .undeclared .line{stroke-width:3}
.drawing .happy .line{stroke-width:2.4}
.drawing .several .line{stroke-width:2.2}
.drawing .many .line{stroke-width:3.4}
.drawing .dense .line{stroke-opacity:.4}
.drawing .dense .several .line,.drawing .dense .cycle .line{stroke-opacity:.65}
.drawing .dense .many .line,.drawing .dense .loop .line{stroke-opacity:.85}
.drawing .focus .border,.drawing .cyclic .border{stroke-width:3}
.drawing .repeat path{opacity:.4}
.drawing .repeat .title{font-weight:normal}
.drawing .unvisited path{opacity:.3}
.drawing .unvisited text{opacity:.7}
.drawing .visited .line,.drawing .visited .border{stroke-width:3}
.drawing .waiting .border{stroke-width:4}
.drawing .waiting .small,.drawing .stuck .small{font-weight:bold}
.drawing .stuck .border{stroke-width:3}
)";

constexpr const char* colour_rules = R"(.drawing .paper{fill:$paper}
.drawing text{fill:$ink}
.drawing .soft,.drawing .outside text{fill:$soft}
.drawing .chip{fill:$paper;stroke:$faint}
.drawing .band{fill:$line;stroke:$line}
.drawing .border{fill:$plain;stroke:$blue}
.drawing .rule{stroke:$blue}
.drawing .pivot .border{fill:$pivot;stroke:$amber}
.drawing .done .border{fill:$done;stroke:$green}
.drawing .compensation .border,.drawing .undone .border{fill:$undone;stroke:$red}
.drawing .observer .border,.drawing .ending .border{fill:$grey;stroke:$line}
.drawing .message .border{fill:$paper;stroke:$line}
.drawing .group .border{fill:$group}
.drawing .outside .border{fill:$grey;stroke:$faint}
.drawing .inlet .border{fill:$paper;stroke:none}
.drawing .edge .line{stroke:$line}
.drawing .edge .head{fill:$line}
.drawing .cycle .line,.drawing .loop .line,.drawing .halo,.drawing .cyclic .border{stroke:$cycle}
.drawing .cycle .head,.drawing .loop .head{fill:$cycle}
.drawing .failure .line,.drawing .undeclared .line{stroke:$bad}
.drawing .failure .head,.drawing .failure text,.drawing .undeclared .head,.drawing .undeclared text{fill:$bad}
.drawing .timer .line{stroke:$timer}
.drawing .timer .head,.drawing .timer text{fill:$timer}
.drawing .waiting .border{stroke:#2f7fd8}
.drawing .stuck .border{fill:$bad}
.drawing .stuck text{fill:$paper}
)";

std::string themed_rules(bool dark) {
  std::string rules = colour_rules;
  for (const auto& colour : theme_colours)
    for (auto at = rules.find(colour.name); at != std::string::npos; at = rules.find(colour.name, at))
      rules.replace(at, colour.name.size(), dark ? colour.dark : colour.light);
  return rules;
}

}  // namespace

const char* svg_style() {
  static const auto style =
      geometry_rules + themed_rules(false) + "@media (prefers-color-scheme:dark){\n" + themed_rules(true) + "}\n";
  return style.c_str();
}

}  // namespace quadrille::graph
