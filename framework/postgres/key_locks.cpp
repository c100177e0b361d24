#include "postgres/coordination.hpp"

#include <array>

namespace quadrille::postgres {
namespace {

constexpr Statement try_key_locks{
    "lock keys",
    "SELECT key FROM unnest($1::text[]) AS key WHERE NOT pg_try_advisory_xact_lock(hashtextextended(key, 0))"};

// A separate statement, because its snapshot must be newer than the locks.
constexpr Statement read_attempts{
    "read attempts",
    "SELECT a.key, a.job, a.owner, a.starts, a.expires_at > clock_timestamp(), "
    "(extract(epoch FROM a.expires_at) * 1000000)::bigint, a.blame, "
    "(extract(epoch FROM a.restart_at) * 1000000)::bigint, a.crashes, EXISTS (SELECT FROM quadrille.leases l "
    "WHERE l.name = 'instance/' || a.owner AND l.expires_at > clock_timestamp()) "
    "FROM quadrille.attempts a WHERE a.key = ANY ($1::text[])"};

// The same two for a pipeline. Their casts fail unless the assumption holds.
constexpr Statement lock_free_keys{"lock keys that should be free", R"(
  SELECT (CASE count(*) WHEN 0 THEN '0' ELSE 'a key is in use, so Quadrille repeats this batch' END)::integer
  FROM unnest($1::text[]) AS key WHERE NOT pg_try_advisory_xact_lock(hashtextextended(key, 0)))"};

constexpr Statement expect_attempts{"check the expected attempts", R"(
  SELECT (CASE WHEN count(*) = cardinality($2::text[]) AND count(*) = count(*) FILTER
      (WHERE starts > 0 AND owner = $4::text AND job = ($3::text[])[array_position($2::text[], key)])
    THEN '0' ELSE 'a key is in use, so Quadrille repeats this batch' END)::integer
  FROM quadrille.attempts WHERE key = ANY ($1::text[]))"};

constexpr Statement count_interrupted{
    "count interrupted jobs", "SELECT count(DISTINCT job) FROM quadrille.attempts WHERE owner = $1 AND starts > 0"};

constexpr Statement write_attempts{
    "begin attempts",
    "INSERT INTO quadrille.attempts (key, job, owner, starts, expires_at, blame, restart_at, crashes) "
    "SELECT g.key, g.job, g.owner, g.starts, to_timestamp(g.expires / 1000000.0), g.blame, "
    "to_timestamp(g.restart / 1000000.0), g.crashes FROM unnest($1::text[], $2::text[], $3::text[], $4::bigint[], "
    "$5::bigint[], $6::bigint[], $7::bigint[], $8::bigint[]) "
    "AS g (key, job, owner, starts, expires, blame, restart, crashes) "
    "ON CONFLICT (key) DO UPDATE SET job = excluded.job, owner = excluded.owner, starts = excluded.starts, "
    "expires_at = excluded.expires_at, blame = excluded.blame, restart_at = excluded.restart_at, "
    "crashes = excluded.crashes"};

constexpr Statement delete_attempts{"end attempts",
                                    "DELETE FROM quadrille.attempts WHERE key = ANY ($1::text[]) AND owner = $2"};

// The cast fails unless all rows are found.
constexpr Statement delete_own_attempts{
    "end the step's attempt",
    "WITH ended AS (DELETE FROM quadrille.attempts WHERE key = ANY ($1::text[]) AND owner = $2 AND starts > 0 "
    "RETURNING key) SELECT (CASE count(*) WHEN cardinality($1::text[]) THEN '0' ELSE "
    "'another instance has taken over the key of this step' END)::integer FROM ended"};

constexpr Statement share_blame_of_attempts{
    "share the blame for a crash",
    "UPDATE quadrille.attempts SET blame = 3 WHERE key = ANY "
    "(ARRAY(SELECT key FROM quadrille.attempts WHERE owner = $1 AND blame = 0 FOR UPDATE SKIP LOCKED))"};

constexpr Statement blame_attempts{
    "blame attempts",
    "UPDATE quadrille.attempts SET blame = CASE WHEN job = $2 THEN 1 ELSE 2 END "
    "WHERE key = ANY (ARRAY(SELECT key FROM quadrille.attempts WHERE owner = $1 FOR UPDATE SKIP LOCKED))"};

}  // namespace

KeyLocks::State PostgresKeyLocks::lock(std::span<const std::string> keys) {
  const BinaryArray array(keys);
  const auto answers = session_.run_all(
      {{.statement = &try_key_locks, .parameters = {array}}, {.statement = &read_attempts, .parameters = {array}}});
  State state;
  for (std::size_t i = 0; i < answers[0].size(); ++i) state.busy.insert(answers[0].text(i, 0));
  const auto& rows = answers[1];
  for (std::size_t i = 0; i < rows.size(); ++i)
    state.attempts[rows.text(i, 0)] = {.key = rows.text(i, 0),
                                       .job = rows.text(i, 1),
                                       .owner = rows.text(i, 2),
                                       .starts = static_cast<std::uint32_t>(rows.count(i, 3)),
                                       .expires_at = rows.time(i, 5),
                                       .running = rows.truth(i, 4) && rows.truth(i, 9),
                                       .blame = static_cast<Blame>(rows.count(i, 6)),
                                       .restart_at = rows.time(i, 7),
                                       .crashes = static_cast<std::uint32_t>(rows.count(i, 8)),
                                       .owner_is_alive = rows.truth(i, 9)};
  std::map<std::string, std::uint64_t> interrupted;  // by owner
  for (auto& [key, attempt] : state.attempts) {
    if (attempt.owner_is_alive || attempt.starts == 0 || attempt.blame != Blame::unknown) continue;
    auto& jobs = interrupted[attempt.owner];
    if (jobs == 0) jobs = session_.run(count_interrupted, {attempt.owner}).count(0, 0);
    if (jobs == 1) attempt.blame = Blame::own;
  }
  return state;
}

void PostgresKeyLocks::assume_locked(std::span<const std::string> keys,
                                     const std::map<std::string, Attempt>& attempts) {
  std::vector<std::string> reserved;
  std::vector<std::string> jobs;
  for (const auto& [key, attempt] : attempts) {
    reserved.push_back(key);
    jobs.push_back(attempt.job);
  }
  const BinaryArray array(keys);
  const auto owner = attempts.empty() ? std::string() : attempts.begin()->second.owner;
  session_.assume(
      {{.statement = &lock_free_keys, .parameters = {array}},
       {.statement = &expect_attempts, .parameters = {array, BinaryArray(reserved), BinaryArray(jobs), owner}}});
}

void PostgresKeyLocks::begin(std::span<const Attempt> attempts) {
  std::array<BinaryArray, 8> columns;
  for (const auto& attempt : attempts) {
    columns[0].add(attempt.key);
    columns[1].add(attempt.job);
    columns[2].add(attempt.owner);
    columns[3].add(attempt.starts);
    columns[4].add(attempt.expires_at.time_since_epoch().count());
    columns[5].add(static_cast<std::uint32_t>(attempt.blame));
    columns[6].add(attempt.restart_at.time_since_epoch().count());
    columns[7].add(attempt.crashes);
  }
  session_.later(write_attempts, {columns.begin(), columns.end()});
}

void PostgresKeyLocks::end(std::span<const Attempt> attempts) {
  std::map<std::string, BinaryArray> by_owner;
  for (const auto& attempt : attempts) by_owner[attempt.owner].add(attempt.key);
  for (const auto& [owner, keys] : by_owner) session_.later(delete_attempts, {keys, owner});
}

void PostgresKeyLocks::end_or_fail(std::span<const Attempt> attempts) {
  BinaryArray keys;
  for (const auto& attempt : attempts) keys.add(attempt.key);
  if (!attempts.empty()) session_.later(delete_own_attempts, {keys, attempts.front().owner});
}

void PostgresKeyLocks::blame(const std::string& owner, const std::string& job) {
  session_.later(blame_attempts, {owner, job});
}

void PostgresKeyLocks::share_blame(const std::string& owner) { session_.later(share_blame_of_attempts, {owner}); }

}  // namespace quadrille::postgres
