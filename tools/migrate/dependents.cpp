#include "migrate/dependents.hpp"

#include "migrate/connect.hpp"
#include "quadrille/error.hpp"

#include <map>
#include <utility>

namespace quadrille::migrate {
namespace {

/// The migrations that change column types, each with a condition for those columns.
const std::map<std::string, std::string> retyped_columns{
    {"framework/0016_byte_collation.sql",
     "atttypid = 'text'::regtype AND attcollation <> '\"C\"'::regcollation AND "
     "EXISTS (SELECT FROM pg_index WHERE indrelid = attrelid AND attnum = ANY (indkey))"},
    {"framework/0019_saga_records.sql", "relname = 'deadlines' AND attname = 'key'"}};

/// Continues a WITH clause that defines `retyped`. A view stands for its defining rule and its row type. An object of
/// another kind is not listed, so a DROP fails and names it.
constexpr const char* find_dependents = R"sql(
part AS (
  SELECT classid, objid, refclassid, refobjid FROM pg_depend
  WHERE deptype = 'i' AND classid IN ('pg_rewrite'::regclass, 'pg_type'::regclass) AND refclassid = 'pg_class'::regclass),
edge AS MATERIALIZED (
  SELECT d.classid AS source, coalesce(p.refclassid, d.classid) AS class, coalesce(p.refobjid, d.objid) AS id,
         coalesce(q.refclassid, d.refclassid) AS on_class, coalesce(q.refobjid, d.refobjid) AS on_id, d.refobjsubid AS on_column
  FROM pg_depend d LEFT JOIN part p USING (classid, objid)
  LEFT JOIN part q ON (q.classid, q.objid) = (d.refclassid, d.refobjid) WHERE d.deptype IN ('n', 'a')),
found (class, id, depth) AS (
  SELECT class, id, 1 FROM edge JOIN retyped ON (on_class, on_id, on_column) = ('pg_class'::regclass, attrelid, attnum)
  WHERE source::regclass::text IN ('pg_rewrite', 'pg_trigger', 'pg_policy', 'pg_proc')
  UNION
  SELECT e.class, e.id, depth + 1 FROM found f JOIN edge e ON (e.on_class, e.on_id) = (f.class, f.id)
  WHERE (e.class, e.id) <> (f.class, f.id) AND depth < 1000),
object AS (
  SELECT class, id, depth, replace(type, ' object', '') AS kind, identity AS name
  FROM (SELECT class, id, max(depth) AS depth FROM found GROUP BY 1, 2) f, pg_identify_object(class, id, 0)
  WHERE type IN ('view', 'materialized view', 'index', 'statistics object', 'rule', 'trigger', 'policy', 'function', 'procedure'))
)sql";

/// Gives each object with the statements that recreate it. No user's code runs in them with the migrating role's
/// rights.
constexpr const char* describe_dependents = R"sql(
SELECT o.kind || ' ' || o.name AS object, o.kind = 'materialized view' AND c.relispopulated AS refresh,
       (SELECT string_agg(statement, E';\n' ORDER BY phase, place) FROM (
  SELECT 1 AS phase, 0::bigint AS place, CASE
    WHEN c.relkind IN ('v', 'm') THEN concat(
      'CREATE ', o.kind, ' ', o.name, (SELECT format(' USING %I', amname) FROM pg_am WHERE oid = c.relam),
      (SELECT ' WITH (' || string_agg(format('%s%I = %L', prefix, option_name, option_value), ', ') || ')'
       FROM (VALUES ('', c.oid), ('toast.', c.reltoastrelid)) v (prefix, id) JOIN pg_class ON oid = v.id, pg_options_to_table(reloptions)),
      ' AS ', rtrim(pg_get_viewdef(o.id), ';'), CASE c.relkind WHEN 'm' THEN ' WITH NO DATA' END)
    WHEN o.kind = 'index' THEN pg_get_indexdef(o.id)
    WHEN o.kind = 'statistics' THEN pg_get_statisticsobjdef(o.id)
    WHEN o.kind = 'rule' THEN pg_get_ruledef(o.id)
    WHEN o.kind = 'trigger' THEN pg_get_triggerdef(o.id)
    WHEN o.kind = 'policy' THEN (
      SELECT concat('CREATE POLICY ', o.name, ' AS ', permissive, ' FOR ', cmd, ' TO ',
                    (SELECT string_agg(quote_ident(r), ', ') FROM unnest(roles) r), ' USING (' || qual || ')', ' WITH CHECK (' || with_check || ')')
      FROM pg_policies WHERE format('%I on %I.%I', policyname, schemaname, tablename) = o.name)
    ELSE pg_get_functiondef(o.id) END AS statement
  UNION ALL SELECT 2, 0, format('ALTER %s %s OWNER TO %s', o.kind, o.name, a.owner::regrole) WHERE a.owner IS NOT NULL
  -- Default privileges must not add to the saved ones.
  UNION ALL SELECT 3, 0, format('REVOKE ALL ON %s FROM PUBLIC, %s', a.target, concat_ws(', ', a.owner::regrole,
    (SELECT string_agg(DISTINCT grantee::regrole::text, ', ') FROM pg_default_acl, aclexplode(defaclacl) WHERE grantee <> 0)))
    WHERE a.target IS NOT NULL
  UNION ALL SELECT 4 + (columns IS NOT NULL)::int, n, concat(
      CASE WHEN grantor <> a.owner THEN format('SET LOCAL ROLE %s; ', grantor::regrole) END,
      'GRANT ', privilege, columns, ' ON ', a.target, ' TO ', CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END,
      CASE WHEN grantable THEN ' WITH GRANT OPTION' END,
      CASE WHEN grantor <> a.owner THEN format('; SET LOCAL ROLE %I', current_user) END)
    FROM (SELECT NULL, a.acl UNION ALL SELECT format(' (%I)', attname), attacl FROM pg_attribute WHERE attrelid = c.oid) l (columns, acl),
         aclexplode(l.acl) WITH ORDINALITY AS e (grantor, grantee, privilege, grantable, n) WHERE a.target IS NOT NULL
  UNION ALL SELECT 6, 0, format('COMMENT ON %s IS %L', target, description)
    FROM pg_description, format('%s %s', CASE objsubid WHEN 0 THEN o.kind ELSE 'COLUMN' END, (pg_identify_object(classoid, objoid, objsubid)).identity) target
    WHERE (classoid, objoid) = (o.class, o.id)
  UNION ALL SELECT 6, 0, format('SECURITY LABEL FOR %I ON %s IS %L', provider, target, label)
    FROM pg_seclabel, format('%s %s', CASE objsubid WHEN 0 THEN o.kind ELSE 'COLUMN' END, (pg_identify_object(classoid, objoid, objsubid)).identity) target
    WHERE (classoid, objoid) = (o.class, o.id)
  UNION ALL SELECT 6, 0, format('ALTER %s %s ALTER %I %s', o.kind, o.name, attname, setting)
    FROM pg_attribute JOIN pg_type t ON t.oid = atttypid LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum), unnest(ARRAY[
      'SET DEFAULT ' || pg_get_expr(adbin, adrelid), 'SET STATISTICS ' || nullif(attstattarget, -1),
      'SET (' || array_to_string(attoptions, ', ') || ')',
      'SET COMPRESSION ' || CASE attcompression WHEN 'p' THEN 'pglz' WHEN 'l' THEN 'lz4' END,
      'SET STORAGE ' || CASE nullif(attstorage, typstorage) WHEN 'p' THEN 'PLAIN' WHEN 'e' THEN 'EXTERNAL' WHEN 'm' THEN 'MAIN' WHEN 'x' THEN 'EXTENDED' END]) setting
    WHERE attrelid = c.oid AND attnum > 0 AND o.kind <> 'index' AND setting IS NOT NULL
  UNION ALL SELECT 6, 0, format('ALTER %s %s SET TABLESPACE %I', o.kind, o.name, spcname) FROM pg_tablespace WHERE oid = c.reltablespace
  UNION ALL SELECT 6, 0, format('ALTER TABLE %s CLUSTER ON %I', indrelid::regclass, c.relname) FROM pg_index WHERE indexrelid = c.oid AND indisclustered
  UNION ALL SELECT 6, 0, format('ALTER TABLE %s %s %s %I', host::regclass,
      CASE state WHEN 'D' THEN 'DISABLE' WHEN 'R' THEN 'ENABLE REPLICA' ELSE 'ENABLE ALWAYS' END, o.kind, label)
    FROM (SELECT tableoid, oid, tgrelid, tgname, tgenabled FROM pg_trigger UNION ALL
          SELECT tableoid, oid, ev_class, rulename, ev_enabled FROM pg_rewrite) s (class, id, host, label, state)
    WHERE (s.class, s.id) = (o.class, o.id) AND state <> 'O'
       ) statements) AS statements
