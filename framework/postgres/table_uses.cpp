#include "postgres/table_uses.hpp"

#include "core/sql_tokens.hpp"

#include <algorithm>
#include <functional>
#include <utility>

namespace quadrille::postgres {

// Objects from oid 16384 on are not built in. It takes no lock on them, so a migration cannot block it.
const char* const TableUses::query = R"(
WITH functions AS (
  SELECT p.oid, proname, prosrc, provolatile FROM pg_catalog.pg_proc p JOIN pg_catalog.pg_language l ON l.oid = prolang
  WHERE p.oid >= 16384 AND lanname IN ('sql', 'plpgsql') AND pronamespace <> 'quadrille'::regnamespace
), views AS (
  SELECT r.oid, relname, ev_action FROM pg_catalog.pg_rewrite r JOIN pg_catalog.pg_class c ON c.oid = ev_class
  WHERE r.oid >= 16384 AND relkind = 'v'
), checks AS (
  SELECT conrelid, conkey, contypid FROM pg_catalog.pg_constraint WHERE oid >= 16384 AND contype = 'c'
), checked AS (
  SELECT attrelid, attname FROM checks JOIN pg_catalog.pg_attribute ON attrelid = conrelid AND attnum = ANY (conkey)
  UNION SELECT attrelid, attname FROM checks JOIN pg_catalog.pg_attribute ON atttypid = contypid WHERE attrelid >= 16384
), columns AS (
  SELECT attrelid, attnum, attname, typcategory IN ('D', 'R') AND atttypid <> 'date'::regtype AS is_time,
    coalesce(adbin::text, '') AS value
  FROM pg_catalog.pg_attribute JOIN pg_catalog.pg_type t ON t.oid = atttypid
    LEFT JOIN pg_catalog.pg_attrdef ON adrelid = attrelid AND adnum = attnum WHERE attrelid >= 16384 AND attnum > 0
), stamps AS (
  -- These are now(), transaction_timestamp(), txid_current(), pg_current_xact_id(), and CURRENT_TIMESTAMP with its
  -- variants. A function of the user's that returns a time may call one of them.
  SELECT *, value ~ ':funcid (1299|2647|2943|5059) |SQLVALUEFUNCTION :op [1-8] ' OR (is_time AND value ~ ':funcid \d{5}')
    AS is_default FROM columns
), uses (name, used) AS (
  SELECT relname, refobjid FROM views JOIN pg_catalog.pg_depend ON classid = 'pg_rewrite'::regclass AND objid = oid
  UNION SELECT proname, refobjid FROM functions JOIN pg_catalog.pg_depend ON classid = 'pg_proc'::regclass AND objid = oid
  UNION SELECT relname, inhparent FROM pg_catalog.pg_inherits JOIN pg_catalog.pg_class ON oid = inhrelid
    WHERE relkind IN ('r', 'p') AND relnamespace <> 'quadrille'::regnamespace
)
SELECT proname, 'body', prosrc FROM functions
-- The server stores a body with BEGIN ATOMIC parsed. If it is volatile, it may write each table that it names.
UNION ALL SELECT proname, 'body', format('DELETE FROM %s', c.oid::regclass) FROM functions JOIN uses ON name = proname
  JOIN pg_catalog.pg_class c ON c.oid = used WHERE provolatile = 'v' AND prosrc = ''
UNION ALL SELECT name, 'base', relname::text FROM uses JOIN pg_catalog.pg_class ON oid = used WHERE relname <> name
UNION ALL SELECT name, 'function', proname::text FROM uses JOIN functions ON oid = used
UNION ALL SELECT relname, 'trigger', proname::text FROM pg_catalog.pg_trigger JOIN functions f ON f.oid = tgfoid
  JOIN pg_catalog.pg_class c ON c.oid = tgrelid
UNION ALL SELECT relname, 'view', '' FROM views
UNION ALL SELECT relname, '', '' FROM views WHERE ev_action::text ~ ':(hasSubLinks true|cteList \(|setOperations \{)'
-- These are the oids of now(), random() and clock_timestamp().
UNION ALL SELECT relname, 'varies', '' FROM views WHERE ev_action::text ~ ':funcid (1299|1598|2649) |SQLVALUEFUNCTION'
-- A constraint of a partition also tests what is written to its parent.
UNION ALL SELECT relname, 'checked', attname::text FROM checked LEFT JOIN pg_catalog.pg_inherits ON inhrelid = attrelid
  JOIN pg_catalog.pg_class c ON c.oid = ANY (ARRAY[attrelid, inhparent]) WHERE relnamespace <> 'quadrille'::regnamespace
UNION ALL SELECT DISTINCT relname, concat('stamp', CASE WHEN is_default THEN ' default' END, (
    SELECT ' key' FROM pg_catalog.pg_index WHERE indrelid = attrelid AND (indisunique OR indisexclusion)
      AND (attnum = ANY (indkey) OR indexprs::text ~ concat(':varattno ', attnum, ' ')) LIMIT 1)), attname::text
  FROM stamps LEFT JOIN pg_catalog.pg_inherits ON inhrelid = attrelid
  JOIN pg_catalog.pg_class c ON c.oid = ANY (ARRAY[attrelid, inhparent])
  WHERE (is_time OR is_default) AND relkind IN ('r', 'p') AND relnamespace <> 'quadrille'::regnamespace
UNION ALL SELECT DISTINCT proname, '', '' FROM pg_catalog.pg_proc WHERE prokind = 'a')";

