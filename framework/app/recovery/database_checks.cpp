#include "app/recovery/database_checks.hpp"

#include "app/recovery/query.hpp"
#include "core/envelope.hpp"
#include "postgres/replication/names.hpp"

namespace quadrille::recovery {
namespace {

std::string restored_because(const std::string& evidence) {
  return "the database seems to be restored from an older backup: " + evidence +
         ". Continuing would repeat steps and reuse versions. If it is of another environment, correct nats-url. "
         "Otherwise run `quadrille recover CONTRACTS --database-url URL "
         "--apply --program PARTICIPANT=PATH` first. Omit --program if a step calls another system without its "
         "idempotency key (see recovery.md)";
}

constexpr const char* commits_vanished = "committed events have disappeared";

/// Messages that no version of this participant wrote are no evidence.
void require_recorded(Store& store, const runtime::Part& part, const Message& message) {
  Event event;
  try {
    event = to_event(message);
  } catch (const Error&) {
    return;
  }
  if (event.source != part.name() || !store.begin()->events().find(std::span(&event.id, 1)).empty()) return;
  const bool genuine =
      part.fingerprint().starts_with(event.contract) ||
      !query(store, "SELECT 1 FROM quadrille.versions WHERE starts_with(fingerprint, $1)", {event.contract}).empty();
  if (genuine && !event.contract.empty() &&
      event.recorded_at > query_time(store, "SELECT accepted_until FROM quadrille.identity"))
    throw Error(Disposition::stop,
                restored_because("it lacks event " + event.id + ", which " + part.name() + " has published"));
}

std::vector<Message> last_published(const runtime::Part& part, const jetstream::StreamAdmin& admin,
                                    const Topology& topology) {
  std::vector<Message> messages;
  std::set<std::string> subjects{"evt.*.supervision." + part.name() + ".>"};
  for (const auto& step : part.declared().steps)
    for (const auto& type : step.emits()) subjects.insert("evt.*." + part.event_type(type).context + ".>");
  for (std::uint32_t shard = 0; shard < topology.layout.streams; ++shard) {
    const auto stream = admin.stream(topology, topology.layout.stream_of(shard));
    if (!stream || stream->messages == 0 || !stream->readable) continue;
    for (const auto& subject : subjects)
      if (const auto last = admin.last_message(stream->name, subject)) messages.push_back(last->message);
  }
  return messages;
}

}  // namespace

void claim_database(Store& store, const std::string& participant) {
  constexpr const char* select_owner = "SELECT participant, current_database() FROM quadrille.identity";
  if (query(store, select_owner).empty())
    query(store, "INSERT INTO quadrille.identity (participant) VALUES ($1) ON CONFLICT DO NOTHING", {participant});
  const auto owner = query(store, select_owner).at(0);
  if (owner[0] != participant)
    throw Error(Disposition::stop, "database " + owner[1] + " belongs to participant " + owner[0] + ", not to " +
                                       participant + ": correct the setting database-url");
}

void refuse_restored_database(Store& store, const runtime::Part& part, const jetstream::StreamAdmin& admin,
                              const Topology& topology) {
  if (query_text(store, "SELECT lost_commits FROM quadrille.identity") == "t")
    throw Error(Disposition::stop, restored_because(commits_vanished));
  if (const auto open = query_number(store, "SELECT count(*) FROM quadrille.unproven WHERE step <> 'erasure'");
      open > 0)
    throw Error(Disposition::stop, "the recovery of this database has " + std::to_string(open) +
                                       " items to review: list them with `quadrille recover`, then confirm with "
                                       "--apply --accept");
  for (const auto& message : last_published(part, admin, topology)) require_recorded(store, part, message);
}

bool has_published(Store& store, const runtime::Part& part, const jetstream::StreamAdmin& admin,
                   const Topology& topology) {
  Texts ids;
  for (auto& message : last_published(part, admin, topology)) ids.push_back(message.headers["Nats-Msg-Id"]);
  return !store.begin()->events().find(ids).empty();
}

std::string LostCommitCheck::run(Store& store) {
  const auto row = query(store,
                         "SELECT concat(pg_postmaster_start_time(), 'quadrille.events'::regclass::oid, "
                         "(SELECT oid FROM pg_database WHERE datname = current_database())), "
                         "(SELECT id FROM quadrille.events ORDER BY position DESC LIMIT 1), "
                         "(SELECT lost_commits FROM quadrille.identity)")
                       .at(0);
  if (row[2] == "t") return restored_because(commits_vanished);
  if (row[0] != server_ && !newest_event_.empty() &&
      store.begin()->events().find(std::span(&newest_event_, 1)).empty()) {
    query(store, "UPDATE quadrille.identity SET lost_commits = true");
    return restored_because(commits_vanished);
  }
  server_ = row[0];
  if (!row[1].empty()) newest_event_ = row[1];
  return "";
}

std::string SlotCheck::run(Store& store) {
  const auto row =
      query(store, std::string("SELECT n.name, s.active, s.confirmed_flush_lsn, (SELECT max(position) FROM "
                               "quadrille.events) FROM (") +
                       postgres::select_slot_name +
                       ") AS n (name) LEFT JOIN pg_replication_slots s ON s.slot_name = n.name")
          .at(0);
  if (std::exchange(confirmed_, row[2]) != row[2]) newest_event_ = row[3];
  const bool active = row[1] == "t";
  if (!detector_.stalled(!active || newest_event_ != row[3] ? "at " + confirmed_ : "")) return "";
  return "replication slot " + row[0] +
         (row[1].empty() ? " is missing"
          : active       ? " does not advance"
                         : " has no reader") +
         "; see the relay's log and pg_replication_slots";
}

std::string SnapshotCheck::run(Store& store) {
  // The start of another role's transaction is hidden, so the damage is measured instead of the age.
  constexpr std::uint64_t tolerated_rows = 500'000;
  const auto rows = query(store, R"(
    SELECT holder, horizon, (SELECT coalesce(sum(pg_stat_get_tuples_updated(oid) + pg_stat_get_tuples_deleted(oid)), 0)
                             FROM pg_class WHERE relnamespace = 'quadrille'::regnamespace AND relkind = 'r') FROM (
      SELECT format('process %s (%s)', pid, concat_ws(', ', usename, nullif(application_name, ''))), horizon
      FROM pg_stat_activity, unnest(ARRAY[backend_xmin, backend_xid]) AS horizon
      WHERE coalesce(datname, current_database()) = current_database() AND usesysid IS NOT NULL AND pid <> pg_backend_pid()
      UNION ALL SELECT 'replication slot ' || slot_name, xmin FROM pg_replication_slots
      UNION ALL SELECT 'prepared transaction ' || gid, transaction FROM pg_prepared_xacts WHERE database = current_database()
    ) AS h (holder, horizon) WHERE horizon IS NOT NULL ORDER BY age(horizon) DESC, holder LIMIT 1)");
  const auto oldest = rows.empty() ? Texts{"", "", "0"} : rows.front();
  const std::uint64_t dead = std::stoull(oldest[2]);
  if (std::exchange(oldest_, oldest[1]) != oldest[1] || dead < dead_before_) dead_before_ = dead;
  if (!detector_.stalled(oldest_) || dead - dead_before_ < tolerated_rows) return "";
  return oldest[0] + " holds an old snapshot that keeps at least " + std::to_string(dead - dead_before_) +
         " dead rows, which slow steps down; let it finish or end it";
}

}  // namespace quadrille::recovery
