#include "app/recovery/checkpoints.hpp"

#include "app/recovery/query.hpp"
#include "core/time_text.hpp"

namespace quadrille::recovery {

std::vector<Checkpoint> load_checkpoints(Store& store, const std::string& stream, std::size_t limit) {
  std::vector<Checkpoint> checkpoints;
  for (const auto& row : query(store,
                               "SELECT last_sequence, last_time, own_subject, own_sequence, published, consumed "
                               "FROM quadrille.checkpoints WHERE stream = $1 ORDER BY taken_at DESC LIMIT $2::bigint",
                               {stream, std::to_string(limit)}))
    checkpoints.push_back({std::stoull(row[0]), from_rfc3339(row[1]).value_or(TimePoint{}), row[2], std::stoull(row[3]),
                           std::stoull(row[4]), std::stoull(row[5])});
  return checkpoints;
}

void save_checkpoint(Store& store, const std::string& stream, const Layout& layout, const Checkpoint& checkpoint) {
  const auto transaction = store.begin();
  // Keeps all of the last five minutes, one per hour for a week, and one per day for a subscriber that is away longer.
  query(*transaction,
        "DELETE FROM quadrille.checkpoints WHERE stream = $1 AND (taken_at NOT BETWEEN now() - interval '400 days' AND "
        "clock_timestamp() OR taken_at < now() - interval '5 minutes' AND taken_at NOT IN (SELECT min(taken_at) "
        "FROM quadrille.checkpoints WHERE stream = $1 GROUP BY "
        "date_trunc(CASE WHEN taken_at > now() - interval '7 days' THEN 'hour' ELSE 'day' END, taken_at)))",
        {stream});
  query(*transaction,
        "INSERT INTO quadrille.checkpoints (stream, layout, last_sequence, last_time, own_subject, own_sequence, "
        "published, consumed) VALUES ($1, $2, $3::bigint, $4, $5, $6::bigint, $7::bigint, $8::bigint)",
        {stream, layout.text(), std::to_string(checkpoint.last_sequence), to_rfc3339(checkpoint.last_time),
         checkpoint.own_subject, std::to_string(checkpoint.own_sequence), std::to_string(checkpoint.published),
         std::to_string(checkpoint.consumed)});
  transaction->commit();
}

std::uint64_t published_position(Store& store) {
  const auto settled = query_text(store, "SELECT quadrille.settled_position()");
  return query_number(store,
                      "SELECT least($1::bigint, min(position) - 1) FROM quadrille.outbox WHERE position >= $2::bigint",
                      {settled, std::to_string(store.outlook().first_in_outbox)});
}

std::uint64_t consumed_sequence(const jetstream::StreamState& stream,
                                const std::vector<jetstream::ConsumerState>& consumers) {
  auto sequence = stream.last;
  for (const auto& consumer : consumers)
    if (!consumer.exists || consumer.progress.pending + consumer.progress.unacknowledged > 0)
      sequence = std::min(sequence, consumer.progress.ack_floor);
  return std::max(sequence, stream.first - 1);
}

bool contains(const jetstream::StreamAdmin& admin, const jetstream::StreamState& stream, const Checkpoint& checkpoint,
              bool fetch) {
  const auto sequence = checkpoint.last_sequence;
  if (sequence > stream.last) return false;
  if (sequence < stream.first || stream.messages == 0) return true;
  if (sequence == stream.last) return stream.last_time == checkpoint.last_time;
  if (stream.first_time > checkpoint.last_time) return false;
  if (!stream.readable) return true;
  try {
    const auto found = fetch ? admin.messages(stream.name, sequence, sequence) : std::vector<Delivery>{};
    if (!found.empty()) return found.front().published_at == checkpoint.last_time;
  } catch (const jetstream::Forbidden&) {
    // The participant's own subject decides.
  }
  if (checkpoint.own_sequence < stream.first) return true;
  try {
    const auto own = admin.last_message(stream.name, checkpoint.own_subject);
    return own && own->sequence >= checkpoint.own_sequence &&
           (own->sequence > sequence || own->published_at <= checkpoint.last_time);
  } catch (const jetstream::Forbidden&) {
    return true;
  }
}

}  // namespace quadrille::recovery