TableUses::TableUses(const Rows& catalog) {
  for (std::size_t i = 0; i < catalog.size(); ++i) {
    auto& definition = definitions_[catalog.text(i, 0)];
    const auto kind = catalog.view(i, 1);
    if (kind == "body") definition.bodies.push_back(shape_of(catalog.view(i, 2)));
    if (kind == "base") definition.bases.push_back(catalog.text(i, 2));
    if (kind == "function") definition.functions.push_back(catalog.text(i, 2));
    if (kind == "trigger") definition.triggers.push_back(catalog.text(i, 2));
    if (kind == "checked") definition.checked_columns.push_back(catalog.text(i, 2));
    if (kind.starts_with("stamp"))
      definition.stamps.push_back(
          {.column = catalog.text(i, 2), .is_default = kind.contains("default"), .is_in_key = kind.contains("key")});
    definition.is_view |= kind == "view";
    definition.varies |= kind == "varies";
    definition.hides_rows |= kind.empty();
  }
}

struct TableUses::Walk {
  const TableUses& catalog;
  SqlEffects& effects;
  std::vector<const SqlShape*>& bodies;
  std::set<std::string> called{};
  std::set<const Definition*> tables{};  ///< that it reads or writes, also in a trigger
  bool is_in_trigger = false;            ///< whose reads do not reach the step
  bool has_unknown_text = false;         ///< of a view or a function that the server stores parsed

  [[nodiscard]] const Definition& of(const std::string& name) const {
    static const Definition none;
    const auto found = catalog.definitions_.find(name);
    return found == catalog.definitions_.end() ? none : found->second;
  }
  void run(const SqlShape& shape) {
    effects.may_see_resources |= shape.names.contains("quadrille") || shape.names.contains("execute");
    // A function that only reads returns a value also if it has found no row to lock.
    const bool shows_locks = &shape == &effects.shape || shape.claims_rows;
    for (const auto& source : shape.sources) read(source.table, source.is_locked && shows_locks);
    effects.varies |= shape.varies;
    for (const auto& function : shape.functions) call(function);
    for (const auto& one : shape.writes) write(one);
  }
  void read(const std::string& table, bool locks = false) {
    effects.may_see_resources |= table == "quantities" || table == "holds";
    tables.insert(&of(table));
    has_unknown_text |= of(table).is_view;
    if (!is_in_trigger) effects.reads.insert(table);
    locks |= is_in_trigger;
    if (!(locks ? called.insert("locks " + table) : effects.unlocked.insert(table)).second) return;
    effects.varies |= of(table).varies;
    effects.is_lockable &= !of(table).hides_rows;
    for (const auto& base : of(table).bases) read(base, locks && !of(table).hides_rows);
    for (const auto& function : of(table).functions) call(function);
  }
  void call(const std::string& function) {
    if (!called.insert(function).second) return;
    const auto& definition = of(function);
    effects.is_lockable &= !definition.hides_rows;
    has_unknown_text |= !definition.bases.empty();
    for (const auto& body : definition.bodies) {
      effects.is_lockable &= body.sources.empty() && definition.bases.empty();
      run(*bodies.emplace_back(&body));
      for (const auto& base : definition.bases) read(base);  // of a body that the server stores parsed
    }
  }
  /// An INSERT stores a value in every column, whichever it names.
  [[nodiscard]] bool stores_checked_value(const SqlWrite& one) const {
    const auto& columns = of(one.table).checked_columns;
    const auto& shape = effects.shape;
    if (shape.verb == "delete") return false;
    if (shape.verb != "update") return !columns.empty();
    const auto is_named = [&](const std::string& column) { return shape.names.contains(column); };
    return one.kind != SqlWrite::Kind::adjusts && std::ranges::any_of(columns, is_named);
  }
  void write(const SqlWrite& one) {
    effects.is_checked |= stores_checked_value(one);
    effects.may_see_resources |= one.table == "quantities" || one.table == "holds";
    if (!effects.writes.insert(one).second) return;
    tables.insert(&of(one.table));
    has_unknown_text |= of(one.table).is_view;
    for (const auto& base : of(one.table).bases) write({base, one.kind, one.name});
    const bool was_in_trigger = std::exchange(is_in_trigger, true);
    for (const auto& trigger : of(one.table).triggers) call(trigger);
    is_in_trigger = was_in_trigger;
  }

