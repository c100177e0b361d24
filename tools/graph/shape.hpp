#pragma once

#include "graph/drawing.hpp"

#include <string>
#include <string_view>

/// What nodes look like and how much room text takes, for every format that draws by itself.
namespace quadrille::graph {

struct Box {
  double x = 0;  ///< left
  double y = 0;  ///< top
  double width = 0;
  double height = 0;

  [[nodiscard]] double middle_x() const { return x + width / 2; }
  [[nodiscard]] double middle_y() const { return y + height / 2; }
};

inline constexpr double title_size = 13;
inline constexpr double small_size = 12;
inline constexpr double line_height = 15;

/// Estimated, rather too wide than too narrow: which font there is, only the reader's machine knows.
[[nodiscard]] double text_width(std::string_view text, double size);
/// At most `most` characters, with an ellipsis where something is left out. Valid UTF-8.
[[nodiscard]] std::string shortened(std::string_view text, std::size_t most);
/// "1 message", "2 messages"
[[nodiscard]] std::string counted(std::size_t count, const std::string& noun);

/// Room for a title, whose lines are separated by line feeds, and a subtitle.
[[nodiscard]] Box size_of(Kind kind, std::string_view title, std::string_view subtitle);

/// A rectangle with round corners, as the data of a path in a piece of markup.
[[nodiscard]] std::string rounded(const Box& box, double radius);
[[nodiscard]] std::string border(Kind kind, const Box& box);

/// One decimal, always with a point.
[[nodiscard]] std::string number(double value);
/// The word for the kind in style sheets.
[[nodiscard]] const char* name_of(Kind kind);
[[nodiscard]] const char* name_of(Line line);

}  // namespace quadrille::graph
