#include "core/sql_shape.hpp"

#include "core/sql_tokens.hpp"

#include <array>
#include <optional>

namespace quadrille {
namespace {

bool is_sql_time(const SqlToken& token) {
  return token.is_any({"now", "current_timestamp", "clock_timestamp", "localtimestamp", "statement_timestamp",
                       "transaction_timestamp", "timeofday", "current_time"});
}

bool is_start_time(const SqlToken& token) {
  constexpr std::array names{"now",          "current_timestamp", "localtimestamp", "transaction_timestamp",
                             "current_time", "localtime"};
  return token.is_name() && std::ranges::contains(names, token.value);
}

/// The index of the last part of the name that begins at `at`.
std::size_t last_part(const SqlTokens& tokens, std::size_t at) {
  while (tokens[at + 1].is(".") && tokens[at + 2].is_name()) at += 2;
  return at;
}

/// Whether the expression at `at` begins like `now()` or `pg_catalog.now()`.
bool is_time_value(const SqlTokens& tokens, std::size_t at) {
  if (tokens[at].is("pg_catalog")) return is_sql_time(SqlTokens(tokens[at + 2].text)[0]);
  return is_sql_time(tokens[at]);
}

/// Whether the expression at `at` begins like `n + 1`, where `n` is the stored value of `column`.
bool builds_on_column(const SqlTokens& tokens, std::size_t at, const SqlToken& column) {
  if (tokens[at].is("excluded")) return false;  // that row has the values of the INSERT, and not the stored ones
  const auto name = last_part(tokens, at);
  const bool is_same_column = tokens[name].is_name() && tokens[name].value == column.value;
  return is_same_column && tokens[name + 1].is_any({"+", "-", "*", "|"});
}

/// Whether the assignment at `at` is like `n = n + 1` or `changed_at = now()`. Neither stores a value that the step
/// has read earlier, so neither can lose another step's update.
bool is_adjustment(const SqlTokens& tokens, std::size_t at) {
  if (!tokens[at + 1].is("=")) return false;
  const auto value = at + 2;
  return is_time_value(tokens, value) || builds_on_column(tokens, value, tokens[at]);
}

bool draws_new_value(const SqlToken& token) {
  return token.is_any({"random", "nextval", "gen_random_uuid", "uuid_generate_v4", "uuidv4", "uuidv7"});
}

bool reads_clock(const SqlTokens& tokens, std::size_t at) {
  const bool calls_age = tokens[at].is("age") && tokens[at + 1].is("(");  // a column may have that name too
  return calls_age || is_sql_time(tokens[at]);
}

bool begins_order_by(const SqlTokens& tokens, std::size_t at) {
  return tokens[at].is("order") && tokens[at + 1].is("by");
}

/// Adds the write whose verb is at `at`, if there is one.
void add_write(const SqlTokens& tokens, std::size_t at, SqlShape& shape) {
  using enum SqlWrite::Kind;
  const auto& verb = tokens[at];
  const bool may_insert = verb.is_any({"insert", "merge"});
  auto first = at + 1;
  if (!verb.is("update") && !tokens[first++].is(may_insert ? "into" : "from")) return;
  first += tokens[first].is("only") ? 1 : 0;
  if (!tokens[first].is_name() || tokens[first].is("set") || tokens[at - 1].is_any({"for", "key"})) return;
  const auto last = last_part(tokens, first);
  SqlWrite write{tokens[last].value, verb.is("delete") ? overwrites : inserts};
  for (auto i = first; i <= last; ++i) write.name += tokens[i].text;
  bool is_in_set = false;
  for (auto i = last + 1; i < tokens.size() && tokens[i].depth >= verb.depth && !tokens[i].is(";"); ++i) {
    const auto& token = tokens[i];
    if (token.depth > verb.depth) continue;
    if (token.is_any({"where", "returning", "from"}) && !tokens[i - 1].is("distinct")) is_in_set = false;
    is_in_set |= token.is("set");
    if (token.is("delete") || (is_in_set && token.is_any({"set", ","})))
      write.kind = std::max(write.kind, is_adjustment(tokens, i + 1) ? adjusts : may_insert ? upserts : overwrites);
  }
  shape.writes.push_back(std::move(write));
}

void add_source(const SqlTokens& tokens, std::size_t first, SqlShape& shape) {
  first += tokens[first].is_any({"only", "lateral"}) ? 1 : 0;
  const auto last = last_part(tokens, first);
  if (!tokens[first].is_name() || tokens[first].is_any({"select", "with", "values"}) || tokens[last + 1].is("("))
    return;
  const auto& next = tokens[last + (tokens[last + 1].is("as") ? 2 : 1)];
  const bool has_alias =
      next.is_name() && !next.is_any({"where", "join", "inner", "left", "right", "full", "cross", "natural", "on",
                                      "using", "order", "limit", "offset", "fetch", "tablesample"});
  shape.sources.push_back({tokens[last].value, std::string((has_alias ? next : tokens[last]).text), first});
}

void add_sources(const SqlTokens& tokens, SqlShape& shape) {
  std::vector<bool> is_in_from;  // by depth
  bool is_before_source = false;
  for (std::size_t i = 0; i < tokens.size(); ++i) {
    const auto& token = tokens[i];
    is_in_from.resize(static_cast<std::size_t>(token.depth) + 1);
    if (token.is("(")) {
      is_in_from.push_back(is_before_source && !tokens[i - 1].is("using"));
      is_before_source = is_in_from.back();
    } else if (token.is_any({"from", "join", "using", "table"}) && !tokens[i - 1].is_any({"delete", "distinct"})) {
      is_in_from.back() = is_before_source = true;
    } else {
      if (token.is_any({"select", "where", "group", "order", "returning", "set", "for", ";"}))
        is_in_from.back() = false;
      is_before_source = token.is(",") && is_in_from.back();
    }
    if (is_before_source) add_source(tokens, i + 1, shape);
  }
}

/// Whether the token at `source` is in the FROM list that the locking clause at `clause` applies to, or in a subquery
/// of that list. The clause of an EXISTS does not count, because its point may be that there is no row.
bool is_in_scope(const SqlTokens& tokens, std::size_t source, std::size_t clause) {
  const int depth = tokens[clause].depth;
  auto select = clause;
  while (select > 0 && !(tokens[select].depth <= depth && tokens[select].is_any({"select", "perform", "table"})))
    --select;
  if (source < select || source > clause || tokens[select - 2].is("exists")) return false;
  for (int level = tokens[source].depth; level > depth; --level) {
    while (tokens[source].depth >= level) --source;
    if (!tokens[source - 1].is_any({"from", "join", "lateral"})) return false;
  }
  return true;
}

/// Marks the sources that the locking clause at `clause` names, or all in its scope.
void add_lock(const SqlTokens& tokens, std::size_t clause, SqlShape& shape) {
  shape.locks_rows = true;
  auto at = clause + (tokens[clause + 1].is("no") ? 4 : 2);
  std::set<std::string> aliases;
  for (; tokens[at].is(aliases.empty() ? "of" : ","); at += 2) aliases.insert(tokens[at + 1].value);
  shape.claims_rows |= tokens[at].is("skip") || !shape.writes.empty();
  if (tokens[clause].depth > 0 && !shape.claims_rows) return;
  for (auto& source : shape.sources)
    source.is_locked |= (aliases.empty() || aliases.contains(SqlTokens(source.alias)[0].value)) &&
                        is_in_scope(tokens, source.token, clause);
}

/// Whether the token at `at` ends an operator that tests for equality, and no constant or parameter follows.
bool is_equality(const SqlTokens& tokens, std::size_t at) {
  if (tokens[at + 1].kind == SqlToken::Kind::literal) return false;
  if (tokens[at].is("=")) return !tokens[at - 1].is_any({"<", ">"});
  return tokens[at].is_any({"in", "distinct"}) || (tokens[at].is(">") && tokens[at - 1].is("<"));
}

/// Adds the names on both sides of the operator at `at`.
void add_operands(const SqlTokens& tokens, std::size_t at, SqlShape& shape) {
  const auto is_operand = [&](std::size_t i) {
    return i < tokens.size() && tokens[i].depth >= tokens[at].depth &&
           !tokens[i].is_any({"and", "or", "where", "on", "if", "when", "then", "order", "returning", "set", ";"});
  };
  auto first = at;
  while (is_operand(first - 1)) --first;
  for (auto i = first; is_operand(i); ++i)
    if (tokens[i].is_name()) shape.equated.insert(tokens[i].value);
}

void add_equated(const SqlTokens& tokens, SqlShape& shape) {
  std::optional<int> depth;  // of the outermost condition around the token
  for (std::size_t i = 0; i < tokens.size(); ++i) {
    const auto& token = tokens[i];
    const bool ends_clause = token.depth == depth && token.is_any({";", "then", "set", "returning", "order"});
    if (token.depth < depth || ends_clause) depth.reset();
    if (depth && is_equality(tokens, i)) add_operands(tokens, i, shape);
    if (!depth && token.is_any({"where", "on", "having", "if", "elsif", "case", "when", "while"})) depth = token.depth;
  }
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
  std::multiset<std::string_view> words;
  bool is_in_where = false;
  for (std::size_t i = 0; i < size; ++i) {
    const auto& token = tokens[i];
    if (token.is_name()) shape.names.insert(token.value);
    if (token.is_name() && tokens[i + 1].is("(") && !tokens[i - 1].is("into")) shape.functions.insert(token.value);
    shape.uses_start_time |= is_start_time(token);
    shape.may_name_all_columns |= token.is_any({"*", "table"});
    if (token.kind != SqlToken::Kind::word) continue;
    if (words.empty()) shape.verb = token.value;
    words.insert(token.value);
    if (token.is_any({"insert", "update", "delete", "merge"})) add_write(tokens, i, shape);
    const bool begins = i == 0 || tokens[i - 1].is_any({";", "begin", "then", "else", "loop", "atomic"});
    shape.may_change_session |= token.is_any({"execute", "hold", "temp", "temporary", "pg_temp"}) ||
                                (begins && token.is_any({"set", "reset", "create", "alter", "listen", "prepare", "call",
                                                         "do", "load", "discard"}));
    shape.has_order_by |= begins_order_by(tokens, i);
    // A time in a WHERE clause only selects rows, so the query usually has the same result when it is repeated.
    const bool may_return_time = !is_in_where && reads_clock(tokens, i);
    shape.varies |= may_return_time || draws_new_value(token);
    if (token.is_any({"select", "where", "return"})) is_in_where = token.is("where");
  }
  add_sources(tokens, shape);
  add_equated(tokens, shape);
  for (std::size_t i = 0; i < size; ++i)
    if (tokens[i].is("for") && tokens[i + 1].is_any({"update", "no", "share"})) add_lock(tokens, i, shape);
  const auto has = [&](std::initializer_list<std::string_view> wanted) {
    return std::ranges::any_of(wanted, [&](std::string_view word) { return words.contains(word); });
  };
  constexpr std::array query_verbs{"select", "with", "values", "table"};
  const bool selects = std::ranges::contains(query_verbs, shape.verb);
  const bool writes = tokens[0].is_any({"insert", "update", "delete"}) && !shape.writes.empty();
  shape.returns_rows = selects || has({"returning"});
  shape.only_confirms = writes && tokens[size - 2].is("returning") && last == "1";
  if (writes && !shape.returns_rows) shape.kind = SqlShape::Kind::write;
  const bool changes_tables = !shape.writes.empty() || has({"into"});  // SELECT INTO creates one
  const bool leaves_no_trace = !changes_tables && !shape.locks_rows;
  if (selects && leaves_no_trace) shape.kind = SqlShape::Kind::query;
  // A locking clause covers all rows behind a result only if there is one SELECT, and it does not combine rows.
  const bool has_one_select = words.count("select") + words.count("table") == 1 && !tokens[0].is_any({"with", "("});
  const bool combines_rows = has({"group", "having", "over"}) || tokens[1].is("distinct");
  shape.is_simple = has_one_select && !combines_rows;
  return shape;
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
