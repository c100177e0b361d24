#include "core/sql_locks.hpp"

#include "core/sql_shape.hpp"
#include "core/sql_tokens.hpp"

namespace quadrille {

std::string with_row_locks(std::string_view query, const std::string& table) {
  const auto shape = shape_of(query);
  std::string aliases;
  for (const auto& source : shape.sources)
    if (source.table == table && shape.sources.size() > 1) aliases += (aliases.empty() ? " OF " : ", ") + source.alias;
  return std::string(query.substr(0, shape.end)) + " FOR NO KEY UPDATE" + aliases;
}

std::string lock_targets(std::string_view write, bool with_versions) {
  const SqlTokens tokens(write);
  if (!tokens[0].is_any({"update", "delete"})) return {};
  std::string rest;
  std::string alias;
  std::set<std::string_view> unused;  // parameters, whose types the server could not infer
  std::set<std::string_view> used;
  bool is_target = true;
  bool is_kept = true;
  for (std::size_t i = tokens[0].is("update") ? 1 : 2; i < tokens.size(); ++i) {
    const auto& token = tokens[i];
    const bool begins_clause = token.depth == 0 && !tokens[i - 1].is("distinct") &&
                               token.is_any({"set", "from", "using", "where", "returning", ";"}) &&
                               !(token.is("using") && !is_target);
    is_target &= !begins_clause;
    if (begins_clause) is_kept = token.is_any({"from", "using", "where"});
    if (is_target) alias = token.text;
    if (token.text.starts_with('$') && token.value.empty()) (is_kept ? used : unused).insert(token.text);
    if (!is_kept) continue;
    const auto* gap = tokens[i - 1].text.data() + tokens[i - 1].text.size();
    rest += !begins_clause      ? std::string(gap, token.text.data() + token.text.size())
            : token.is("where") ? " WHERE "
                                : ", ";
  }
  std::string columns = with_versions ? alias + ".xmin::text" : "NULL";
  for (const auto parameter : unused)
    if (!used.contains(parameter) && !parameter.ends_with('$')) columns += ", " + std::string(parameter) + "::text";
  return "SELECT DISTINCT v FROM (SELECT " + columns + " FROM " + rest + " FOR NO KEY UPDATE OF " + alias +
         ") AS t (v)";
}

std::string insert_returning(std::string_view write, const std::string& table, const std::string& column) {
  const auto shape = shape_of(write);
  const SqlTokens tokens(write);
  bool inserts = false;
  bool returns = false;
  for (std::size_t i = 0; i < tokens.size(); ++i) {
    inserts |= tokens[i].depth == 0 && tokens[i].is("insert") && tokens[i + 1].is("into");
    returns |= tokens[i].depth == 0 && tokens[i].is("returning");
  }
  if (!inserts || shape.writes.empty() || shape.writes.back().table != table) return {};
  return std::string(write.substr(0, shape.end)) + (returns ? ", " : " RETURNING ") + column;
}

std::vector<std::string> condition_of(std::string_view statement, const std::vector<std::string>& parameters) {
  const SqlTokens tokens(statement);
  std::vector<std::string> condition;
  bool is_within = false;
  for (std::size_t i = 0; i < tokens.size(); ++i) {
    const auto& token = tokens[i];
    if (token.depth == 0 && token.is_any({"where", "for", "returning", ";"})) is_within = token.is("where");
    if (!is_within) continue;
    condition.emplace_back(token.text);
    for (std::size_t n = 0; token.text.starts_with('$') && n < parameters.size(); ++n)
      if (token.text.substr(1) == std::to_string(n + 1)) condition.back() = parameters[n];
  }
  return condition;
}

bool is_lookup(std::string_view query) {
  const SqlTokens tokens(query);
  bool has_condition = false;
  for (std::size_t i = 0; i < tokens.size(); ++i) {
    const auto& token = tokens[i];
    const bool is_operator = token.kind == SqlToken::Kind::symbol && !token.is_any({"=", ".", ":", ",", ";"});
    if (has_condition && (is_operator || token.is_any({"or", "not", "between", "like", "ilike", "distinct"})))
      return false;
    has_condition |= token.is("where");
  }
  return has_condition;
}

std::vector<std::string> constants_of(std::string_view statement) {
  const SqlTokens tokens(statement);
  std::vector<std::string> constants;
  for (std::size_t i = 0; i < tokens.size(); ++i)
    if (const auto& token = tokens[i]; token.kind == SqlToken::Kind::literal)
      constants.push_back(token.value.empty() ? std::string(token.text) : token.value);
  return constants;
}

}  // namespace quadrille
