#include "operations/lifecycle/expire.hpp"

#include "contract/external.hpp"
#include "core/time_text.hpp"
#include "core/uuid.hpp"
#include "operations/erasure/personal_values.hpp"
#include "operations/lifecycle/aggregates.hpp"
#include "operations/lifecycle/archived_traces.hpp"
#include "operations/lifecycle/verified_archive.hpp"
#include "operations/recover/catch_up.hpp"
#include "operations/recover/removal_lock.hpp"
#include "postgres/array_text.hpp"
#include "runtime/commands/command_request.hpp"
#include "runtime/engine/jobs/job_rows.hpp"
#include "support/terminal/progress.hpp"

#include <algorithm>

namespace quadrille::lifecycle {
namespace {

using KeysByDatabase = std::map<const Database*, std::set<std::string>>;

/// Aggregates that may leave together, and the sagas that they take part in.
struct Candidates {
  struct Aggregate {
    StreamVersions versions;
    std::set<std::string> sagas;
    std::string first_saga;  ///< empty if the key has no state, but only imported events or those of supervision
    std::uint64_t events = 0;
  };
  std::map<const Database*, std::map<std::string, Aggregate>> aggregates;
  StoredSagas sagas;

  [[nodiscard]] bool includes(const StoredEvent& stored) const {
    return aggregates.at(stored.database).contains(stored.event.stream.key);
  }
};

/// True if these events were started by a command or an import, and no declared saga starts or ends with any of them.
bool is_outside_of_sagas(const contract::Model& model, const std::vector<StoredEvent>& events) {
  bool has_root = false;
  for (const auto& [database, event] : events) {
    const auto* type = model.find_event(event.type);
    if (type == nullptr || type->said_by_framework()) continue;
    if (!type->roles.empty()) return false;
    has_root |= event.hops <= 1;
  }
  return has_root;
}

class Expiry {
 public:
  Expiry(const Deployment& deployment, const Retention& retention)
      : deployment_(deployment), retention_(retention), apply_(deployment.options.apply) {
    require_all_databases(deployment);
    for (const auto& [name, database] : deployment.databases)
      cutoff_ =
          std::min<TimePoint>(cutoff_, std::chrono::floor<std::chrono::days>(database.store->now() - retention.age));
    const auto marks_of = [&](const std::string& type) {
      return erasure::marks_in(deployment.options.types->FindMessageTypeByName(type));
    };
    for (const auto& [name, type] : deployment.model.events) {
      if (type.shared) shared_categories_.insert(type.aggregate);
      if (marks_of(name).contains(v1::Field::DIRECT)) personal_types_.insert(name);
      has_references_ |= marks_of(name).contains(v1::Field::INDIRECT);
    }
    for (const auto& participant : deployment.model.participants)
      for (const auto& step : participant.steps) has_references_ |= marks_of(step.input).contains(v1::Field::INDIRECT);
  }

  void run() {
    check_streams();
    recover::require_no_losses(deployment_);
    if (apply_) begin();
    for (const auto& [name, database] : deployment_.databases)
      erasure::for_each_pending(*database.store->begin(), name, [this](const std::string&, const WaitingMessage& row) {
        with_pending_.insert(row.saga_id);
      });
    // Arrivals go first, because erasure cannot find them once their saga is archived.
    for (const auto& [name, database] : deployment_.databases)
      counts_[name].arrivals = prune_saga_rows(database, "arrivals", "join_id", "arrived_at < $2::timestamptz");
    for (const auto& [name, database] : deployment_.databases) search(database);
    for (const auto& [name, database] : deployment_.databases) {
      auto& counts = counts_[name];
      if (apply_) query(*database.store, "DELETE FROM quadrille.archived_sagas WHERE kept_until < CURRENT_DATE");
      if (apply_) forget_deliveries(database);
      counts.calls = prune_saga_rows(database, "calls", "saga_id",
                                     "started_at < $2::timestamptz AND NOT EXISTS (SELECT FROM quadrille.events e "
                                     "WHERE e.saga_id COLLATE \"C\" = t.saga_id OFFSET 0)");
      deployment_.print(
          name + ": aggregates: " + std::to_string(counts.aggregates) + ", events: " + std::to_string(counts.events) +
          ", join arrivals: " + std::to_string(counts.arrivals) + ", call records: " + std::to_string(counts.calls));
    }
    if (!unfinished_.empty())
      deployment_.print(std::to_string(unfinished_.size()) + " old sagas stay because they are in flight or have a " +
                        "pending message, timer or hold, such as " + *unfinished_.begin());
    if (!lasting_.empty()) deployment_.print("Old aggregates stay if they may be needed again, such as " + lasting_);
    deployment_.print(apply_ ? "What ended before " + day() + " is archived."
                             : "Nothing was changed. Repeat with --apply to archive what ended before " + day() + ".");
  }

