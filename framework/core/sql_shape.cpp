#include "core/sql_shape.hpp"

#include "core/sql_tokens.hpp"

namespace quadrille {
namespace {

/// Adds the table of the write whose verb is at `at`, if there is one.
void add_write(const SqlTokens& tokens, std::size_t at, SqlShape& shape) {
  const auto& verb = tokens[at];
  auto name = at + 1;
  if (!verb.is("update") && !tokens[name++].is(verb.is("delete") ? "from" : "into")) return;
  if (tokens[name].is("only")) ++name;
  if (!tokens[name].is_name() || tokens[name].is("set") || tokens[at - 1].is_any({"for", "key"})) return;
  while (tokens[name + 1].is(".") && tokens[name + 2].is_name()) name += 2;
  shape.writes.insert(tokens[name].value);
}

}  // namespace

SqlShape shape_of(std::string_view statement) {
  const SqlTokens tokens(statement);
  SqlShape shape;
  auto size = tokens.size();
  while (tokens[size - 1].is(";")) --size;
  if (size == 0) return shape;
  const auto last = tokens[size - 1].text;
  shape.end = static_cast<std::size_t>(last.data() - statement.data()) + last.size();
  for (std::size_t i = 0; i < size; ++i) {
    const auto& token = tokens[i];
    if (token.is_name()) shape.names.insert(token.value);
    shape.calls_function |= token.is_name() && tokens[i + 1].is("(") && !tokens[i - 1].is("into");
    if (token.kind != SqlToken::Kind::word) continue;
    if (shape.verb.empty()) {
      shape.verb = token.value;
      shape.returns_rows = token.is_any({"select", "with", "values", "table"});
    }
    if (token.is_any({"insert", "update", "delete", "merge"})) add_write(tokens, i, shape);
    shape.returns_rows |= token.is("returning");
    shape.has_order_by |= token.is("order") && tokens[i + 1].is("by");
  }
  return shape;
}

bool may_read(std::string_view statement) {
  const SqlTokens tokens(statement);
  // A DELETE has to be serializable too, or a concurrent upsert could bring its row back with the old values.
  if (!tokens[0].is_any({"insert", "update", "set"})) return control_of(statement) == SqlControl::none;
  for (std::size_t i = 1; i < tokens.size(); ++i)
    if (tokens[i].is("select")) return true;
  return false;
}

SqlControl control_of(std::string_view statement) {
  const SqlTokens tokens(statement, 3);
  const auto& first = tokens[0];
  const auto is_followed_by = [&](std::string_view word) { return tokens[1].is(word) || tokens[2].is(word); };
  if (first.is_any({"begin", "start"})) return SqlControl::begin;
  if (first.is_any({"commit", "end"})) return SqlControl::commit;
  if (first.is_any({"rollback", "abort"})) return is_followed_by("to") ? SqlControl::rollback_to : SqlControl::rollback;
  if (first.is("savepoint")) return SqlControl::savepoint;
  if (first.is("release")) return SqlControl::release;
  const bool prepares_commit = first.is("prepare") && tokens[1].is("transaction");    // the runtime commits the step
  const bool drops_all_statements = first.is("deallocate") && is_followed_by("all");  // including the runtime's
  if (prepares_commit || drops_all_statements) return SqlControl::unsupported;
  return first.is("prepare") ? SqlControl::prepare : SqlControl::none;
}

}  // namespace quadrille
