#include "operations/recover/erased_sagas.hpp"

#include "operations/erasure/row_erasure.hpp"
#include "operations/recover/catch_up.hpp"
#include "operations/recover/removal_lock.hpp"
#include "operations/recover/returned_values.hpp"
#include "operations/recover/running_steps.hpp"
#include "operations/recover/stream_erasure.hpp"

#include <algorithm>

namespace quadrille::recover {

bool keep_erased(const Deployment& deployment, const Database& database, const erasure::Decisions& decisions,
                 bool was_restored) {
  const auto& name = database.participant.name;
  std::map<erasure::Pass, Texts> passes;
  for (const auto& [id, of_saga] : decisions.all())
    for (const auto& entry : of_saga) passes[entry.first].push_back(id);
  erasure::PersonalValues values(*deployment.options.types);
  const runtime::Hand hand{"quadrille recover", "erased before"};
  ReturnedValues originals(deployment, decisions);
  std::map<erasure::Pass, std::vector<Event>> undone;  // with the events of its sagas, from all databases
  for (const auto& [pass, ids] : passes) {
    std::vector<Event> events;
    for (const auto& [other, source] : deployment.databases)
      std::ranges::move(erasure::events_of_sagas(*source.store->begin(), ids), std::back_inserter(events));
    const bool predates_erasure = decisions.audit(*database.store->begin(), name, pass, ids, hand);  // rolled back
    const auto has_values = [&](const Event& event) { return decisions.erased(event).has_value(); };
    const bool is_undone = predates_erasure || std::ranges::any_of(events, has_values);
    if (is_undone)
      for (const auto& event : events) originals.add(event);
    // A backup from the middle of an erasure has its decision, and rows that it has not reached yet.
    if (is_undone || was_restored) undone[pass] = std::move(events);
  }
  // The repair removes the evidence, so the search for copies comes first. A new review item keeps the recovery
  // open, unless this run would accept it unread.
  const auto list_copies = [&] {
    return originals.review_copies(&database) || (deployment.options.apply && !deployment.options.accept);
  };
  const bool is_clean = list_copies();
  erasure::RowCounts returned;
  for (const auto& [pass, events] : undone) {
    const auto& ids = passes.at(pass);
    const auto transaction = database.store->begin();
    decisions.audit(*transaction, name, pass, ids, hand);
    for (const auto& [kind, count] : erasure::erase_rows(*transaction, database.participant,
                                                         {deployment.model, values, decisions, pass, ids, events}))
      returned[kind] += count;
    if (deployment.options.apply) transaction->commit();
  }
  returned.erase(erasure::snapshot_rows);
  if (returned.empty()) return is_clean;
  deployment.print(name + (deployment.options.apply ? ": erased values again (" : ": has values that were erased (") +
                   erasure::counts_text(returned) + ")");
  if (!deployment.options.apply) return false;
  if (!is_running(database)) return is_clean;
  originals.await_steps();
  return list_copies();
}

bool keep_erased_in_streams(const Deployment& deployment, const erasure::Decisions& decisions, bool may_repair) {
  if (decisions.all().empty()) return true;
  ReturnedValues originals(deployment, decisions);
  const auto found = count_in_streams(deployment, decisions, [&](const Event& event) { originals.add(event); });
  if (found == 0) return true;
  deployment.print("stream: has values that were erased (events: " + std::to_string(found) + ")");
  if (!deployment.options.apply || !may_repair) return false;
  if (deployment.databases.size() < static_cast<std::size_t>(std::ranges::count(deployment.model.participants, false,
                                                                                &contract::Participant::external))) {
    deployment.print("stream: erasing them needs a --database-url for each participant");
    return false;
  }
  for (const auto& [name, database] : deployment.databases) {
    if (is_running(database)) continue;
    deployment.print("stream: to erase them again, start " + name + " and repeat this command");
    return false;
  }
  deployment.print("stream: erasing them again");
  const RemovalLock lock(deployment);
  await_delivery(deployment);
  originals.await_steps();
  const bool is_clean = originals.review_copies();
  erase_in_streams(deployment, decisions);
  if (!is_clean) deployment.print("stream: review the sagas above, then repeat with --apply --accept");
  return is_clean;
}

}  // namespace quadrille::recover
