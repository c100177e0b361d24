#include "quadrille/sql_types.hpp"

namespace quadrille::sql_detail {
namespace {

/// Removes a quoted element from the start of `rest`. Nothing if its closing quote is missing.
std::optional<std::string> take_quoted(std::string_view& rest) {
  std::string element;
  for (std::size_t at = 1; at < rest.size(); ++at) {
    if (rest[at] == '"') {
      rest.remove_prefix(at + 1);
      return element;
    }
    if (rest[at] == '\\' && at + 1 < rest.size()) ++at;
    element += rest[at];
  }
  return std::nullopt;
}

/// Moves the first element of `rest` to `elements`. False if PostgreSQL would not have printed it so.
bool take_element(std::string_view& rest, char delimiter, ArrayElements& elements) {
  if (rest.starts_with('"')) return elements.emplace_back(take_quoted(rest)).has_value();
  const auto word = rest.substr(0, rest.find(delimiter));
  rest.remove_prefix(word.size());
  elements.push_back(word == "NULL" ? std::nullopt : std::optional<std::string>(word));
  return !word.empty() && word.find_first_of("{}\"\\ \t\n\r\v\f") == std::string_view::npos;
}

}  // namespace

std::string write_array(const ArrayElements& elements) {
  std::string text = "{";
  for (const auto& element : elements) {
    if (text.size() > 1) text += ',';
    if (!element) {
      text += "NULL";
      continue;
    }
    text += '"';
    for (const char c : *element) {
      if (c == '"' || c == '\\') text += '\\';
      text += c;
    }
    text += '"';
  }
  return text + "}";
}

std::optional<ArrayElements> array_elements(std::string_view text, char delimiter) {
  // An array whose first index is not 1 begins with its bounds: [0:1]={a,b}
  if (text.starts_with('[')) text.remove_prefix(text.find('=') + 1);
  if (!text.starts_with('{') || !text.ends_with('}')) return std::nullopt;
  ArrayElements elements;
  auto rest = text.substr(1, text.size() - 2);
  if (rest.empty()) return elements;
  while (take_element(rest, delimiter, elements)) {
    if (rest.empty()) return elements;
    if (rest.front() != delimiter) break;
    rest.remove_prefix(1);
  }
  return std::nullopt;
}

}  // namespace quadrille::sql_detail
