#include "postgres/write_targets.hpp"

#include "core/sql_locks.hpp"
#include "postgres/array_text.hpp"

namespace quadrille::postgres {
namespace {

constexpr const char* describe_target = R"(
SELECT relname, oid::regclass, has_table_privilege(oid, 'SELECT'),
  coalesce('(SELECT to_jsonb(k.*) FROM (SELECT ' || names || ') AS k WHERE ROW(k.*) IS NOT NULL)', 'NULL'),
  format('(%s) IN (SELECT k.* FROM unnest($1::jsonb[]) AS j, jsonb_to_record(j) AS k (%s))', names, definitions)
FROM pg_catalog.pg_class LEFT JOIN (
  SELECT string_agg(quote_ident(attname), ', '), string_agg(format('%I %s', attname, format_type(atttypid, atttypmod)), ', ')
  FROM pg_catalog.pg_index JOIN pg_catalog.pg_attribute ON attrelid = indrelid AND attnum = ANY(indkey[0:indnkeyatts - 1])
  WHERE indrelid = $1 AND indisunique AND indisvalid AND indexprs IS NULL AND indpred IS NULL
  GROUP BY indexrelid, indisprimary ORDER BY indisprimary DESC LIMIT 1
) AS key (names, definitions) ON true WHERE oid = $1)";

// For each index, conditions that all its columns, and then ever fewer, have values from the array $1.
constexpr const char* describe_target_indexes = R"(
SELECT string_agg(format('%I = ANY(ARRAY(SELECT v::%s FROM unnest($1::text[]) AS v WHERE v ~ %L))', attname,
                         CASE typcategory WHEN 'N' THEN 'bigint' ELSE format_type(t.oid, -1) END, pattern), ' AND ')
FROM pg_catalog.pg_index CROSS JOIN generate_series(1, indnkeyatts) AS width
  JOIN pg_catalog.pg_attribute ON attrelid = indrelid AND attnum = ANY(indkey[0:width - 1])
  JOIN pg_catalog.pg_type d ON d.oid = atttypid,
  LATERAL (SELECT coalesce(nullif(typbasetype, 0), d.oid)) AS t (oid),
  LATERAL (SELECT CASE WHEN typcategory = 'S' THEN '' WHEN typcategory = 'N' THEN '^-?[0-9]{1,19}$'
                       WHEN typcategory = 'D' THEN '^[0-9]{4}-[0-9]{2}-[0-9]{2}([ T]|$)'
                       WHEN t.oid = 'uuid'::regtype THEN '^([0-9a-fA-F]{4}-?){8}$' END) AS p (pattern)
WHERE indrelid = $1 AND indpred IS NULL AND pattern IS NOT NULL
GROUP BY indexrelid, indisunique, width HAVING bool_or(attnum = indkey[0]) ORDER BY indisunique DESC, width DESC)";

std::string array_of_column(const std::vector<SqlRow>& rows, std::size_t column) {
  ArrayText array;
  for (const auto& row : rows) array.add(row.at(column).value_or(""));
  return array.str();
}

}  // namespace

WriteTargets::WriteTargets(Transaction& transaction, Session& session, const SqlCommand& write, const std::string& oid)
    : transaction_(transaction), session_(session), write_(write) {
  const auto answers =
      session_.run_all({within_step(describe_target, {oid}), within_step(describe_target_indexes, {oid})});
  table_ = answers[0].text(0, 0);
  name_ = answers[0].text(0, 1);
  has_system_columns_ = answers[0].truth(0, 2);
  key_ = answers[0].text(0, 3);
  has_key_ = answers[0].text(0, 4);
  for (std::size_t i = 0; i < answers[1].size(); ++i) index_conditions_.push_back(answers[1].text(i, 0));
}

