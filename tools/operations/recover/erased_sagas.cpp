#include "operations/recover/erased_sagas.hpp"

#include "core/envelope.hpp"
#include "operations/erasure/row_erasure.hpp"

#include <algorithm>

namespace quadrille::recover {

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

bool check_erasures_in_streams(const Deployment& deployment, const erasure::Decisions& decisions) {
  if (decisions.all().empty()) return true;
  erasure::References people;
  for (const auto& stream : deployment.streams())
    deployment.read_stream(stream, [&](std::span<const Delivery> batch) {
      for (const auto& delivery : batch) {
        const auto& passes = decisions.of(decoded_header(delivery.message, "ce-sagaid"));
        try {
          if (passes.empty() || !decisions.erased(to_event(delivery.message))) continue;
        } catch (const Error&) {
          continue;  // not an event
        }
        for (const auto& entry : passes) people.insert(entry.first.reference);
      }
    });
  for (const auto& person : people)
    deployment.print("stream: has values that were erased; repeat `quadrille erase --reference " + person +
                     "`, which also erases the person's later sagas");
  return people.empty();
}

}  // namespace quadrille::recover
