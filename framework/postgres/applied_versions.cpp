#include "postgres/applied_versions.hpp"

#include "postgres/array_text.hpp"
#include "postgres/batch_start.hpp"

namespace quadrille::postgres {
namespace {

// Sorted, as they are written, and each looked up for itself: a join may be planned to read all there are.
constexpr Statement lock_applied{
    "read applied versions",
    "SELECT a.category, a.key, a.version FROM "
    "(SELECT category, key FROM unnest($2::text[], $3::text[]) AS g (category, key) ORDER BY 1, 2) AS s "
    "CROSS JOIN LATERAL (SELECT * FROM quadrille.applied a "
    "WHERE a.consumer = $1 AND a.category = s.category AND a.key = s.key FOR UPDATE) AS a"};

constexpr Statement write_applied{
    "write applied versions",
    "INSERT INTO quadrille.applied AS a (consumer, category, key, version) "
    "SELECT $1, unnest($2::text[]), unnest($3::text[]), unnest($4::bigint[]) ORDER BY 2, 3 "
    "ON CONFLICT (consumer, category, key) DO UPDATE SET version = greatest(a.version, excluded.version)",
    Statement::Effect::joins};

}  // namespace

Command ask_applied(std::string_view consumer, std::span<const StreamName> streams) {
  return {.statement = &lock_applied, .parameters = consumer_and_streams(consumer, streams)};
}

std::map<StreamName, std::uint64_t> read_applied(const Rows& rows) {
  std::map<StreamName, std::uint64_t> versions;
  for (std::size_t i = 0; i < rows.size(); ++i) versions[{rows.text(i, 0), rows.text(i, 1)}] = rows.count(i, 2);
  return versions;
}

std::map<StreamName, std::uint64_t> PostgresAppliedVersions::applied(std::string_view consumer,
                                                                     std::span<const StreamName> streams) {
  if (streams.empty()) return {};
  return read_applied(session_.run(ask_applied(consumer, streams)));
}

void PostgresAppliedVersions::set_applied(std::string_view consumer,
                                          const std::map<StreamName, std::uint64_t>& versions) {
  if (versions.empty()) return;
  BinaryArray categories;
  BinaryArray keys;
  BinaryArray numbers;
  for (const auto& [stream, version] : versions) {
    categories.add(stream.category);
    keys.add(stream.key);
    numbers.add(static_cast<std::int64_t>(version));
  }
  session_.later(write_applied, {std::string(consumer), categories, keys, numbers});
}

}  // namespace quadrille::postgres
