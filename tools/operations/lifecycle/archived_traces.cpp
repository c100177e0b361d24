#include "operations/lifecycle/archived_traces.hpp"

#include "core/utf8.hpp"
#include "operations/erasure/row_erasure.hpp"
#include "operations/lifecycle/surroundings.hpp"
#include "postgres/array_text.hpp"

#include <algorithm>

namespace quadrille::lifecycle {
namespace {

/// What the index has of a saga, by the databases with its events.
using References = std::map<const Database*, std::set<std::string>>;

/// The other sagas of those aggregates of these sagas that are not shared.
StoredSagas sagas_around(const Deployment& deployment, const StoredSagas& sagas) {
  std::map<const Database*, std::set<StreamName>> streams;
  for (const auto& [id, events] : sagas)
    for (const auto& [database, event] : events)
      if (const auto* type = deployment.model.find_event(event.type); type != nullptr && !type->shared)
        streams[database].insert(event.stream);
  std::set<std::string> ids;
  for (const auto& [database, names] : streams) ids.merge(sagas_on(*database, names));
  std::erase_if(ids, [&](const std::string& id) { return sagas.contains(id); });
  StoredSagas around;
  load_sagas(deployment, std::move(ids), around);
  return around;
}

erasure::Referents referents_of(const Deployment& deployment, erasure::PersonalValues& values, const StoredSagas& sagas,
                                const StoredSagas& around) {
  erasure::Referents referents;
  for (const auto* some : {&sagas, &around})
    for (const auto& [id, events] : *some)
      for (const auto& stored : events)
        if (stored.event.stream.category != "supervision")
          referents.add(personal_event(deployment.model, stored, values.read(stored.event.type, stored.event.payload)));
  referents.resolve();
  return referents;
}

/// For each aggregate, the types of the first events of its sagas.
using FirstTypes = std::map<std::pair<const Database*, StreamName>, std::set<std::string>>;

FirstTypes first_types(const StoredSagas& sagas, const StoredSagas& around) {
  const auto place_in_saga = [](const StoredEvent& stored) {
    return std::pair(stored.event.stream.category == "supervision", stored.event.hops);
  };
  FirstTypes types;
  for (const auto* some : {&sagas, &around})
    for (const auto& [id, events] : *some) {
      const auto first = std::ranges::min_element(events, {}, place_in_saga);
      for (const auto& [database, event] : events) types[{database, event.stream}].insert(first->event.type);
    }
  return types;
}

bool has_one_reference(const erasure::PersonalValue& value) {
  return value.references.size() == 1 &&
         erasure::field_of(*value.references.begin()) + "=" != *value.references.begin();
}

/// Returns false if the saga has an owner, or no DIRECT value without a reference.
bool mark_if_unassigned(const Deployment& deployment, erasure::PersonalValues& values,
                        const std::vector<StoredEvent>& events, const erasure::References& of_saga,
                        const FirstTypes& firsts, References& references) {
  if (std::ranges::any_of(of_saga, erasure::is_owner_mark) ||
      std::ranges::all_of(events, [&](const StoredEvent& stored) {
        return std::ranges::all_of(values.read(stored.event.type, stored.event.payload).values, has_one_reference);
      }))
    return false;
  for (const auto& [database, event] : events)
    if (const auto* type = deployment.model.find_event(event.type); type != nullptr && !type->said_by_framework()) {
      references[database].insert(unassigned_with_type(event.type).text());
      // The command of another saga on the aggregate may have named its owner.
      if (!type->shared)
        for (const auto& first : firsts.at({database, event.stream}))
          references[database].insert(unassigned_with_type(first).text());
      if (!type->shared && is_text(event.stream.key))
        references[database].insert(unassigned_with_key(event.stream.key).text());
    }
  return true;
}

/// A row is in each database that loses events of the saga, so a backup of it has either the row or the events.
void add_to_index(const Database& database, const std::map<std::string, References>& sagas,
                  const std::set<std::string>& leaving_values, std::chrono::days lifetime) {
  Texts ids;
  Texts texts;
  Texts all;
  for (const auto& [id, references] : sagas) {
    all.push_back(id);
    if (const auto own = references.find(&database); own != references.end())
      for (const auto& text : own->second) {
        ids.push_back(id);
        texts.push_back(text);
      }
  }
  const std::string kept_until =
      "CASE WHEN saga_id IN (SELECT unnest($1::text[])) THEN 'infinity' ELSE CURRENT_DATE + $2::integer END";
  const auto lasting = postgres::array_of(Texts(leaving_values.begin(), leaving_values.end()));
  const auto days = std::to_string(lifetime.count());
  query(*database.store,
        "UPDATE quadrille.archived_sagas SET kept_until = " + kept_until + " WHERE saga_id = ANY ($3::text[])",
        {lasting, days, postgres::array_of(all)});
  query(*database.store,
        "INSERT INTO quadrille.archived_sagas AS a SELECT saga_id, array_agg(quadrille.fingerprint(reference)), " +
            kept_until +
            " FROM unnest($3::text[], $4::text[]) AS r (saga_id, reference) GROUP BY saga_id ON CONFLICT (saga_id) DO "
            "UPDATE SET refers_to = ARRAY(SELECT DISTINCT unnest(a.refers_to || excluded.refers_to))",
        {lasting, days, postgres::array_of(ids), postgres::array_of(texts)});
}

}  // namespace

bool needs_saga_for_erasure(const Deployment& deployment, const Event& event, const std::vector<StoredEvent>& saga) {
  erasure::PersonalValues values(*deployment.options.types);
  erasure::References references;
  for (const auto& stored : saga) {
    auto contents = values.read(stored.event.type, stored.event.payload);
    references.merge(stored.event.hops <= 1 ? erasure::with_owner_marks(contents) : contents.references);
  }
  if (std::erase_if(references, erasure::is_owner_mark) > 0 && references.size() == 1) return false;
  std::set<std::string> fields;
  for (const auto& reference : references) fields.insert(erasure::field_of(reference));
  return std::ranges::any_of(values.read(event.type, event.payload).values,
                             [&](const auto& value) { return fields.size() > 1 || !has_one_reference(value); });
}

std::map<std::string, erasure::References> archived_references(const Deployment& deployment,
                                                               const std::set<std::string>& saga_ids,
                                                               const erasure::References& people) {
  auto known = people;
  for (const auto& person : people) known.insert(erasure::owner_mark(erasure::field_of(person)));
  std::map<std::string, erasure::References> sagas;
  erasure::in_pieces(saga_ids, 1'000, [&](const Texts& piece) {
    for (const auto& [name, database] : deployment.databases)
      for (const auto& row :
           query(*database.store,
                 "SELECT DISTINCT saga_id, coalesce(k.text, '(unknown)=') FROM quadrille.archived_sagas CROSS JOIN "
                 "unnest(refers_to) AS r (fingerprint) LEFT JOIN unnest($2::text[]) AS k (text) ON "
                 "quadrille.fingerprint(k.text) = r.fingerprint WHERE saga_id = ANY ($1::text[])",
                 {postgres::array_of(piece), postgres::array_of(Texts(known.begin(), known.end()))}))
        sagas[row[0]].insert(row[1]);
  });
  return sagas;
}

