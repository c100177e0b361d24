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
    {"$ink", "#1d2430", "#e8ebf0"},          {"$line", "#4a5565", "#a9b4c4"},      {"$bad", "#b3261e", "#ff8a80"},
    {"$timer", "#6b5b00", "#e0cc6a"},        {"$paper", "#ffffff", "#14181f"},     {"$plain", "#e3ebf8", "#26344d"},
    {"$pivot", "#ffe3a3", "#5e4709"},        {"$retriable", "#dcf1dc", "#1f4226"}, {"$query", "#efe3f7", "#412a52"},
    {"$compensation", "#fae0de", "#562826"}, {"$observer", "#eeeeee", "#333840"},  {"$done", "#c5e8c5", "#1d5a2a"},
    {"$undone", "#f6c9c5", "#7a2a25"},       {"$message", "#fff6d6", "#4a4122"},   {"$group", "#d0def5", "#2d4166"},
    {"$cycle", "#8a2bc2", "#d9a0ff"}};

constexpr const char* geometry_rules =
    R"(.drawing text{font-family:"DejaVu Sans",Arial,sans-serif;text-anchor:middle}
.drawing .heading{font-size:16px;font-weight:bold;text-anchor:start}
.drawing .title{font-size:13px;font-weight:bold}
.drawing .small{font-size:12px}
.drawing .start{text-anchor:start}
.drawing .edge text{paint-order:stroke;stroke-width:3px;stroke-linejoin:round}
.drawing .edge .count{stroke-width:7px}
.drawing .band{fill-opacity:.06;stroke-opacity:.3}
.drawing .border{stroke-width:1.2;stroke-linejoin:round}
.drawing .inner{fill:none;stroke-width:1.2}
.drawing .pivot .border{stroke-width:2.4}
.drawing .compensation .border{stroke-dasharray:6 3}
.drawing .edge .line{fill:none;stroke-width:1.5}
.drawing .halo{fill:none;stroke-width:9;stroke-opacity:.28}
.drawing .failure .line{stroke-dasharray:7 4}
.drawing .timer .line{stroke-dasharray:2 4;stroke-linecap:round;stroke-width:2}
.drawing .assumed .line{stroke-dasharray:4 4}
.drawing .never .line{stroke-dasharray:3 3;opacity:.45}
.drawing .never .head{opacity:.45}
.drawing .undeclared .line{stroke-width:3}
.drawing .happy .line{stroke-width:2.6}
.drawing .several .line{stroke-width:2.6}
.drawing .many .line{stroke-width:4.2}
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
.drawing .edge text{stroke:$paper}
.drawing .band{fill:$line;stroke:$line}
.drawing .border{fill:$plain;stroke:$ink}
.drawing .inner{stroke:$ink}
.drawing .pivot .border{fill:$pivot}
.drawing .retriable .border{fill:$retriable}
.drawing .compensation .border{fill:$compensation}
.drawing .query .border{fill:$query}
.drawing .observer .border{fill:$observer}
.drawing .done .border{fill:$done}
.drawing .undone .border{fill:$undone}
.drawing .message .border{fill:$message}
.drawing .group .border{fill:$group}
.drawing .outside .border{fill:none;stroke:none}
.drawing .edge .line{stroke:$line}
.drawing .edge .head{fill:$line}
.drawing .cycle .line,.drawing .loop .line,.drawing .halo,.drawing .cyclic .border,.drawing .cyclic .inner{stroke:$cycle}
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
