#include "operations/lifecycle/archived_traces.hpp"

#include "operations/erasure/row_erasure.hpp"
#include "postgres/array_text.hpp"

#include <algorithm>

namespace quadrille::lifecycle {
namespace {

/// A later saga on an aggregate need not repeat the reference, so that of the other sagas counts too.
std::set<std::string> references_near(const Deployment& deployment, const std::vector<StoredEvent>& events) {
  erasure::PersonalValues values(*deployment.options.types, {});
  std::set<std::string> references;
  std::map<const Database*, std::set<StreamName>> streams;
  for (const auto& [database, event] : events) {
    references.merge(values.references_in(event));
    const auto* type = deployment.model.find_event(event.type);
    if (type != nullptr && !type->shared) streams[database].insert(event.stream);
  }
  for (const auto& [database, names] : streams)
    for (const auto& [stream, history] :
         database->store->begin()->events().load(std::vector(names.begin(), names.end())))
      for (const auto& event : history) references.merge(values.references_in(event));
  return references;
}

}  // namespace

void prepare_for_erasure(const Deployment& deployment, const StoredSagas& sagas) {
  std::set<std::string> ids;
  std::map<std::string, std::string> saga_by_name;
  for (const auto& [id, events] : sagas) {
    ids.insert(id);
    saga_by_name[id] = id;
    for (const auto& stored : events)
      for (auto& name : erasure::audit_names(stored.event)) saga_by_name[std::move(name)] = id;
  }
  for (const auto& entry : deployment.databases) {
    auto& store = *entry.second.store;
    erasure::in_pieces(ids, 1'000, [&](const Texts& piece) {
      query(store, "DELETE FROM quadrille.step_records WHERE saga_id = ANY ($1::text[])", {postgres::array_of(piece)});
    });
    std::map<std::string, Texts> positions;  // by saga id
    for (const auto& row : query(store, std::string("SELECT position, message_id, ") + erasure::saga_of_audit_row +
                                            " FROM quadrille.audit WHERE refers_to IS NULL"))
      for (const auto& name : {row[1], row[2]})
        if (const auto saga = saga_by_name.find(name); saga != saga_by_name.end())
          positions[saga->second].push_back(row[0]);
    for (const auto& [id, rows] : positions) {
      const auto references = references_near(deployment, sagas.at(id));
      query(store, "UPDATE quadrille.audit SET refers_to = $2::text[] WHERE position = ANY ($1::bigint[])",
            {postgres::array_of(rows), postgres::array_of(Texts(references.begin(), references.end()))});
    }
  }
}

}  // namespace quadrille::lifecycle
