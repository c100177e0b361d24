#include "operations/recover/erased_sagas.hpp"

#include "operations/erasure/row_erasure.hpp"
#include "runtime/steps/erased.hpp"

namespace quadrille::recover {

ErasedSagas read_erasures(const Deployment& deployment) {
  ErasedSagas erasures;
  for (const auto& [name, database] : deployment.databases)
    for (const auto& row : query(*database.store, "SELECT act, message_id FROM quadrille.audit WHERE act ~ $1",
                                 {"^" + std::string(runtime::erase_action) + "[^=]+=."}))
      erasures[row[0].substr(runtime::erase_action.size())].insert(row[1]);
  return erasures;
}

bool keep_erased(const Deployment& deployment, const Database& database, const ErasedSagas& erasures) {
  const auto& name = database.participant.name;
  erasure::RowCounts returned;
  std::set<std::string> everybody;  // a value that two of them share must not stay as the other's
  for (const auto& [reference, sagas] : erasures) everybody.insert(reference);
  for (const auto& [reference, sagas] : erasures) {
    erasure::PersonalValues values(*deployment.options.types, erasure::Reference::parse(reference), everybody);
    std::set<std::string> distinct;
    for (const auto& audited : sagas) distinct.insert(erasure::read_audited_saga(audited, values));
    const Texts ids(distinct.begin(), distinct.end());
    std::vector<Event> events;
    for (const auto& [other, source] : deployment.databases)
      std::ranges::move(erasure::events_of_sagas(*source.store->begin(), ids), std::back_inserter(events));
    for (const auto& event : events) values.learn(event);
    const erasure::ErasureScope scope{deployment.model, values, ids, events};
    const auto transaction = database.store->begin();
    const bool predates_erasure =
        !erasure::audit_erasure(*transaction, name, scope, {"quadrille recover", "erased before"}).empty();
    if (!predates_erasure &&
        std::ranges::none_of(events, [&](const Event& event) { return values.erased(event).has_value(); }))
      continue;
    for (const auto& [kind, count] : erasure::erase_rows(*transaction, database.participant, scope))
      returned[kind] += count;
    if (deployment.options.apply) transaction->commit();
  }
  returned.erase(erasure::snapshot_rows);
  if (returned.empty()) return true;
  deployment.print(name + (deployment.options.apply ? ": erased values again (" : ": has values that were erased (") +
                   erasure::counts_text(returned) + ")");
  return deployment.options.apply;
}

}  // namespace quadrille::recover
