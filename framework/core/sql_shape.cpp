#include "core/sql_shape.hpp"

#include "core/lower_case.hpp"
#include "core/sql_statement.hpp"

namespace quadrille {
namespace {

bool is_in_sql_word(unsigned char c) { return c >= 0x80 || c == '_' || std::isalnum(c) != 0; }

/// Empty at the end of the text.
std::string take_any_word(std::string_view& text) {
  const auto* first = std::ranges::find_if(text, is_in_sql_word);
  const auto* last = std::find_if_not(first, text.end(), is_in_sql_word);
  text = {last, text.end()};
  return lower_case(std::string(first, last));
}

std::string written_table(std::string_view rest) {
  for (;;) {
    auto word = take_any_word(rest);
    const bool is_schema = rest.starts_with('.') || rest.starts_with("\".");
    if (!is_schema && word != "into" && word != "from" && word != "only") return word;
  }
}

}  // namespace

std::vector<std::string> sql_words(std::string_view text) {
  std::vector<std::string> words;
  for (auto word = take_any_word(text); !word.empty(); word = take_any_word(text)) words.push_back(std::move(word));
  return words;
}

SqlShape shape_of(std::string_view statement) {
  const auto verb = take_sql_word(statement);
  SqlShape shape{.words = sql_words(statement)};
  const auto has = [&](std::initializer_list<std::string_view> wanted) {
    return std::ranges::find_first_of(shape.words, wanted) != shape.words.end();
  };
  if (verb == "INSERT" || verb == "UPDATE" || verb == "DELETE") {
    shape.table = written_table(statement);
    shape.only_inserts = verb == "INSERT" && !has({"update"});
    if (!has({"returning"})) shape.kind = SqlShape::Kind::write;
  } else if ((verb == "SELECT" || verb == "WITH") && !has({"into", "update", "delete", "share"})) {
    shape.kind = SqlShape::Kind::query;
  }
  const auto is_lock = [](const auto& first, const auto& second) {
    return (first == "for" || first == "key") && (second == "update" || second == "share");
  };
  shape.reads_unlocked = (verb == "SELECT" || verb == "WITH") && has({"from", "table"}) &&
                         std::ranges::adjacent_find(shape.words, is_lock) == shape.words.end();
  return shape;
}

}  // namespace quadrille