FROM object o
LEFT JOIN pg_class c ON (c.tableoid, c.oid) = (o.class, o.id)
LEFT JOIN (
  SELECT tableoid, oid, relowner, 'TABLE ' || oid::regclass, coalesce(relacl, acldefault('r', relowner)) FROM pg_class WHERE relkind IN ('v', 'm')
  UNION ALL SELECT tableoid, oid, proowner, 'ROUTINE ' || oid::regprocedure, coalesce(proacl, acldefault('f', proowner)) FROM pg_proc
  UNION ALL SELECT tableoid, oid, stxowner, NULL, NULL FROM pg_statistic_ext
) a (class, id, owner, target, acl) ON (a.class, a.id) = (o.class, o.id)
ORDER BY o.depth, o.id
)sql";

}  // namespace

Dependents::Dependents(pqxx::work& work, std::string migration) : work_(work), migration_(std::move(migration)) {
  const auto columns = retyped_columns.find(migration_);
  if (columns == retyped_columns.end()) return;
  // The planner overestimates the recursion and would compile the query for seconds.
  work_.exec("SET LOCAL jit TO off");
  saved_ = work_.exec(
      "WITH RECURSIVE retyped AS (SELECT attrelid, attnum FROM pg_attribute JOIN pg_class ON oid = attrelid "
      "WHERE relnamespace = 'quadrille'::regnamespace AND " +
      columns->second + ")," + find_dependents + describe_dependents);
  for (auto row = saved_.size(); row-- > 0;) {
    const std::string object = saved_[row]["object"].c_str();
    run("DROP " + object, object);
  }
}

