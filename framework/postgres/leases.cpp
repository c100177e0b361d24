#include "postgres/array_text.hpp"
#include "postgres/batch_start.hpp"
#include "postgres/coordination.hpp"

#include <algorithm>
#include <cstdint>

namespace quadrille::postgres {
namespace {

// Nobody waits for anybody here. A transaction that relies on a lease has its row locked for as long as it lasts: that
// stops take-overs, which pass it over, and no renewal, which changes no key.
constexpr Statement renew_leases{
    "renew leases",
    "UPDATE quadrille.leases l SET expires_at = clock_timestamp() + $3::bigint * interval '1 millisecond' FROM "
    "(SELECT name FROM quadrille.leases WHERE name = ANY ($1::text[]) AND owner = $2 ORDER BY name LIMIT $4::bigint) "
    "AS own WHERE l.name = own.name AND l.owner = $2 RETURNING l.name, l.epoch"};

constexpr Statement take_over_leases{
    "take over leases",
    "WITH free AS MATERIALIZED (SELECT name FROM quadrille.leases WHERE name = ANY ($1::text[]) AND owner <> $2 "
    "AND expires_at <= clock_timestamp() ORDER BY name LIMIT $4::bigint FOR UPDATE SKIP LOCKED) "
    "UPDATE quadrille.leases l SET owner = $2, epoch = l.epoch + 1, "
    "expires_at = clock_timestamp() + $3::bigint * interval '1 millisecond' FROM free WHERE l.name = free.name "
    "RETURNING l.name, l.epoch"};

constexpr Statement make_leases{
    "create leases",
    "INSERT INTO quadrille.leases AS l (name, owner, epoch, expires_at) "
    "SELECT g.n, $2, 1, clock_timestamp() + $3::bigint * interval '1 millisecond' FROM unnest($1::text[]) AS g (n) "
    "WHERE NOT EXISTS (SELECT FROM quadrille.leases o WHERE o.name = g.n) ORDER BY 1 LIMIT $4::bigint "
    "ON CONFLICT DO NOTHING RETURNING l.name, l.epoch"};

constexpr Statement wait_no_longer{"set a one-second lock timeout", "SELECT set_config('lock_timeout', '1000', true)"};

constexpr Statement give_back_leases{
    "return leases",
    "UPDATE quadrille.leases SET expires_at = clock_timestamp() WHERE name IN (SELECT name FROM quadrille.leases "
    "WHERE name = ANY ($1::text[]) AND owner = $2 ORDER BY name FOR UPDATE)"};

constexpr Statement count_held{
    "count leases",
    "SELECT count(*) FROM quadrille.leases WHERE starts_with(name, $1) AND expires_at > clock_timestamp()"};

constexpr Statement count_instances{
    "count instances",
    "SELECT count(*) FILTER (WHERE expires_at > clock_timestamp()), "
    "count(*) FILTER (WHERE expires_at <= clock_timestamp()) FROM quadrille.leases "
    "WHERE starts_with(name, 'instance/') AND expires_at > now() - $1::bigint * interval '1 minute'"};

// Sorted as they are given back, or the two could deadlock.
constexpr Statement verify_leases{
    "verify leases",
    "SELECT count(*) FROM (SELECT FROM unnest($1::text[], $2::bigint[]) AS g (name, epoch) "
    "JOIN quadrille.leases l ON l.name = g.name AND l.epoch = g.epoch AND l.owner = $3 ORDER BY l.name FOR KEY SHARE "
    "OF l) "
    "AS still_held"};

constexpr Statement release_leases{"release leases",
                                   "WITH own AS (DELETE FROM quadrille.leases WHERE name = 'instance/' || $1) "
                                   "UPDATE quadrille.leases SET expires_at = clock_timestamp() "
                                   "WHERE owner = $1 AND name <> 'instance/' || $1"};

}  // namespace

std::vector<Lease> PostgresLeases::acquire(std::span<const std::string> names, std::string_view owner,
                                           std::chrono::milliseconds time_to_live) {
  return acquire_some(names, owner, time_to_live, names.size());
}

std::vector<Lease> PostgresLeases::acquire_some(std::span<const std::string> names, std::string_view owner,
                                                std::chrono::milliseconds time_to_live, std::size_t most) {
  std::vector<Lease> leases;
  for (const auto* statement : {&renew_leases, &take_over_leases, &make_leases}) {
    if (leases.size() >= std::min(most, names.size())) break;
    const auto rows =
        session_.run(*statement, {array_of(names), std::string(owner), std::to_string(time_to_live.count()),
                                  std::to_string(most - leases.size())});
    for (std::size_t i = 0; i < rows.size(); ++i) leases.push_back({rows.text(i, 0), rows.count(i, 1)});
  }
  return leases;
}

void PostgresLeases::give_back(std::span<const std::string> names, std::string_view owner) {
  session_.run(wait_no_longer);
  session_.run(give_back_leases, {array_of(names), std::string(owner)});
}

std::size_t PostgresLeases::held(std::string_view prefix) {
  return session_.run(count_held, {std::string(prefix)}).count(0, 0);
}

Leases::Instances PostgresLeases::instances() {
  const auto rows = session_.run(count_instances, {std::to_string(crash_window.count())});
  return {rows.count(0, 0), rows.count(0, 1)};
}

Command ask_leases(std::span<const Lease> leases, std::string_view owner) {
  ArrayText names;
  ArrayText epochs;
  for (const auto& lease : leases) {
    names.add(lease.name);
    epochs.add(static_cast<std::int64_t>(lease.epoch));
  }
  return {.statement = &verify_leases, .parameters = {names.str(), epochs.str(), std::string(owner)}};
}

bool read_leases(const Rows& rows, std::span<const Lease> leases) { return rows.count(0, 0) == leases.size(); }

bool PostgresLeases::verify(std::span<const Lease> leases, std::string_view owner) {
  return read_leases(session_.run(ask_leases(leases, owner)), leases);
}

void PostgresLeases::release(std::string_view owner) { session_.run(release_leases, {std::string(owner)}); }

}  // namespace quadrille::postgres