 private:
  [[nodiscard]] std::string day() const { return to_rfc3339(cutoff_).substr(0, 10); }

  void forget_deliveries(const Database& database) const {
    constexpr std::size_t piece = 10'000;
    const Texts parameters{runtime::webhook_hash, to_rfc3339(cutoff_ + runtime::delivery_retention),
                           std::to_string(piece)};
    while (query(*database.store,
                 "DELETE FROM quadrille.idempotency_keys WHERE ctid = ANY (ARRAY(SELECT ctid FROM "
                 "quadrille.idempotency_keys WHERE starts_with(request_hash, $1) AND expires_at < $2::timestamptz AND "
                 "expires_at > now() + interval '1 year' LIMIT $3::bigint)) RETURNING 1",
                 parameters)
               .size() == piece)
      deployment_.pace(piece);
  }

  /// No archived event may be in a stream, where erasure would miss it. Erasure and recovery publish events again that
  /// are up to max_age old, and the stream keeps these copies for as long again.
  void check_streams() {
    for (const auto& name : deployment_.streams()) {
      const auto stream = deployment_.admin.stream(deployment_.topology, name);
      if (stream && (stream->max_age.count() == 0 || 2 * stream->max_age >= retention_.age))
        throw Error(Disposition::stop,
                    "--days must be longer than twice the max_age of stream " + name + ", which is " +
                        (stream->max_age.count() == 0 ? "unlimited" : duration_text(stream->max_age)));
    }
    for (const auto& [name, database] : deployment_.databases) {
      // An imported event is all that shows that its message was handled, so it stays while the message does.
      auto& imports_before = imports_before_[&database] = cutoff_;
      for (const auto& consumer : contract::external_consumers(deployment_.model, database.participant))
        if (const auto source = deployment_.admin.stream_of(consumer.filter); !source.empty())
          if (const auto stream = deployment_.admin.stream(deployment_.topology, source);
              stream && stream->messages > 0)
            imports_before = std::min(imports_before, stream->first_time);
    }
  }

  /// From here on, the participants take every event from before the cutoff for a duplicate, and do not miss it.
  void begin() {
    exclusion_.emplace(deployment_);
    for (const auto& [name, database] : deployment_.databases)
      if (query_text(*database.store, "SELECT has_table_privilege('quadrille.events', 'DELETE')") != "t")
        throw Error(Disposition::stop, "expiry in the database of " + name + " needs its owner in --database-url");
    std::filesystem::create_directories(retention_.folder);
    settle_interrupted_removal(deployment_);
    recover::await_delivery(deployment_);
    recover::require_no_losses(deployment_);
    for (const auto& [name, database] : deployment_.databases)
      query(*database.store,
            "UPDATE quadrille.identity SET expired_before = greatest(expired_before, $1::date), "
            "accepted_until = greatest(accepted_until, $2::timestamptz)",
            {day(), to_rfc3339(cutoff_)});
  }