  [[nodiscard]] bool in_any_text(const auto& holds) const {
    return holds(effects.shape) || std::ranges::any_of(bodies, [&](const SqlShape* body) { return holds(*body); });
  }
  [[nodiscard]] bool has_any(std::initializer_list<const char*> words) const {
    return std::ranges::any_of(words, [this](const char* word) {
      return in_any_text([word](const SqlShape& text) { return text.names.contains(word); });
    });
  }
  /// Rows with equal times have no order. A sort key may be an alias or a position, so any use of the column counts.
  [[nodiscard]] bool may_rank_by(const Stamp& stamp) const {
    const auto uses_it = [&](const SqlShape& text) {
      return text.may_name_all_columns || text.names.contains(stamp.column);
    };
    return in_any_text(std::mem_fn(&SqlShape::ranks_rows)) && in_any_text(uses_it);
  }
  /// Whether the result may change if two rows have the same value in this column.
  [[nodiscard]] bool depends_on_ties(const Stamp& stamp) const {
    if (has_unknown_text || may_rank_by(stamp)) return true;
    // If a key has `now()`, ON CONFLICT would make one row of the rows of two orders.
    if (stamp.is_in_key && has_any({"conflict", "exception"})) return true;
    return in_any_text([&](const SqlShape& text) { return text.equated.contains(stamp.column); });
  }
  /// Otherwise its times are parameters or defaults, and a parameter is the same in whichever transaction it is sent.
  [[nodiscard]] bool may_get_time_from_database() const {
    const bool runs_other_sql = has_unknown_text || !bodies.empty();  // of a view, a function or a trigger
    const bool reads_rows = !effects.shape.sources.empty();
    return runs_other_sql || reads_rows || effects.shape.uses_start_time;
  }
  void note_times() {
    effects.uses_start_time = in_any_text(std::mem_fn(&SqlShape::uses_start_time));
    // Equal notifications of one transaction merge, and a history often keeps one row for each transaction.
    effects.needs_own_time = has_any({"notify", "xmin", "txid_current", "txid_current_if_assigned",
                                      "pg_current_xact_id", "pg_current_xact_id_if_assigned"});
    for (const auto* table : tables)
      for (const auto& stamp : table->stamps) {
        effects.uses_start_time |= stamp.is_default && has_any({"insert", "default"});
        if (!depends_on_ties(stamp)) continue;
        effects.equates_times = true;
        effects.needs_own_time |= stamp.is_default || may_get_time_from_database();
      }
  }
};

SqlEffects TableUses::effects_of(std::string_view statement, std::vector<const SqlShape*>& bodies) const {
  SqlEffects effects{.shape = shape_of(statement), .may_see_resources = false};
  effects.is_lockable = effects.shape.is_simple;
  Walk walk{*this, effects, bodies};
  walk.run(effects.shape);
  if (effects.shape.verb == "do") {
    const SqlTokens tokens(statement);
    for (std::size_t i = 0; i < tokens.size(); ++i) walk.run(shape_of(tokens[i].value));
  }
  walk.note_times();
  return effects;
}

}  // namespace quadrille::postgres