std::set<std::string> archived_sagas_of(const Database& database, const erasure::Reference& reference) {
  const auto transaction = database.store->begin();
  query(*transaction, "SET LOCAL statement_timeout = 0");
  std::set<std::string> ids;
  for (const auto& row :
       query(*transaction,
             "SELECT saga_id FROM quadrille.archived_sagas WHERE (SELECT quadrille.fingerprint($1)) = ANY (refers_to)",
             {reference.text()}))
    ids.insert(row[0]);
  return ids;
}

void prepare_for_erasure(const Deployment& deployment, const StoredSagas& sagas,
                         const std::set<std::string>& leaving_values, std::chrono::days lifetime) {
  erasure::PersonalValues values(*deployment.options.types);
  const auto around = sagas_around(deployment, sagas);
  const auto referents = referents_of(deployment, values, sagas, around);
  const auto firsts = first_types(sagas, around);
  std::map<std::string, References> references;  // by saga id
  std::set<std::string> ids;
  std::set<std::string> unassigned;
  Texts unassigned_with_audit_rows;
  std::map<std::string, std::string> saga_by_name;
  for (const auto& [id, events] : sagas) {
    ids.insert(id);
    auto& indexed = references[id];
    for (const auto& stored : events) indexed.try_emplace(stored.database, referents.of_saga(id));
    if (mark_if_unassigned(deployment, values, events, referents.of_saga(id), firsts, indexed)) unassigned.insert(id);
    saga_by_name[id] = id;
    for (const auto& stored : events)
      for (auto& name : erasure::audit_names(stored.event)) saga_by_name[std::move(name)] = id;
  }
  for (const auto& entry : deployment.databases) {
    auto& store = *entry.second.store;
    add_to_index(entry.second, references, leaving_values, lifetime);
    erasure::in_pieces(ids, 1'000, [&](const Texts& piece) {
      query(store, "DELETE FROM quadrille.step_records WHERE saga_id = ANY ($1::text[])", {postgres::array_of(piece)});
    });
    std::map<std::string, Texts> positions;  // by saga id, of the rows that have no reference yet
    for (const auto& row : query(store, std::string("SELECT position, message_id, ") + erasure::saga_of_audit_row +
                                            " FROM quadrille.audit WHERE coalesce(cardinality(refers_to), 0) < 2"))
      for (const auto& name : {row[1], row[2]})
        if (const auto saga = saga_by_name.find(name); saga != saga_by_name.end())
          positions[saga->second].push_back(row[0]);
    for (const auto& [id, rows] : positions) {
      Texts all{id};
      std::ranges::remove_copy_if(referents.of_saga(id), std::back_inserter(all), erasure::is_owner_mark);
      if (unassigned.contains(id)) unassigned_with_audit_rows.push_back(id);
      query(store, "UPDATE quadrille.audit SET refers_to = $2::text[] WHERE position = ANY ($1::bigint[])",
            {postgres::array_of(rows), postgres::array_of(all)});
    }
  }
  for (const auto& [name, database] : deployment.databases)  // only the index leads to these rows, which stay for ever
    query(*database.store,
          "UPDATE quadrille.archived_sagas SET kept_until = 'infinity' WHERE saga_id = ANY ($1::text[])",
          {postgres::array_of(unassigned_with_audit_rows)});
}

}  // namespace quadrille::lifecycle