  /// Walks the first events of the aggregates from the oldest on.
  void search(const Database& database) {
    constexpr std::size_t aggregates_per_archive = 10'000;
    terminal::Progress progress("aggregates of " + database.participant.name);
    std::uint64_t done = 0;
    std::set<std::string> keys;
    for (std::string after = "0"; !after.empty();) {
      // Times grow with positions only roughly, so the walk ends at a page without any old event.
      const auto page = query(*database.store,
                              "SELECT position, key, version = 1 AND recorded_at < $2::timestamptz, recorded_at < "
                              "$2::timestamptz FROM quadrille.events WHERE position > $1::bigint ORDER BY 1 LIMIT 5000",
                              {after, to_rfc3339(cutoff_)});
      for (const auto& row : page)
        if (row[2] == "t") keys.insert(row[1]);
      after = std::ranges::any_of(page, [](const Texts& row) { return row[3] == "t"; }) ? page.back()[0] : "";
      deployment_.pace(page.size());
      if (keys.size() < aggregates_per_archive && !after.empty()) continue;
      progress.at(done += keys.size());
      move_out({{&database, std::exchange(keys, {})}});
    }
  }

  /// Adds the dormant ones of these aggregates that are not shared, and their sagas.
  void collect(const KeysByDatabase& keys, Candidates& candidates) {
    std::set<std::string> saga_ids;
    for (const auto& entry : keys) {
      const auto* database = entry.first;
      auto& known = candidates.aggregates[database];
      auto wanted = entry.second;
      std::erase_if(wanted, [&](const auto& key) { return known.contains(key) || counted_[database].contains(key); });
      erasure::in_pieces(wanted, 1'000, [&](const Texts& piece) {
        const auto transaction = database->store->begin();
        std::vector<StreamName> streams;
        for (auto& [key, versions] : dormant_aggregates(*transaction, piece, cutoff_)) {
          const auto is_shared = [this](const auto& last) { return shared_categories_.contains(last.first.category); };
          if (std::ranges::any_of(versions, is_shared)) {
            lasting_ = key + " of " + database->participant.name;
            continue;
          }
          for (const auto& [stream, version] : versions) streams.push_back(stream);
          known[key].versions = std::move(versions);
        }
        for (const auto& [stream, events] : transaction->events().load(streams))
          for (const auto& event : events) {
            known[stream.key].sagas.insert(event.saga_id);
            if (event.version == 1 && stream.category == database->participant.aggregate)
              known[stream.key].first_saga = event.saga_id;
            ++known[stream.key].events;
            saga_ids.insert(event.saga_id);
          }
      });
    }
    load_sagas(deployment_, std::move(saga_ids), candidates.sagas);
  }

  /// The sagas that ended before the cutoff and have left no work behind.
  std::set<std::string> finished(const StoredSagas& sagas) {
    const auto is_recent = [this](const StoredEvent& stored) {
      const auto* type = deployment_.model.find_event(stored.event.type);
      const bool imported = type != nullptr && !type->subject.empty();
      return stored.event.recorded_at >= (imported ? imports_before_.at(stored.database) : cutoff_);
    };
    std::set<std::string> old;
    for (const auto& [id, events] : sagas)
      if (std::ranges::none_of(events, is_recent)) old.insert(id);
    auto open = sagas_in_flight(deployment_, sagas);
    erasure::in_pieces(old, 1'000, [&](const Texts& piece) {
      for (const auto& [name, database] : deployment_.databases)
        for (const auto& row : query(*database.store,
                                     "SELECT saga_id FROM quadrille.deadlines WHERE saga_id = ANY ($1::text[]) UNION "
                                     "SELECT holder FROM quadrille.holds WHERE holder = ANY ($1::text[])",
                                     {postgres::array_of(piece)}))
          open.try_emplace(row[0]);
    });
    std::erase_if(old, [&](const std::string& id) {
      const bool stays = open.contains(id) || with_pending_.contains(id);
      if (stays) unfinished_.insert(id);
      return stays;
    });
    return old;
  }

