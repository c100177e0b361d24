#include "graph/shape.hpp"

#include "core/utf8.hpp"
#include "graph/markup.hpp"

#include <algorithm>
#include <array>
#include <cmath>

namespace quadrille::graph {
namespace {

constexpr double bold = 1.12;

/// In units of the font's size, for a common sans-serif font.
double width_of(unsigned char lead) {
  if (lead >= 0xE0) return 1.05;  // three and four bytes: mostly wide scripts
  if (lead >= 0xC0) return 0.68;
  const std::string_view narrow = "iljtfrI.,:;'|!()[]{} /\\\"`-";
  const std::string_view wide = "mwMW@%&";
  if (narrow.find(static_cast<char>(lead)) != std::string_view::npos) return 0.40;
  if (wide.find(static_cast<char>(lead)) != std::string_view::npos) return 0.95;
  return lead >= 'A' && lead <= 'Z' ? 0.72 : 0.60;
}

bool is_continuation(char byte) { return (static_cast<unsigned char>(byte) & 0xC0U) == 0x80U; }

/// Where a flow begins or ends.
bool is_terminal(Kind kind) { return kind == Kind::done || kind == Kind::ending || kind == Kind::undone || kind == Kind::outside; }

}  // namespace

double text_width(std::string_view text, double size) {
  static const auto widths = [] {
    std::array<double, 256> all{};
    for (std::size_t byte = 0; byte < all.size(); ++byte)
      if (!is_continuation(static_cast<char>(byte))) all[byte] = width_of(static_cast<unsigned char>(byte));
    return all;
  }();
  double width = 0;
  for (const char byte : text) width += widths[static_cast<unsigned char>(byte)];
  return width * size;
}

std::string shortened(std::string_view text, std::size_t most) {
  std::string valid = to_text(text);
  if (valid.size() <= most) return valid;
  std::size_t characters = 0;
  std::size_t cut = 0;  // where the last character that stays begins
  for (std::size_t i = 0; i < valid.size(); ++i) {
    if (is_continuation(valid[i])) continue;
    if (++characters == most) cut = i;
    if (characters > most) return valid.substr(0, cut) + "\xE2\x80\xA6";
  }
  return valid;
}

std::string counted(std::size_t count, const std::string& noun) {
  return std::to_string(count) + " " + noun + (count == 1 ? "" : "s");
}

Box size_of(Kind kind, std::string_view title, std::string_view subtitle) {
  double width = text_width(subtitle, small_size);
  double lines = subtitle.empty() ? 0 : 1;
  for (std::size_t at = 0; at <= title.size(); ++lines) {
    const auto end = std::min(title.find('\n', at), title.size());
    width = std::max(width, text_width(title.substr(at, end - at), title_size) * bold);
    at = end + 1;
  }
  if (is_terminal(kind)) return {0, 0, width + 32, lines * line_height + 14};
  if (kind == Kind::mark) return {0, 0, width + 4, lines * line_height + 6};
  if (kind == Kind::message) return {0, 0, width + 16, lines * line_height + 10};
  return {0, 0, std::max(width + 22, 104.0), std::max(lines, 2.0) * line_height + 12};
}

std::string rounded(const Box& box, double radius) {
  const auto arc = [&](double x, double y) {
    return "A" + number(radius) + " " + number(radius) + " 0 0 1 " + point_at(x, y);
  };
  const double right = box.x + box.width;
  const double bottom = box.y + box.height;
  return "M" + point_at(box.x + radius, box.y) + "H" + x_at(right - radius) + arc(right, box.y + radius) + "V" +
         y_at(bottom - radius) + arc(right - radius, bottom) + "H" + x_at(box.x + radius) +
         arc(box.x, bottom - radius) + "V" + y_at(box.y + radius) + arc(box.x + radius, box.y) + "Z";
}

std::string border(Kind kind, const Box& box) {
  return rounded(box, is_terminal(kind) ? std::min(box.height / 2, 22.0) : 6);
}

std::string number(double value) {
  const long rounded = tenths(value);
  const long whole = std::labs(rounded);
  return (rounded < 0 ? "-" : "") + std::to_string(whole / 10) + "." + std::to_string(whole % 10);
}

const char* name_of(Kind kind) {
  switch (kind) {
    case Kind::participant:
      return "participant";
    case Kind::ending:
      return "ending";
    case Kind::compensatable:
      return "compensatable";
    case Kind::pivot:
      return "pivot";
    case Kind::retriable:
      return "retriable";
    case Kind::compensation:
      return "compensation";
    case Kind::query:
    case Kind::decision:
      return "query";
    case Kind::observer:
      return "observer";
    case Kind::done:
      return "done";
    case Kind::undone:
      return "undone";
    case Kind::outside:
      return "outside";
    case Kind::message:
      return "message";
    case Kind::mark:
      return "inlet";
    case Kind::group:
      return "group";
  }
  return "";
}

const char* name_of(Line line) {
  switch (line) {
    case Line::forward:
      return "forward";
    case Line::failure:
      return "failure";
    case Line::timer:
      return "timer";
    case Line::never:
      return "never";
    case Line::undeclared:
      return "undeclared";
    case Line::assumed:
      return "assumed";
  }
  return "";
}

}  // namespace quadrille::graph
