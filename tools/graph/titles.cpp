#include "graph/titles.hpp"

#include "core/utf8.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace quadrille::graph {
namespace {

constexpr std::size_t max_line_characters = 26;
constexpr std::size_t max_title_characters = 72;

/// The offset of each character, and then the size of the text.
std::vector<std::size_t> character_offsets(const std::string& text) {
  std::vector<std::size_t> offsets;
  for (std::size_t i = 0; i < text.size(); ++i)
    if ((static_cast<unsigned char>(text[i]) & 0xC0U) != 0x80U) offsets.push_back(i);
  offsets.push_back(text.size());
  return offsets;
}

/// How well a line can end between two bytes: best after a blank, then after punctuation, then inside CamelCase.
int break_quality(char before, char after) {
  if (before == ' ') return 3;
  if (std::string_view(".-_/:").find(before) != std::string_view::npos && after != ' ') return 2;
  return before >= 'a' && before <= 'z' && after >= 'A' && after <= 'Z' ? 1 : 0;
}

}  // namespace

std::string abbreviated(std::string_view text, std::size_t most) {
  auto valid = to_text(text);
  if (valid.size() <= most) return valid;
  const auto offsets = character_offsets(valid);
  const auto count = offsets.size() - 1;
  if (count <= most) return valid;
  const auto tail = most / 2;
  return valid.substr(0, offsets[most - tail - 1]) + "\xE2\x80\xA6" + valid.substr(offsets[count - tail]);
}

std::string wrapped(std::string_view title) {
  auto text = to_text(title);
  if (text.size() <= max_line_characters) return text;
  const auto offsets = character_offsets(text);
  const auto count = offsets.size() - 1;
  std::string lines;
  std::size_t first = 0;
  while (count - first > max_line_characters) {
    const auto left = count - first;
    const auto even = first + left / ((left + max_line_characters - 1) / max_line_characters);
    const auto merit = [&](std::size_t at) {
      const auto uneven = static_cast<int>(std::max(at, even) - std::min(at, even));
      const bool adds_line = left <= 2 * max_line_characters && count - at > max_line_characters;
      const int quality = break_quality(text[offsets[at] - 1], text[offsets[at]]);
      return (quality > 0 ? 40 : 0) + 6 * quality - uneven - (adds_line ? 15 : 0);
    };
    auto end = even;
    for (auto at = first + max_line_characters / 4; at <= first + max_line_characters; ++at)
      if (merit(at) > merit(end)) end = at;
    lines += text.substr(offsets[first], offsets[end] - offsets[first]);
    if (lines.back() == ' ') lines.pop_back();
    lines += '\n';
    first = end;
  }
  return lines + text.substr(offsets[first]);
}

std::vector<std::string> shown_titles(const Drawing& drawing) {
  std::map<std::string, std::set<std::string_view>> meanings;
  for (const auto& node : drawing.nodes)
    if (node.title.size() > max_title_characters)
      meanings[abbreviated(node.title, max_title_characters)].insert(node.title);
  std::vector<std::string> titles;
  titles.reserve(drawing.nodes.size());
  for (const auto& node : drawing.nodes) {
    const auto brief = node.title.size() > max_title_characters ? abbreviated(node.title, max_title_characters) : "";
    titles.push_back(wrapped(brief.empty() || meanings.at(brief).size() > 1 ? node.title : brief));
  }
  return titles;
}

}  // namespace quadrille::graph
