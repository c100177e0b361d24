#include "postgres/plain_statements.hpp"

#include "postgres/session.hpp"

#include <algorithm>
#include <array>

namespace quadrille::postgres {
namespace {

// Objects from oid 16384 on are not built in.
constexpr const char* names_with_effects = R"(
WITH RECURSIVE functions AS (
  SELECT oid, proname FROM pg_catalog.pg_proc
  WHERE prorettype NOT IN ('trigger'::regtype, 'tsm_handler'::regtype) AND pronamespace <> 'quadrille'::regnamespace
    AND proname NOT IN ('clock_timestamp', 'random', 'gen_random_uuid', 'uuid_generate_v4', 'uuidv4', 'uuidv7')
    AND (provolatile = 'v' OR (oid >= 16384 AND prosrc ~* 'set_config|advisory|notify|quadrille'))
), uses (relation, used, by_queries) AS (
  SELECT o.relation, d.refobjid, o.by_queries FROM (
    SELECT tableoid, oid, ev_class, true FROM pg_catalog.pg_rewrite WHERE oid >= 16384
    UNION ALL SELECT tableoid, oid, polrelid, true FROM pg_catalog.pg_policy
    UNION ALL SELECT tableoid, oid, adrelid, false FROM pg_catalog.pg_attrdef
    UNION ALL SELECT tableoid, oid, conrelid, false FROM pg_catalog.pg_constraint WHERE contype = 'c'
  ) AS o (class, id, relation, by_queries) JOIN pg_catalog.pg_depend d ON d.classid = o.class AND d.objid = o.id
  UNION ALL SELECT inhparent, inhrelid, false FROM pg_catalog.pg_inherits
  UNION ALL SELECT confrelid, conrelid, false FROM pg_catalog.pg_constraint
    WHERE confdeltype IN ('c', 'n', 'd') OR confupdtype IN ('c', 'n', 'd')
), special (id, reason) AS (
  SELECT oid, 2 FROM functions WHERE oid >= 16384
  UNION SELECT oid, 2 FROM pg_catalog.pg_class
    WHERE relkind = 'f' OR (relnamespace = 'quadrille'::regnamespace AND relname IN ('quantities', 'holds'))
  UNION SELECT ev_class, 1 FROM pg_catalog.pg_rewrite WHERE ev_type <> '1'
  -- A trigger that only assigns columns, such as the time of a change, has no effect on the session.
  UNION SELECT tgrelid, (tgdeferrable OR tgqual IS NOT NULL OR lanname <> 'plpgsql' OR
                         p.pronamespace = 'quadrille'::regnamespace)::integer
    FROM pg_catalog.pg_trigger JOIN pg_catalog.pg_proc p ON p.oid = tgfoid JOIN pg_catalog.pg_language l ON l.oid = prolang
    WHERE tgdeferrable OR NOT (tgisinternal OR
      prosrc ~* '^\s*begin(\s*new\.\w+\s*:?=([\w\s.+]|\m(now|clock_timestamp)\(\))+;)+\s*return\s+new\s*;\s*end[\s;]*$')
  UNION SELECT relation, CASE WHEN reason = 2 AND by_queries THEN 2 ELSE 1 END FROM special JOIN uses ON used = id
)
SELECT proname, 2 FROM functions
UNION ALL SELECT relname, reason FROM special JOIN pg_catalog.pg_class ON oid = id
  WHERE relnamespace <> 'quadrille'::regnamespace OR pg_catalog.pg_table_is_visible(oid)
UNION ALL SELECT 'quadrille', 2)";

/// Of the body of a trigger, such as one that keeps an audit table. It changes no row that another batch may lock, and
/// rejects nothing on purpose, so the step's code need not wait for it.
bool only_adds_rows(const SqlShape* body) {
  constexpr std::array forbidden{"raise", "assert", "strict", "lock"};
  const auto inserts = [](const SqlWrite& write) { return write.kind == SqlWrite::Kind::inserts; };
  const auto has_word = [&](const char* word) { return body->names.contains(word); };
  return !body->locks_rows && std::ranges::all_of(body->writes, inserts) && std::ranges::none_of(forbidden, has_word);
}

}  // namespace

