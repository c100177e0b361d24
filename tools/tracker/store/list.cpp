#include "tracker/store/list.hpp"

#include "postgres/session.hpp"
#include "tracker/store/query.hpp"

#include <algorithm>
#include <format>
#include <set>
#include <tuple>
#include <utility>

namespace quadrille::tracker {
namespace {

using postgres::Session;

constexpr State every_state[] = {State::running, State::compensating, State::completed, State::cancelled, State::stuck};

template <class Enum>
std::vector<std::string> as_numbers(const std::vector<Enum>& values) {
  std::vector<std::string> numbers;
  for (const auto value : values) numbers.push_back(std::to_string(static_cast<int>(value)));
  return numbers;
}

bool names_its_sagas(const Filter& filter) {
  return !filter.keys.empty() || !filter.ids.empty() || !filter.exact.empty() || !filter.searches.empty() ||
         !filter.fields.empty();
}

bool asks_for_errors(const Filter& filter) {
  return !filter.reason_classes.empty() || !filter.errors.empty() || !filter.causes.empty();
}

std::vector<std::string> searched_names(const Filter& filter) {
  auto names = filter.searched_fields;
  names.emplace_back(trace_field);
  return names;
}

/// The ids of the sagas that have one of these values in one of these fields.
std::string with_value(Query& query, const std::vector<std::string>& names, const std::vector<std::string>& values) {
  const auto has_name = "name" + query.is_any_of(names);
  return "SELECT saga_id FROM field WHERE " + has_name + " AND value" + query.is_any_of(values);
}

/// The ids of the sagas whose key or id begins with one of these texts.
std::string with_prefix(Query& query, const std::vector<std::string>& texts) {
  std::string ids;
  for (const auto& text : texts) {
    const auto prefix = query.prefix(text);
    for (const auto* column : {"key", "saga_id"})
      ids +=
          std::format("{}SELECT saga_id FROM saga WHERE {} LIKE {}", ids.empty() ? "" : " UNION ALL ", column, prefix);
  }
  return ids;
}

Query query_of(const Filter& filter, const std::vector<State>& states) {
  Query query;
  if (states.size() < std::size(every_state)) query.where_any("s.state", as_numbers(states));
  query.where_any("s.saga", filter.sagas);
  query.where_either(filter.keys, [&](const auto& key) { return "s.key LIKE " + query.prefix(key); });
  query.where_either(filter.ids, [&](const auto& id) { return "s.saga_id LIKE " + query.prefix(id); });
  if (!filter.exact.empty()) {
    const auto is_named = query.is_any_of(filter.exact);
    query.where("(s.key" + is_named + " OR s.saga_id" + is_named + ")");
  }
  if (!filter.searches.empty()) {
    const auto by_value = with_value(query, searched_names(filter), filter.searches);
    query.where("s.saga_id IN (" + by_value + " UNION ALL " + with_prefix(query, filter.searches) + ")");
  }
  for (const auto& [name, values] : filter.fields)
    query.where("s.saga_id IN (" + with_value(query, {name}, values) + ")");
  query.where_any("s.stuck_class", as_numbers(filter.reason_classes));
  query.where_either(filter.errors,
                     [&](const auto& text) { return "position(" + query.text(text) + "::text in s.error) > 0"; });
  query.where_any("s.cause", filter.causes);
  if (filter.started_before) query.where("s.started < " + query.time(*filter.started_before));
  if (filter.started_from) query.where("s.started >= " + query.time(*filter.started_from));
  return query;
}

/// Not to look where nothing can be: only what is STUCK has an error.
std::vector<State> states_to_look_at(const Filter& filter) {
  std::vector<State> states;
  for (const auto state : every_state) {
    const bool is_wanted = filter.states.empty() || std::ranges::count(filter.states, state) > 0;
    if (is_wanted && (state == State::stuck || !asks_for_errors(filter))) states.push_back(state);
  }
  return states;
}

/// Some of the matching sagas, which an index has in the order of `time`. No saga is in two sources.
struct Source {
  Query query;
  std::string from = " FROM saga s";
  std::string time = "s.started";
};

constexpr const char* has_no_wait = "NOT EXISTS (SELECT FROM waiting o WHERE o.saga_id = s.saga_id AND o.part = s.part";

Source waiting_for_steps(const Filter& filter, const std::vector<State>& states) {
  Source source{query_of(filter, states), " FROM waiting w JOIN saga s USING (saga_id, part)", "w.since"};
  const auto is_wanted = source.query.is_any_of(filter.steps);
  source.query.where("w.step" + is_wanted);
  if (filter.steps.size() > 1)
    source.query.where(has_no_wait + (" AND o.step" + is_wanted) + " AND (o.since, o.step) < (w.since, w.step))");
  return source;
}

/// A timer or a webhook can be stuck although its saga does not wait for it.
Source only_stuck_at_steps(const Filter& filter) {
  Source source{query_of(filter, {State::stuck})};
  const auto is_wanted = source.query.is_any_of(filter.steps);
  source.query.where("s.stuck_step" + is_wanted);
  source.query.where(has_no_wait + (" AND o.step" + is_wanted) + ")");
  return source;
}

/// A source for each value, because the index of values has the sagas of one value in the order of their start.
std::vector<Source> having_values(const Filter& rest, const std::vector<std::string>& names,
                                  const std::vector<std::string>& values) {
  std::vector<Source> sources;
  for (const auto& value : std::set(values.begin(), values.end())) {
    auto& query = sources
                      .emplace_back(query_of(rest, states_to_look_at(rest)),
                                    " FROM field f JOIN saga s USING (saga_id)", "f.started")
                      .query;
    const auto has_name = query.is_any_of(names);
    query.where("f.name" + has_name + " AND f.value = " + query.text(value));
    if (names.size() > 1 || values.size() > 1)
      query.where("NOT EXISTS (SELECT FROM field o WHERE o.saga_id = f.saga_id AND o.name" + has_name + " AND o.value" +
                  query.is_any_of(values) + " AND (o.value, o.name) < (f.value, f.name) OFFSET 0)");
  }
  return sources;
}

std::vector<Source> by_first_field(Filter filter) {
  const auto field = filter.fields.extract(filter.fields.begin());
  return having_values(filter, {field.key()}, field.mapped());
}

std::vector<Source> by_search(Filter filter) {
  const auto texts = std::exchange(filter.searches, {});
  const auto names = searched_names(filter);
  auto sources = having_values(filter, names, texts);
  for (const auto state : states_to_look_at(filter)) {
    auto& query = sources.emplace_back(query_of(filter, {state})).query;
    query.where("s.saga_id IN (" + with_prefix(query, texts) + ")");
    query.where("NOT EXISTS (" + with_value(query, names, texts) + " AND saga_id = s.saga_id OFFSET 0)");
  }
  return sources;
}

std::vector<Source> by_step(const Filter& filter) {
  const auto states = states_to_look_at(filter);
  std::vector sources{waiting_for_steps(filter, states)};
  if (std::ranges::contains(states, State::stuck)) sources.push_back(only_stuck_at_steps(filter));
  return sources;
}

std::vector<Source> by_state(const Filter& filter) {
  std::vector<Source> sources;
  for (const auto state : states_to_look_at(filter)) sources.push_back({query_of(filter, {state})});
  return sources;
}

std::vector<Source> sources_of(const Filter& filter) {
  if (states_to_look_at(filter).empty()) return {};
  if (filter.steps.empty() && !filter.fields.empty()) return by_first_field(filter);
  if (filter.steps.empty() && !filter.searches.empty()) return by_search(filter);
  auto sources = filter.steps.empty() ? by_state(filter) : by_step(filter);
  // A finished command outside of all sagas is found only by what names it.
  if (filter.sagas.empty() && !names_its_sagas(filter))
    for (auto& source : sources) source.query.where("(s.state <> 3 OR s.saga <> '')");
  return sources;
}

struct Line {
  Cursor cursor;
  std::string row;
};

/// One page of a source, and one line more.
std::vector<Line> lines_of(Session& session, const Filter& filter, Source source) {
  auto& [query, from, time] = source;
  if (!filter.after.empty()) {
    const auto cursor = Cursor::parse(filter.after);
    query.where("(" + time + ", s.saga_id, s.part) " + (filter.newest_first ? "<" : ">") + " (" +
                query.number(cursor.time) + ", " + query.text(cursor.id) + ", " + query.number(cursor.part) + ")");
  }
  const std::string way = filter.newest_first ? " DESC" : "";
  const auto limit = query.number(static_cast<std::int64_t>(filter.limit) + 1);
  // Which lines they are is told by an index alone; only those of the page are read.
  const auto rows = session.run_once("SELECT f.time, f.saga_id, f.part, o.summary FROM (SELECT " + time +
                                         " AS time, s.saga_id, s.part" + from + query.conditions() + " ORDER BY " +
                                         time + way + ", s.saga_id" + way + ", s.part" + way + " LIMIT " + limit +
                                         ") f JOIN saga o USING (saga_id, part)",
                                     query.parameters());
  std::vector<Line> lines;
  for (std::size_t i = 0; i < rows.size(); ++i)
    lines.push_back({{rows.number(i, 0), rows.text(i, 1), static_cast<int>(rows.number(i, 2))}, rows.text(i, 3)});
  return lines;
}

}  // namespace

bool is_by_type_and_state(const Filter& filter) {
  return filter.steps.empty() && !names_its_sagas(filter) && !asks_for_errors(filter) && !filter.started_before &&
         !filter.started_from;
}

Page list(postgres::Pool& pool, const Filter& filter) {
  Session session(pool);
  std::vector<Line> lines;
  for (auto& source : sources_of(filter))
    for (auto& line : lines_of(session, filter, std::move(source))) lines.push_back(std::move(line));
  const auto order = [](const Line& line) { return std::tie(line.cursor.time, line.cursor.id, line.cursor.part); };
  if (filter.newest_first)
    std::ranges::sort(lines, std::ranges::greater{}, order);
  else
    std::ranges::sort(lines, std::ranges::less{}, order);
  Page page;
  for (auto& line : lines) {
    if (page.rows.size() == filter.limit) break;
    page.rows.push_back(std::move(line.row));
  }
  if (lines.size() > filter.limit) page.next = lines[filter.limit - 1].cursor.text();
  return page;
}

std::uint64_t count(postgres::Pool& pool, const Filter& filter, std::uint64_t most) {
  Session session(pool);
  std::uint64_t found = 0;
  for (auto& [query, from, time] : sources_of(filter)) {
    const auto limit = query.number(static_cast<std::int64_t>(most - found));
    found += session
                 .run_once("SELECT count(*) FROM (SELECT 1" + from + query.conditions() + " LIMIT " + limit + ") AS found",
                           query.parameters())
                 .count(0, 0);
  }
  return found;
}

}  // namespace quadrille::tracker
