#include "postgres/batch_start.hpp"
#include "postgres/coordination.hpp"

#include <array>

namespace quadrille::postgres {
namespace {

constexpr Statement read_responses{
    "read idempotency keys",
    "SELECT k.scope, k.key, k.request_hash, k.status, k.response FROM unnest($1::text[], $2::text[]) AS g (scope, key) "
    "CROSS JOIN LATERAL (SELECT * FROM quadrille.idempotency_keys k WHERE k.scope = g.scope AND k.key = g.key OFFSET "
    "0) AS k "
    "WHERE k.expires_at > clock_timestamp() AND k.status IS NOT NULL",
    Statement::Effect::reads};

// The NULL that replaces the hash of a key in use violates its constraint.
constexpr Statement write_responses{
    "write idempotency keys",
    "INSERT INTO quadrille.idempotency_keys AS k (scope, key, request_hash, status, response, expires_at) "
    "SELECT g.*, clock_timestamp() + $1::bigint * interval '1 millisecond' "
    "FROM unnest($2::text[], $3::text[], $4::text[], $5::bigint[], $6::text[]) AS g "
    "ON CONFLICT (scope, key) DO UPDATE SET status = excluded.status, response = excluded.response, "
    "expires_at = excluded.expires_at, "
    "request_hash = CASE WHEN k.expires_at <= clock_timestamp() THEN excluded.request_hash END",
    Statement::Effect::joins};

}  // namespace

Command ask_responses(std::span<const IdempotencyKeys::Name> names) {
  BinaryArray scopes;
  BinaryArray keys;
  for (const auto& name : names) {
    scopes.add(name.scope);
    keys.add(name.key);
  }
  return {.statement = &read_responses, .parameters = {scopes, keys}};
}

IdempotencyKeys::Entries to_responses(const Rows& rows) {
  IdempotencyKeys::Entries found;
  for (std::size_t i = 0; i < rows.size(); ++i)
    found[{rows.text(i, 0), rows.text(i, 1)}] = {rows.text(i, 2), static_cast<int>(rows.number(i, 3)), rows.text(i, 4)};
  return found;
}

IdempotencyKeys::Entries PostgresIdempotencyKeys::find(std::span<const Name> names) {
  return to_responses(session_.run(ask_responses(names)));
}

void PostgresIdempotencyKeys::put(const Entries& entries, std::chrono::milliseconds retention) {
  std::array<BinaryArray, 5> columns;
  for (const auto& [name, entry] : entries) {
    columns[0].add(name.scope);
    columns[1].add(name.key);
    columns[2].add(entry.request_hash);
    columns[3].add(entry.status);
    columns[4].add(entry.response);
  }
  ParameterList parameters{std::to_string(retention.count())};
  parameters.insert(parameters.end(), columns.begin(), columns.end());
  session_.later(write_responses, std::move(parameters));
}

}  // namespace quadrille::postgres