  /// True if the aggregate must stay although its sagas have ended.
  [[nodiscard]] bool is_needed(const std::string& key, const Candidates::Aggregate& aggregate,
                               const Candidates& candidates) const {
    const auto& model = deployment_.model;
    // No end is declared for such an aggregate, as for a customer who has registered.
    if (!aggregate.first_saga.empty() && is_outside_of_sagas(model, candidates.sagas.at(aggregate.first_saga)))
      return true;
    const auto keeps_it = [&](const StoredEvent& stored) {
      const auto& event = stored.event;
      if (event.stream.category == "supervision") return false;
      // An unknown type may be shared, or start a saga.
      if (model.find_event(event.type) == nullptr) return true;
      if (candidates.includes(stored)) return false;
      // What continues the key in that participant can reach this one too.
      if (event.stream.key == key) return true;
      return has_references_ && personal_types_.contains(event.type) &&
             needs_saga_for_erasure(deployment_, event, candidates.sagas.at(event.saga_id));
    };
    return std::ranges::any_of(
        aggregate.sagas, [&](const std::string& id) { return std::ranges::any_of(candidates.sagas.at(id), keeps_it); });
  }

  /// Leaves only the aggregates that may go.
  void drop_staying(Candidates& candidates) {
    const auto ended = finished(candidates.sagas);
    for (auto& [database, aggregates] : candidates.aggregates)
      std::erase_if(aggregates, [&](const auto& entry) {
        return !std::ranges::all_of(entry.second.sagas, [&](const std::string& id) { return ended.contains(id); });
      });
    for (bool dropped = true; std::exchange(dropped, false);)
      for (auto& held : candidates.aggregates)
        std::erase_if(held.second, [&](const auto& entry) {
          if (!is_needed(entry.first, entry.second, candidates)) return false;
          lasting_ = entry.first + " of " + held.first->participant.name;
          dropped = true;
          return true;
        });
  }

  void move_out(const KeysByDatabase& seeds) {
    Candidates candidates;
    collect(seeds, candidates);
    // The other aggregates of these sagas come along, so that one archive has a whole saga.
    std::set<std::string> keys;
    for (const auto& [id, events] : candidates.sagas)
      for (const auto& [database, event] : events) keys.insert(event.stream.key);
    KeysByDatabase neighbors;
    for (const auto& [name, database] : deployment_.databases) neighbors[&database] = keys;
    collect(neighbors, candidates);
    drop_staying(candidates);
    std::set<std::string> archived;
    for (const auto& [database, aggregates] : candidates.aggregates)
      for (const auto& [key, aggregate] : aggregates) archived.insert(aggregate.sagas.begin(), aggregate.sagas.end());
    if (archived.empty()) return;
    std::erase_if(candidates.sagas, [&](const auto& saga) { return !archived.contains(saga.first); });
    if (apply_) {
      write_archive(candidates.sagas);
      note_ends(deployment_, candidates.sagas);
      std::set<std::string> leaving_values;
      for (const auto& [id, events] : candidates.sagas)
        for (const auto& stored : events)
          if (personal_types_.contains(stored.event.type) && !candidates.includes(stored)) leaving_values.insert(id);
      prepare_for_erasure(deployment_, candidates.sagas, leaving_values, retention_.index_lifetime());
    }
    remove(candidates);
  }

  /// It also gets the sagas' events of aggregates that stay, so that a replay needs nothing else.
  void write_archive(const StoredSagas& sagas) const {
    std::vector<const Event*> events;
    for (const auto& [id, stored] : sagas)
      for (const auto& one : stored) events.push_back(&one.event);
    std::ranges::stable_sort(events, {},
                             [](const Event* event) { return std::pair(event->recorded_at, event->version); });
    const auto file = retention_.folder /
                      (to_rfc3339(events.front()->recorded_at).substr(0, 10) + "_" +
                       to_rfc3339(events.back()->recorded_at).substr(0, 10) + "_" + new_uuid().substr(0, 8) + ".qarc");
    write_verified(file, retention_.header, events);
    deployment_.print(file.string() + ": " + std::to_string(sagas.size()) + " sagas, verified");
  }

