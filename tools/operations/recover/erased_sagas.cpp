#include "operations/recover/erased_sagas.hpp"

#include "core/time_text.hpp"
#include "operations/erasure/row_erasure.hpp"
#include "operations/recover/catch_up.hpp"
#include "operations/recover/removal_lock.hpp"
#include "operations/recover/stream_erasure.hpp"

#include <algorithm>

namespace quadrille::recover {
namespace {

bool has_run_since(const Database& database, const std::string& saga_id, TimePoint time) {
  return !query(*database.store,
                "SELECT 1 FROM quadrille.events WHERE saga_id = $1 AND recorded_at > $2::timestamptz AND category <> "
                "'supervision' UNION ALL SELECT 1 FROM quadrille.step_records WHERE saga_id = $1 AND recorded_at > $2 "
                "UNION ALL SELECT 1 FROM quadrille.calls WHERE saga_id = $1 AND started_at > $2 UNION ALL SELECT 1 "
                "FROM quadrille.arrivals WHERE saga_id = $1 AND arrived_at > $2 LIMIT 1",
                {saga_id, to_rfc3339(time)})
              .empty();
}

/// The people for whom a participant has taken a message of these sagas since their erasure. No decision covers what
/// it has made of it.
erasure::References with_later_steps(const Deployment& deployment, const erasure::Decisions& decisions,
                                     const std::set<std::string>& sagas) {
  erasure::References people;
  for (const auto& [name, database] : deployment.databases) {
    std::map<std::string, TimePoint> pending_since;  // by saga id
    erasure::for_each_pending(*database.store->begin(), name, [&](const std::string&, const WaitingMessage& message) {
      auto& since = pending_since[erasure::saga_of(message)];
      since = std::max(since, message.first_failed_at);
    });
    for (const auto& id : sagas) {
      std::map<std::string, TimePoint> latest;  // by person
      for (const auto& entry : decisions.of(id)) latest[entry.first.reference] = entry.first.until;
      for (const auto& [person, until] : latest)
        if (pending_since[id] > until || has_run_since(database, id, until)) people.insert(person);
    }
  }
  return people;
}

}  // namespace

bool keep_erased(const Deployment& deployment, const Database& database, const erasure::Decisions& decisions) {
  const auto& name = database.participant.name;
  std::map<erasure::Pass, Texts> passes;
  for (const auto& [id, of_saga] : decisions.all())
    for (const auto& entry : of_saga) passes[entry.first].push_back(id);
  erasure::PersonalValues values(*deployment.options.types);
  erasure::RowCounts returned;
  for (const auto& [pass, ids] : passes) {
    std::vector<Event> events;
    for (const auto& [other, source] : deployment.databases)
      std::ranges::move(erasure::events_of_sagas(*source.store->begin(), ids), std::back_inserter(events));
    const auto transaction = database.store->begin();
    const bool predates_erasure =
        decisions.audit(*transaction, name, pass, ids, {"quadrille recover", "erased before"});
    if (!predates_erasure &&
        std::ranges::none_of(events, [&](const Event& event) { return decisions.erased(event).has_value(); }))
      continue;
    for (const auto& [kind, count] : erasure::erase_rows(*transaction, database.participant,
                                                         {deployment.model, values, decisions, pass, ids, events}))
      returned[kind] += count;
    if (deployment.options.apply) transaction->commit();
  }
  returned.erase(erasure::snapshot_rows);
  if (returned.empty()) return true;
  deployment.print(name + (deployment.options.apply ? ": erased values again (" : ": has values that were erased (") +
                   erasure::counts_text(returned) + ")");
  return deployment.options.apply;
}

bool keep_erased_in_streams(const Deployment& deployment, const erasure::Decisions& decisions, bool may_repair) {
  if (decisions.all().empty()) return true;
  const auto sagas = unerased_in_streams(deployment, decisions);
  if (sagas.empty()) return true;
  deployment.print("stream: has values that were erased (sagas: " + std::to_string(sagas.size()) + ")");
  if (!deployment.options.apply || !may_repair) return false;
  if (deployment.databases.size() < static_cast<std::size_t>(std::ranges::count(deployment.model.participants, false,
                                                                                &contract::Participant::external))) {
    deployment.print("stream: erasing them needs a --database-url for each participant");
    return false;
  }
  deployment.print("stream: erasing them again; the participants must run for this");
  const RemovalLock lock(deployment);
  await_delivery(deployment);
  // The stream stays as it is then, so that every later run reports it too.
  const auto people = with_later_steps(deployment, decisions, sagas);
  for (const auto& person : people)
    deployment.print(
        "stream: steps have run with these values and may have copied them; repeat `quadrille erase "
        "--reference " +
        person + "`");
  if (!people.empty()) return false;
  erase_in_streams(deployment, decisions);
  return true;
}

}  // namespace quadrille::recover