std::vector<std::string> Dependents::restore() {
  std::vector<std::string> done;
  if (saved_.empty()) return done;
  work_.exec("SET LOCAL check_function_bodies TO off");
  for (const auto& row : saved_) {
    run(row["statements"].c_str(), row["object"].c_str());
    done.push_back(std::string("recreated ") + row["object"].c_str());
  }
  // A refresh runs as the view's owner, whose functions may need the usual search path and any of the objects above.
  work_.exec("SET LOCAL search_path TO DEFAULT");
  for (const auto& row : saved_) {
    if (!row["refresh"].as<bool>()) continue;
    const std::string object = row["object"].c_str();
    run("REFRESH " + object, object);
    done.push_back("refreshed " + object);
  }
  work_.exec("SET LOCAL search_path TO pg_catalog");
  return done;
}

void Dependents::run(const std::string& statement, const std::string& object) {
  try {
    work_.exec(statement);
  } catch (const pqxx::sql_error& error) {
    if (is_lock_conflict(error)) throw;
    throw Error(Disposition::stop, "migration " + migration_ + " was rolled back, because it has to recreate " +
                                       object +
                                       " and cannot; migrate as a superuser, or drop that object and create it again "
                                       "afterwards: " +
                                       error.what());
  }
}

}  // namespace quadrille::migrate
