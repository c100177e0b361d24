#include "graph/markup.hpp"

#include "graph/shape.hpp"

#include <charconv>
#include <cmath>

namespace quadrille::graph {

long tenths(double pixels) { return std::lround(pixels * 10); }

std::string x_at(double x) { return '\1' + std::to_string(tenths(x)); }

std::string y_at(double y) { return '\2' + std::to_string(tenths(y)); }

std::string point_at(double x, double y) { return x_at(x) + ' ' + y_at(y); }

std::string Pieces::join(const std::vector<PlacedPiece>& picture) const {
  std::string text;
  for (const auto& [piece, x, y] : picture) {
    std::string_view rest = markup_.at(piece);
    for (auto mark = rest.find_first_of("\1\2"); mark != std::string_view::npos; mark = rest.find_first_of("\1\2")) {
      long value = 0;
      const auto* end = std::from_chars(rest.data() + mark + 1, rest.data() + rest.size(), value).ptr;
      text += rest.substr(0, mark);
      text += number(static_cast<double>(value + (rest[mark] == '\1' ? x : y)) / 10);
      rest.remove_prefix(static_cast<std::size_t>(end - rest.data()));
    }
    text += rest;
  }
  return text;
}

}  // namespace quadrille::graph
