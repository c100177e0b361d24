#include "graph/shape.hpp"

#include "core/utf8.hpp"
#include "graph/markup.hpp"

#include <algorithm>
#include <array>
#include <cmath>

namespace quadrille::graph {
namespace {

constexpr std::size_t longest_title = 44;
constexpr double bold = 1.1;
constexpr double point_of_hexagon = 14;
constexpr double depth_of_box = 6;
constexpr double slant = 7;
constexpr double corner = 12;
constexpr double ring = 4;  // between the two lines of an end
constexpr double bracket = 6;
constexpr double fold = 9;  // of a message's corner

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

std::string polygon(std::initializer_list<std::pair<double, double>> corners) {
  std::string text;
  for (const auto& [x, y] : corners) text += (text.empty() ? "M" : "L") + point_at(x, y);
  return text + "Z";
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

std::string ellipse(const Box& box) {
  const auto radii = number(box.width / 2) + " " + number(box.height / 2);
  return "M" + point_at(box.x, box.middle_y()) + "A" + radii + " 0 1 1 " + point_at(box.x + box.width, box.middle_y()) +
         "A" + radii + " 0 1 1 " + point_at(box.x, box.middle_y()) + "Z";
}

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

Box size_of(const Node& node) {
  const double text = std::max(text_width(shortened(node.title, longest_title), title_size) * bold,
                               text_width(shortened(node.subtitle, longest_title), small_size));
  const double lines = node.subtitle.empty() ? line_height : 2 * line_height;
  Box box{0, 0, text + 24, lines + 14};
  switch (node.kind) {
    case Kind::decision:
      return {0, 0, text * 1.5 + 24, lines * 2.4 + 10};
    case Kind::observer:
      return {0, 0, text * 1.25 + 24, lines * 1.3 + 16};
    case Kind::done:
    case Kind::undone:
      return {0, 0, text + 40, lines + 22};
    case Kind::pivot:
      box.width += 2 * point_of_hexagon;
      break;
    case Kind::group:
    case Kind::participant:
      box.width += depth_of_box;
      box.height += depth_of_box;
      break;
    default:
      break;
  }
  return box;
}

std::pair<double, double> middle_of_text(Kind kind, const Box& box) {
  const double aside = kind == Kind::participant || kind == Kind::group ? depth_of_box / 2 : 0;  // on its front
  return {box.middle_x() - aside, box.middle_y() + aside};
}

std::string border(Kind kind, const Box& box) {
  const double right = box.x + box.width;
  const double bottom = box.y + box.height;
  switch (kind) {
    case Kind::participant:
      return polygon({{box.x, box.y + depth_of_box},
                      {box.x + depth_of_box, box.y},
                      {right, box.y},
                      {right, bottom - depth_of_box},
                      {right - depth_of_box, bottom},
                      {box.x, bottom}});
    case Kind::group:
      return polygon({{box.x, box.y + depth_of_box},
                      {box.x + depth_of_box, box.y + depth_of_box},
                      {box.x + depth_of_box, box.y},
                      {right, box.y},
                      {right, bottom - depth_of_box},
                      {right - depth_of_box, bottom - depth_of_box},
                      {right - depth_of_box, bottom},
                      {box.x, bottom}});
    case Kind::message:
      return polygon({{box.x, box.y}, {right - fold, box.y}, {right, box.y + fold}, {right, bottom}, {box.x, bottom}});
    case Kind::pivot:
      return polygon({{box.x, box.middle_y()},
                      {box.x + point_of_hexagon, box.y},
                      {right - point_of_hexagon, box.y},
                      {right, box.middle_y()},
                      {right - point_of_hexagon, bottom},
                      {box.x + point_of_hexagon, bottom}});
    case Kind::query:
      return polygon({{box.x, box.y}, {right, box.y}, {right - slant, bottom}, {box.x + slant, bottom}});
    case Kind::decision:
      return polygon(
          {{box.x, box.middle_y()}, {box.middle_x(), box.y}, {right, box.middle_y()}, {box.middle_x(), bottom}});
    case Kind::observer:
      return ellipse(box);
    case Kind::done:
    case Kind::undone:
      return rounded(box, box.height / 2);
    case Kind::retriable:
      return rounded(box, corner);
    case Kind::outside:
    case Kind::compensatable:
    case Kind::compensation:
      return polygon({{box.x, box.y}, {right, box.y}, {right, bottom}, {box.x, bottom}});
  }
  return {};
}

std::string inner_lines(Kind kind, const Box& box) {
  const double right = box.x + box.width;
  const double bottom = box.y + box.height;
  if (kind == Kind::done || kind == Kind::undone)
    return rounded({box.x + ring, box.y + ring, box.width - 2 * ring, box.height - 2 * ring}, box.height / 2 - ring);
  if (kind == Kind::participant)
    return "M" + point_at(box.x, box.y + depth_of_box) + "H" + x_at(right - depth_of_box) + "V" + y_at(bottom) + "M" +
           point_at(right - depth_of_box, box.y + depth_of_box) + "L" + point_at(right, box.y);
  if (kind == Kind::group)
    return "M" + point_at(box.x, box.y + depth_of_box) + "H" + x_at(right - depth_of_box) + "V" + y_at(bottom);
  if (kind == Kind::message) return "M" + point_at(right - fold, box.y) + "V" + y_at(box.y + fold) + "H" + x_at(right);
  if (kind == Kind::outside)
    return "M" + point_at(box.x + bracket, box.y) + "H" + x_at(box.x) + "V" + y_at(bottom) + "H" +
           x_at(box.x + bracket) + "M" + point_at(right - bracket, box.y) + "H" + x_at(right) + "V" + y_at(bottom) +
           "H" + x_at(right - bracket);
  return {};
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