  void remove(const Candidates& candidates) {
    constexpr std::size_t keys_per_transaction = 200;  // each takes an advisory lock
    std::set<std::string> keys;
    for (const auto& [database, aggregates] : candidates.aggregates)
      for (const auto& [key, aggregate] : aggregates) keys.insert(key);
    erasure::in_pieces(keys, keys_per_transaction, [&](const Texts& piece) {
      AggregatesByDatabase versions;
      for (const auto& [database, aggregates] : candidates.aggregates)
        for (const auto& key : piece)
          if (aggregates.contains(key)) versions[database][key] = aggregates.at(key).versions;
      const auto removed =
          apply_ ? remove_aggregates(deployment_, versions, cutoff_) : std::set(piece.begin(), piece.end());
      std::uint64_t all_events = 0;
      for (const auto& [database, aggregates] : versions)
        for (const auto& [key, streams] : aggregates) {
          if (!removed.contains(key)) continue;
          if (!apply_) counted_[database].insert(key);
          const auto events = candidates.aggregates.at(database).at(key).events;
          ++counts_[database->participant.name].aggregates;
          counts_[database->participant.name].events += events;
          all_events += events;
        }
      deployment_.pace(all_events);
    });
  }

  /// Deletes the old rows of finished sagas from a table whose primary key starts with `column`. Returns their number.
  std::uint64_t prune_saga_rows(const Database& database, const std::string& table, const std::string& column,
                                const std::string& is_old) {
    const auto from = " FROM quadrille." + table + " t WHERE " + is_old + " AND " + column;
    std::uint64_t pruned = 0;
    for (std::string after;;) {
      const auto page = query(*database.store, "SELECT " + column + ", saga_id" + from + " > $1 ORDER BY 1 LIMIT 2000",
                              {after, to_rfc3339(cutoff_)});
      if (page.empty()) return pruned;
      after = page.back()[0];
      std::set<std::string> ids;
      for (const auto& row : page) ids.insert(row[1]);
      StoredSagas sagas;
      load_sagas(deployment_, ids, sagas);
      const auto ended = finished(sagas);
      Texts doomed;
      for (const auto& row : page)
        if (ended.contains(row[1])) doomed.push_back(row[0]);
      pruned += query(*database.store,
                      (apply_ ? "DELETE" : "SELECT") + from + " = ANY ($1::text[])" + (apply_ ? " RETURNING 1" : ""),
                      {postgres::array_of(doomed), to_rfc3339(cutoff_)})
                    .size();
      deployment_.pace(page.size());
    }
  }

  struct Counts {
    std::uint64_t aggregates = 0;
    std::uint64_t events = 0;
    std::uint64_t arrivals = 0;
    std::uint64_t calls = 0;
  };

  const Deployment& deployment_;
  const Retention& retention_;
  const bool apply_;
  bool has_references_ = false;
  TimePoint cutoff_ = TimePoint::max();  ///< a midnight, because the inbox knows only the day of an event
  std::map<const Database*, TimePoint> imports_before_;
  std::optional<recover::RemovalLock> exclusion_;
  std::set<std::string> with_pending_;  ///< saga ids
  std::set<std::string> unfinished_;
  std::set<std::string> shared_categories_;
  std::set<std::string> personal_types_;  ///< those with a DIRECT field
  std::string lasting_;                   ///< an old aggregate that stays although its sagas have ended
  KeysByDatabase counted_;                ///< by a dry run, which would meet them again
  std::map<std::string, Counts> counts_;
};

}  // namespace

void expire(const contract::Model& model, const recover::Options& options, const Retention& retention,
            std::ostream& out) {
  const Deployment deployment(model, options, out);
  Expiry(deployment, retention).run();
}

}  // namespace quadrille::lifecycle
