#include "support/terminal/table.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdio>
#include <utility>

namespace quadrille::terminal {
namespace {

/// Signs that a terminal shows, as far as UTF-8 tells without tables of widths.
std::size_t width(const std::string& text) {
  return static_cast<std::size_t>(
      std::ranges::count_if(text, [](char c) { return (static_cast<unsigned char>(c) & 0xC0U) != 0x80U; }));
}

/// Bytes of a sign there that steers a terminal instead of being shown; 0 where there is none.
std::size_t control_sign(const std::string& text, std::size_t at) {
  const auto byte = [&](std::size_t i) { return static_cast<unsigned char>(at + i < text.size() ? text[at + i] : 0); };
  if (byte(0) < ' ' || byte(0) == 0x7F) return 1;
  if (byte(0) == 0xC2 && byte(1) >= 0x80 && byte(1) < 0xA0) return 2;  // the same commands again, as UTF-8 has them
  if (byte(0) != 0xE2) return 0;
  const bool turns_lines = byte(1) == 0x80 && byte(2) >= 0xA8 && byte(2) <= 0xAE;  // or ends them: U+2028 to U+202E
  const bool isolates = byte(1) == 0x81 && byte(2) >= 0xA6 && byte(2) <= 0xA9;     // U+2066 to U+2069
  return turns_lines || isolates ? 3 : 0;
}

}  // namespace

std::string printable(std::string text) {
  for (std::size_t i = 0; i < text.size(); ++i)
    if (const auto length = control_sign(text, i); length > 0) text.replace(i, length, "?");
  return text;
}

std::string printable_json(const std::string& json) {
  std::string text;
  for (std::size_t i = 0; i < json.size();) {
    const auto length = std::max<std::size_t>(1, control_sign(json, i));
    const auto byte = [&](std::size_t at) { return static_cast<unsigned char>(json[i + at]); };
    unsigned sign = byte(0);
    if (length == 2) sign = (byte(0) & 0x1FU) << 6U | (byte(1) & 0x3FU);
    if (length == 3) sign = (byte(0) & 0x0FU) << 12U | (byte(1) & 0x3FU) << 6U | (byte(2) & 0x3FU);
    std::array<char, 7> escaped{};
    if (length > 1 || sign == 0x7F) std::snprintf(escaped.data(), escaped.size(), "\\u%04x", sign);
    text += escaped[0] == 0 ? json.substr(i, 1) : std::string(escaped.data());
    i += length;
  }
  return text;
}

std::string printable_lines(const std::string& text) {
  std::string safe;
  for (std::size_t begin = 0; begin < text.size();) {
    const auto end = std::min(text.find('\n', begin), text.size());
    safe += printable(text.substr(begin, end - begin));
    if (end < text.size()) safe += '\n';
    begin = end + 1;
  }
  return safe;
}

std::string table(std::vector<std::vector<std::string>> rows) {
  std::vector<std::size_t> widths;
  for (auto& row : rows) {
    widths.resize(std::max(widths.size(), row.size()), 0);
    for (std::size_t c = 0; c < row.size(); ++c) {
      row[c] = printable(std::move(row[c]));
      widths[c] = std::max(widths[c], width(row[c]));
    }
  }
  std::string text;
  for (const auto& row : rows) text += fixed_row(row, widths) + "\n";
  return text;
}

std::string fixed_row(const std::vector<std::string>& cells, const std::vector<std::size_t>& widths) {
  std::string line;
  for (std::size_t c = 0; c < cells.size(); ++c) {
    line += cells[c];
    if (c < widths.size()) line.append(widths[c] - std::min(widths[c], width(cells[c])) + 2, ' ');
  }
  return printable(line.substr(0, line.find_last_not_of(' ') + 1));
}

std::string age_text(std::chrono::microseconds age) {
  const auto seconds = std::max<std::int64_t>(0, std::chrono::duration_cast<std::chrono::seconds>(age).count());
  if (seconds < 120) return std::to_string(seconds) + " s";
  if (seconds < 2 * 3600) return std::to_string(seconds / 60) + " min";
  if (seconds < 2 * 86'400) return std::to_string(seconds / 3600) + " h";
  return std::to_string(seconds / 86'400) + " d";
}

}  // namespace quadrille::terminal
