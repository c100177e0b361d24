#pragma once

#include <chrono>
#include <string>
#include <vector>

/// What the tool prints for people.
namespace quadrille::terminal {

/// With '?' for control signs: what others have written must not steer a terminal, nor turn a line round.
[[nodiscard]] std::string printable(std::string text);
/// The same for a text of several lines, which stay lines.
[[nodiscard]] std::string printable_lines(const std::string& text);
/// The same JSON, with such signs escaped; programs that write JSON escape only those below a blank.
[[nodiscard]] std::string printable_json(const std::string& json);

/// Columns as wide as their widest cell, the first row as heading, no blanks at the ends of lines; cells are
/// printable().
[[nodiscard]] std::string table(std::vector<std::vector<std::string>> rows);

/// One row of a table whose other rows are not known yet, without a line end. `widths` has all columns but the last.
[[nodiscard]] std::string fixed_row(const std::vector<std::string>& cells, const std::vector<std::size_t>& widths);

/// 42 s, 5 min, 3 h, 2 d
[[nodiscard]] std::string age_text(std::chrono::microseconds age);

}  // namespace quadrille::terminal
