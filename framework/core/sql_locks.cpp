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

std::string lock_targets(std::string_view write) {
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
  std::string columns = "1";
  for (const auto parameter : unused)
    if (!used.contains(parameter) && !parameter.ends_with('$')) columns += ", " + std::string(parameter) + "::text";
  return "SELECT count(*) FROM (SELECT " + columns + " FROM " + rest + " FOR NO KEY UPDATE OF " + alias + ") AS t";
}

}  // namespace quadrille