SqlEffects PlainStatements::inspect(std::string_view statement, bool may_connect) {
  if (may_connect) refresh();
  std::unique_lock lock(mutex_);
  const auto uses = uses_;
  lock.unlock();
  std::vector<const SqlShape*> bodies;
  auto effects = uses->effects_of(statement, bodies);
  const auto& shape = effects.shape;
  const bool writes = shape.kind == SqlShape::Kind::write || shape.only_confirms;
  lock.lock();
  if (!names_) {
    effects.may_see_resources = true;
    return effects;
  }
  const auto lacks = [&names = *names_](const SqlShape& text, Reason reason) {
    return std::ranges::none_of(text.names, [&](const std::string& word) {
      const auto name = names.find(word);
      return name != names.end() && name->second >= reason;
    });
  };
  std::erase_if(suspended_, [](const auto& table) { return table.second <= std::chrono::steady_clock::now(); });
  const bool has_harmless_bodies = !effects.may_see_resources && std::ranges::all_of(bodies, only_adds_rows);
  const bool reads_or_writes = shape.returns_rows || !shape.writes.empty();
  bodies.push_back(&shape);
  const auto leaves_nothing = [&](const SqlShape* text) {
    return !text->may_change_session && lacks(*text, Reason::writes);
  };
  // A step with an open transaction can read its time, and pass that as a parameter.
  const bool ignores_equal_times = !effects.needs_own_time && !effects.equates_times;
  effects.is_contained = reads_or_writes && ignores_equal_times && std::ranges::all_of(bodies, leaves_nothing);
  // A batch can send a write for its step if no trigger fires, or if the step's code need not wait for the trigger.
  const bool is_plain_write = lacks(shape, Reason::trigger) || (effects.is_contained && has_harmless_bodies);
  const bool is_plain_query = shape.kind == SqlShape::Kind::query && lacks(shape, Reason::queries);
  effects.is_plain = writes ? is_plain_write && !effects.needs_own_time : is_plain_query;
  effects.is_suspended = writes && effects.is_plain && suspended_.contains(shape.writes.front().table);
  effects.is_plain &= !effects.is_suspended;
  for (const auto* text : bodies)
    effects.shape.may_change_session |= text->may_change_session || text->names.contains("set_config");
  return effects;
}

void PlainStatements::suspend(const std::string& table, std::chrono::nanoseconds time) {
  const std::scoped_lock lock(mutex_);
  suspended_[table] = std::chrono::steady_clock::now() + time;
}

void PlainStatements::refresh() {
  constexpr std::chrono::milliseconds lead{500};
  const std::scoped_lock alone(refreshing_);
  const auto left = [this] { return expires_at_.load() - std::chrono::steady_clock::now(); };
  if (reading_.valid() && (left() > lead || left().count() <= 0)) reading_.get();
  if (reading_.valid()) return;
  if (left().count() <= 0)
    read_catalog();
  else if (left() <= lead)
    reading_ = std::async([this] { read_catalog(); });
}

void PlainStatements::read_catalog() {
  constexpr std::chrono::seconds lifetime{5};
  std::optional<Names> found;
  std::shared_ptr<const TableUses> uses;
  try {
    const auto answers = Session(pool_).run_all(
        {{.text = "SET LOCAL enable_seqscan = on"}, {.text = names_with_effects}, {.text = TableUses::query}});
    uses = std::make_shared<TableUses>(answers[2]);
    auto& names = found.emplace();
    for (std::size_t i = 0; i < answers[1].size(); ++i) {
      auto& reason = names[answers[1].text(i, 0)];
      reason = std::max(reason, static_cast<Reason>(answers[1].number(i, 1)));
    }
  } catch (const Error&) {
    found.reset();  // a step's own transaction is right for every statement
  }
  expires_at_ = std::chrono::steady_clock::now() + lifetime;
  const std::scoped_lock lock(mutex_);
  names_ = std::move(found);
  if (uses) uses_ = std::move(uses);
}

}  // namespace quadrille::postgres
