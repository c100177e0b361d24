#include "postgres/array_text.hpp"
#include "postgres/coordination.hpp"

#include <array>
#include <cstdint>

namespace quadrille::postgres {
namespace {

constexpr Statement find_quantity{"find a quantity",
                                  "SELECT total, held FROM quadrille.quantities WHERE resource = $1"};

constexpr Statement add_quantity{"add to a quantity",
                                 "INSERT INTO quadrille.quantities AS q (resource, total) VALUES ($1, $2::bigint) "
                                 "ON CONFLICT (resource) DO UPDATE SET total = q.total + excluded.total"};

constexpr Statement take_quantity{"take from a quantity",
                                  "UPDATE quadrille.quantities SET total = total + $2::bigint WHERE resource = $1 AND "
                                  "total - held >= -$2::bigint RETURNING true"};

// One statement: the guard and the change see the same row, whoever else changes it at the time.
constexpr Statement place_hold{
    "place a hold",
    "WITH mine AS (SELECT amount FROM quadrille.holds WHERE resource = $1 AND holder = $2), "
    "grown AS (UPDATE quadrille.quantities SET held = held + $3::bigint "
    "WHERE resource = $1 AND total - held >= $3::bigint AND NOT EXISTS (SELECT FROM mine) RETURNING resource), "
    "placed AS (INSERT INTO quadrille.holds (resource, holder, amount, expires_at) "
    "SELECT resource, $2, $3::bigint, to_timestamp($4::bigint / 1000000.0) FROM grown) "
    "SELECT EXISTS (SELECT FROM grown), (SELECT amount FROM mine)"};

constexpr Statement release_hold{
    "release a hold",
    "WITH gone AS (DELETE FROM quadrille.holds WHERE resource = $1 AND holder = $2 RETURNING amount), "
    "back AS (UPDATE quadrille.quantities q SET held = q.held - gone.amount FROM gone WHERE q.resource = $1) "
    "SELECT coalesce((SELECT amount FROM gone), 0)"};

constexpr Statement settle_hold{
    "settle a hold",
    "WITH gone AS (DELETE FROM quadrille.holds WHERE resource = $1 AND holder = $2 RETURNING amount), "
    "taken AS (UPDATE quadrille.quantities q SET held = q.held - gone.amount, total = q.total - gone.amount FROM gone "
    "WHERE q.resource = $1) "
    "SELECT coalesce((SELECT amount FROM gone), 0)"};

constexpr Statement shorten_holds{
    "shorten holds",
    "UPDATE quadrille.holds SET expires_at = least(expires_at, to_timestamp($2::bigint / 1000000.0)) "
    "WHERE holder = ANY ($1::text[])"};
constexpr Statement expired_holds{
    "find expired holds",
    "SELECT resource, holder, amount, (extract(epoch FROM expires_at) * 1000000)::bigint FROM quadrille.holds "
    "WHERE expires_at <= to_timestamp($1::bigint / 1000000.0) ORDER BY expires_at LIMIT $2::bigint"};

constexpr Statement read_free{
    "read balances", "SELECT resource, total - held FROM quadrille.quantities WHERE resource = ANY ($1::text[])",
    Statement::Effect::reads};
constexpr Statement lock_free{
    "lock balances",
    "SELECT resource, total - held FROM quadrille.quantities WHERE resource = ANY ($1::text[]) "
    "ORDER BY resource FOR NO KEY UPDATE"};
constexpr Statement read_holds{"read holds",
                               "SELECT resource, holder, amount, (extract(epoch FROM expires_at) * 1000000)::bigint "
                               "FROM quadrille.holds WHERE holder = ANY ($1::text[])",
                               Statement::Effect::reads};
constexpr Statement settle_resources{"settle resources",
                                     "SELECT quadrille.settle_resources($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11)"};

std::vector<Quantities::Hold> to_holds(const Rows& rows) {
  std::vector<Quantities::Hold> holds;
  for (std::size_t i = 0; i < rows.size(); ++i)
    holds.push_back({rows.text(i, 0), rows.text(i, 1), rows.number(i, 2), rows.time(i, 3)});
  return holds;
}

}  // namespace

std::optional<Quantities::Quantity> PostgresQuantities::find(std::string_view resource) {
  const auto rows = session_.run(find_quantity, {std::string(resource)});
  if (rows.empty()) return std::nullopt;
  return Quantity{rows.number(0, 0), rows.number(0, 1)};
}

Rows PostgresQuantities::change(const Statement& statement, ParameterList parameters) {
  Command command{.statement = &statement, .parameters = std::move(parameters)};
  if (!changes_) return session_.run(std::move(command));
  auto rows = session_.run(command);
  changes_->push_back({std::move(command), rows.to_sql_rows()});
  return rows;
}

void PostgresQuantities::repeat_changes() {
  if (!changes_) return;
  if (may_be_undone_)
    throw Error(Disposition::park, "undo_sql() follows a ROLLBACK that may have undone a change to a counted resource; use only one of the two in a step", ReasonClass::technical);
  for (const auto& [command, result] : *changes_)
    if (session_.run(command).to_sql_rows() != result)
      throw Contention("a counted resource has changed while the step undid its SQL");
}

bool PostgresQuantities::add(std::string_view resource, std::int64_t delta) {
  if (delta < 0) return !change(take_quantity, {std::string(resource), std::to_string(delta)}).empty();
  change(add_quantity, {std::string(resource), std::to_string(delta)});
  return true;
}

void PostgresQuantities::shorten(std::span<const std::string> holders, TimePoint expires_at) {
  session_.later(shorten_holds, {array_of(holders), micros(expires_at)});
}

Quantities::Placed PostgresQuantities::place(std::string_view resource, std::string_view holder, std::int64_t amount,
                                             TimePoint expires_at) {
  const auto rows = change(
      place_hold, {std::string(resource), std::string(holder), std::to_string(amount), micros(expires_at)});
  return {rows.truth(0, 0), rows.is_null(0, 1) ? 0 : rows.number(0, 1)};
}

std::int64_t PostgresQuantities::release(std::string_view resource, std::string_view holder) {
  return change(release_hold, {std::string(resource), std::string(holder)}).number(0, 0);
}

std::int64_t PostgresQuantities::settle(std::string_view resource, std::string_view holder) {
  return change(settle_hold, {std::string(resource), std::string(holder)}).number(0, 0);
}

std::vector<Quantities::Hold> PostgresQuantities::expired(TimePoint now, std::size_t limit) {
  return to_holds(session_.run(expired_holds, {micros(now), std::to_string(limit)}));
}

Quantities::Balances PostgresQuantities::read(std::span<const std::string> resources,
                                              std::span<const std::string> holders, bool lock) {
  Balances balances;
  if (!resources.empty()) {
    for (const auto& resource : resources) balances.free[resource] = 0;
    const auto rows = session_.run(lock ? lock_free : read_free, {array_of(resources)});
    for (std::size_t i = 0; i < rows.size(); ++i) balances.free[rows.text(i, 0)] = rows.number(i, 1);
  }
  if (!holders.empty()) balances.holds = to_holds(session_.run(read_holds, {array_of(holders)}));
  return balances;
}

void PostgresQuantities::write(const Settlement& settlement) {
  std::array<ArrayText, 11> columns;
  for (const auto& [resource, change] : settlement.resources) {
    columns[0].add(resource);
    columns[1].add(change.writes ? "true" : "false");
    columns[2].add(change.total);
    columns[3].add(change.held);
    columns[4].add(change.lowest);
    columns[5].add(change.highest);
  }
  for (const auto& [place, change] : settlement.holds) {
    columns[6].add(place.first);
    columns[7].add(place.second);
    columns[8].add(change.before);
    columns[9].add(change.after);
    columns[10].add(change.expires_at.time_since_epoch().count());
  }
  ParameterList parameters;
  append_to(parameters, columns);
  session_.later(settle_resources, std::move(parameters));
}

}  // namespace quadrille::postgres