const LockedRows& WriteTargets::lock(std::size_t expected, bool may_scan) {
  constexpr std::size_t max_other_rows = 500;  // a part of an index may match most of the table
  locked_ = {.query = {}, .rows = {{std::nullopt}}};
  is_exhausted_ = true;
  if (expected == 0) return locked_;
  std::optional<Found> found = may_scan ? Found() : returned_by_write();
  const auto is_enough = [&] { return found && found->size() >= expected; };
  auto values = constants_of(write_.text);
  std::ranges::remove_copy(write_.parameters, std::back_inserter(values), sql_null);
  for (const auto& condition : index_conditions_)
    if (!is_enough())
      found = replaced_where({condition, {postgres::array_of(values)}}, std::to_string(expected + max_other_rows));
  // The cursor reads xmax after the write, which leaves a recent transaction or multixact there.
  constexpr const char* recently_written = "age(xmax) <= 0 OR mxid_age(xmax) BETWEEN 0 AND 1000000";
  const bool searches_all = may_scan && !is_enough();
  if (searches_all) found = replaced_where({recently_written, {}}, "ALL");
  is_exhausted_ = may_scan;
  if (!found || found->empty()) return locked_;
  auto query = lock_query(*found);
  if (auto rows = transaction_.try_step_sql(query.text, query.parameters)) {
    is_exhausted_ = searches_all && rows->size() >= found->size();
    locked_ = {std::move(query), std::move(*rows)};
  }
  return locked_;
}

std::int64_t WriteTargets::count_replaced() {
  if (locked_.query.text.empty()) return 0;
  return std::ssize(has_system_columns_ ? gone_of(locked_.rows) : locked_.rows);
}

WriteTargets::Found WriteTargets::returned_by_write() {
  Found found;
  if (const auto text = insert_returning(write_.text, table_, key_); !text.empty())
    rehearse(session_, [&] {
      for (const auto& row : session_.run(within_step({text, write_.parameters})).to_sql_rows())
        if (row.back()) found.push_back({row.back()});
    });
  return found;
}

std::optional<WriteTargets::Found> WriteTargets::replaced_where(const SqlCommand& condition,
                                                                const std::string& max_rows) {
  const SqlCommand cursor{"DECLARE quadrille_before NO SCROLL CURSOR FOR SELECT " + key_ + ", tableoid, ctid FROM " +
                              name_ + " WHERE " + condition.text,
                          condition.parameters};
  std::optional<Found> found;
  rehearse(session_, [&] {
    const SqlCommand fetch{"FETCH " + max_rows + " FROM quadrille_before", {}};
    const auto answers = session_.run_all({within_step(cursor), within_step(write_), within_step(fetch)});
    found = gone_of(answers.back().to_sql_rows());
  });
  return found;
}

WriteTargets::Found WriteTargets::gone_of(const Found& rows) {
  const SqlCommand query{
      "SELECT u.n - 1 FROM unnest($1::oid[], $2::tid[]) WITH ORDINALITY AS u (part, place, n) WHERE NOT EXISTS "
      "(SELECT FROM " +
          name_ + " AS t WHERE t.tableoid = u.part AND t.ctid = u.place OFFSET 0)",
      {array_of_column(rows, 1), array_of_column(rows, 2)}};
  const auto indexes = session_.run(within_step(query));
  Found gone;
  for (std::size_t i = 0; i < indexes.size(); ++i) gone.push_back(rows.at(indexes.count(i, 0)));
  return gone;
}

SqlCommand WriteTargets::lock_query(const Found& rows) const {
  const auto select = (has_system_columns_ ? "SELECT xmin, tableoid, ctid FROM " : "SELECT NULL FROM ") + name_;
  // A key finds its row after an update too.
  if (std::ranges::all_of(rows, [](const SqlRow& row) { return row[0].has_value(); }))
    return {select + " WHERE " + has_key_ + " FOR NO KEY UPDATE", {array_of_column(rows, 0)}};
  return {
      select + " WHERE ctid = ANY($2) AND (tableoid, ctid) IN (SELECT * FROM unnest($1::oid[], $2)) FOR NO KEY UPDATE",
      {array_of_column(rows, 1), array_of_column(rows, 2)}};
}

}  // namespace quadrille::postgres
