#include "postgres/array_text.hpp"
#include "postgres/coordination.hpp"

namespace quadrille::postgres {
namespace {

constexpr Statement count_arrivals{"count the arrivals of a join",
                                   "SELECT count(*) FROM quadrille.arrivals WHERE join_id = $1 AND slot <> $2",
                                   Statement::Effect::reads};
constexpr Statement read_arrivals{
    "read the arrivals of a join",
    "SELECT slot, saga_id, traceparent, trigger FROM quadrille.arrivals WHERE join_id = $1 ORDER BY slot",
    Statement::Effect::reads};
constexpr Statement insert_arrival{"store an arrival",
                                   "INSERT INTO quadrille.arrivals (join_id, slot, saga_id, traceparent, trigger) "
                                   "VALUES ($1, $2, $3, $4, $5::bytea) ON CONFLICT DO NOTHING"};
constexpr Statement delete_arrivals{"finish a join", "DELETE FROM quadrille.arrivals WHERE join_id = $1"};
constexpr Statement insert_correlation{
    "store a correlation value",
    "INSERT INTO quadrille.correlations (field, value, key) VALUES ($1, $2, $3) ON CONFLICT DO NOTHING"};
constexpr Statement insert_correlations{
    "store correlation values", "SELECT quadrille.correlate($1::text[], $2::text[], $3::text[], $4::boolean[])"};
constexpr Statement read_correlations{
    "look up correlation values",
    "SELECT c.value, c.key FROM unnest($2::text[]) AS wanted CROSS JOIN LATERAL "
    "(SELECT * FROM quadrille.correlations WHERE field = $1 AND value = wanted OFFSET 0) AS c",
    Statement::Effect::reads};

}  // namespace

std::size_t PostgresSagaRecords::count_others(const std::string& join, const std::string& slot) {
  return session_.run(count_arrivals, {join, slot}).count(0, 0);
}

std::vector<SagaRecords::Arrival> PostgresSagaRecords::arrivals(const std::string& join) {
  const auto rows = session_.run(read_arrivals, {join});
  std::vector<Arrival> found;
  for (std::size_t i = 0; i < rows.size(); ++i)
    found.push_back({rows.text(i, 0), rows.text(i, 1), rows.text(i, 2), from_bytea(rows.view(i, 3))});
  return found;
}

void PostgresSagaRecords::add_arrival(const std::string& join, const Arrival& arrival) {
  session_.later(insert_arrival,
                 {join, arrival.slot, arrival.saga_id, arrival.trace_context, to_bytea(arrival.trigger)});
}

void PostgresSagaRecords::remove_arrivals(const std::string& join) { session_.later(delete_arrivals, {join}); }

bool PostgresSagaRecords::correlate(const std::string& field, const std::string& value, const std::string& key) {
  session_.later(insert_correlation, {field, value, key});
  return correlated_key(field, value) == key;
}

void PostgresSagaRecords::correlate_last(std::span<const Correlation> correlations, bool& all_bound) {
  std::array<ArrayText, 4> columns;
  for (const auto& correlation : correlations) {
    columns[0].add(correlation.field);
    columns[1].add(correlation.value);
    columns[2].add(correlation.key);
    columns[3].add(correlation.error_if_taken.empty() ? "false" : "true");
  }
  ParameterList parameters;
  append_to(parameters, columns);
  session_.later(insert_correlations, std::move(parameters),
                 [&all_bound](const Rows& rows) { all_bound = rows.truth(0, 0); });
}

std::map<std::string, std::string> PostgresSagaRecords::correlated_keys(const std::string& field,
                                                                        std::span<const std::string> values) {
  const auto rows = session_.run(read_correlations, {field, array_of(values)});
  std::map<std::string, std::string> keys;
  for (std::size_t i = 0; i < rows.size(); ++i) keys[rows.text(i, 0)] = rows.text(i, 1);
  return keys;
}

}  // namespace quadrille::postgres
