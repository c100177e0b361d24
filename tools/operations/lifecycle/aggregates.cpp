#include "operations/lifecycle/aggregates.hpp"

#include "app/recovery/delivery_audit.hpp"
#include "core/time_text.hpp"
#include "postgres/array_text.hpp"

namespace quadrille::lifecycle {
namespace {

constexpr const char* in_streams = "(category, key) IN (SELECT * FROM unnest($1::text[], $2::text[]))";

Texts keys_of(const AggregateVersions& aggregates) {
  Texts keys;
  for (const auto& [key, streams] : aggregates) keys.push_back(key);
  return keys;
}

/// Categories, keys and versions.
Texts stream_columns(const AggregateVersions& aggregates) {
  std::array<postgres::ArrayText, 3> columns;
  for (const auto& [key, streams] : aggregates)
    for (const auto& [stream, version] : streams) {
      columns[0].add(stream.category);
      columns[1].add(stream.key);
      columns[2].add(static_cast<std::int64_t>(version));
    }
  return {columns[0].str(), columns[1].str(), columns[2].str()};
}

/// Locks the keys against steps, and leaves out those that are at work or have changed.
AggregateVersions lock_unchanged(Transaction& transaction, const AggregateVersions& aggregates, TimePoint cutoff) {
  const auto keys = keys_of(aggregates);
  const auto locks = transaction.key_locks().lock(keys);
  auto unchanged = dormant_aggregates(transaction, keys, cutoff);
  std::erase_if(unchanged, [&](const auto& found) {
    return locks.busy.contains(found.first) || locks.attempts.contains(found.first) ||
           found.second != aggregates.at(found.first);
  });
  return unchanged;
}

}  // namespace

AggregateVersions dormant_aggregates(Transaction& transaction, const Texts& keys, TimePoint cutoff) {
  AggregateVersions aggregates;
  // The recursion lists the few categories, so that the index on (category, key, version) can find a key.
  for (const auto& row : query(transaction, R"(
    WITH RECURSIVE c (name) AS (
      SELECT min(category) FROM quadrille.events
      UNION ALL
      SELECT (SELECT min(category) FROM quadrille.events WHERE category > c.name) FROM c WHERE c.name IS NOT NULL)
    SELECT category, key, version FROM (
      SELECT e.*, bool_and(e.recorded_at < $2::timestamptz AND
                           e.position < (SELECT max(position) FROM quadrille.events)) OVER (PARTITION BY e.key) AS old
      FROM unnest($1::text[]) AS k (key) CROSS JOIN c CROSS JOIN LATERAL (
        SELECT category, key, version, recorded_at, position FROM quadrille.events
        WHERE category = c.name AND key = k.key ORDER BY version DESC LIMIT 1) AS e) AS s
    WHERE old AND NOT EXISTS (SELECT FROM quadrille.deadlines d WHERE d.key = s.key OFFSET 0))",
                               {postgres::array_of(keys), to_rfc3339(cutoff)}))
    aggregates[row[1]][{row[0], row[1]}] = std::stoull(row[2]);
  return aggregates;
}

Texts remove_aggregates(const Deployment& deployment, const Database& database, const AggregateVersions& aggregates,
                        TimePoint cutoff) {
  query(*database.store, "INSERT INTO quadrille.expiring SELECT * FROM unnest($1::text[], $2::text[], $3::bigint[])",
        stream_columns(aggregates));
  const auto transaction = database.store->begin();
  const auto leaving = lock_unchanged(*transaction, aggregates, cutoff);
  auto keys = keys_of(leaving);
  auto streams = stream_columns(leaving);
  streams.pop_back();
  query(*transaction,
        std::string("WITH gone AS (DELETE FROM quadrille.events WHERE ") + in_streams +
            " RETURNING position, saga_id) DELETE FROM quadrille.archived_ends a WHERE saga_id IN (SELECT saga_id "
            "FROM gone) AND NOT EXISTS (SELECT FROM quadrille.events e WHERE e.saga_id COLLATE \"C\" = a.saga_id AND "
            "e.position NOT IN (SELECT position FROM gone))",
        streams);
  query(*transaction, std::string("DELETE FROM quadrille.snapshots WHERE ") + in_streams, streams);
  query(*transaction, "DELETE FROM quadrille.correlations WHERE key = ANY ($1::text[])", {postgres::array_of(keys)});
  query(*transaction, "DELETE FROM quadrille.expiring");
  // The subscribers commit first, while the keys are locked. A version left behind would make them drop the events of
  // a key that is used again, whereas a missing one only makes a message wait, and can be put back.
  for (const auto& [name, subscriber] : deployment.databases) {
    const auto statement = std::string("DELETE FROM quadrille.applied WHERE consumer = $3 AND ") + in_streams;
    if (&subscriber == &database)
      query(*transaction, statement, {streams[0], streams[1], name});
    else
      query(*subscriber.store, statement, {streams[0], streams[1], name});
  }
  transaction->commit();
  return keys;
}

void undo_interrupted_removal(const Deployment& deployment) {
  for (const auto& [name, database] : deployment.databases) {
    StreamVersions versions;
    for (const auto& row : query(*database.store, "SELECT category, key, version FROM quadrille.expiring"))
      versions[{row[0], row[1]}] = std::stoull(row[2]);
    if (versions.empty()) continue;
    for (const auto& [consumer, subscriber] : deployment.databases) {
      auto transaction = subscriber.store->begin();
      transaction->inbox().set_applied(consumer, versions);
      std::exchange(transaction, nullptr)->commit();
      recovery::retry_parked_gaps(*subscriber.store, "quadrille archive expire");
    }
    query(*database.store, "DELETE FROM quadrille.expiring");
  }
}

}  // namespace quadrille::lifecycle
