#include "operations/lifecycle/archived_traces.hpp"

#include "core/utf8.hpp"
#include "operations/erasure/row_erasure.hpp"
#include "postgres/array_text.hpp"

#include <algorithm>

namespace quadrille::lifecycle {
namespace {

/// By the database whose events have them, as FIELD=VALUE.
using References = std::map<const Database*, std::set<std::string>>;
using Histories = std::map<const Database*, std::map<StreamName, std::set<std::string>>>;

std::string field_of(const std::string& reference) { return reference.substr(0, reference.find('=')); }

/// The fields that have several values.
std::set<std::string> ambiguous_fields(const References& references) {
  std::map<std::string, std::string> first;
  std::set<std::string> fields;
  for (const auto& [database, texts] : references)
    for (const auto& text : texts)
      if (first.try_emplace(field_of(text), text).first->second != text) fields.insert(field_of(text));
  return fields;
}

References own_references(erasure::PersonalValues& values, const std::vector<StoredEvent>& events) {
  References references;
  for (const auto& [database, event] : events) references[database].merge(values.references_in(event));
  return references;
}

/// True if each of the references, if there is any, is only that of a guest in the saga.
bool lacks_owner(const Deployment& deployment, const std::vector<StoredEvent>& saga, const References& references) {
  for (const auto& [database, texts] : references)
    for (const auto& text : texts) {
      const auto field = field_of(text);
      erasure::PersonalValues values(*deployment.options.types, {field, text.substr(field.size() + 1)});
      for (const auto& stored : saga) values.learn(stored.event);
      if (!values.is_only_a_guest(saga.front().event.saga_id)) return false;
    }
  return true;
}

/// The references in all events of the sagas' aggregates that are not shared.
Histories read_histories(const Deployment& deployment, erasure::PersonalValues& values, const StoredSagas& sagas) {
  constexpr std::size_t streams_per_query = 1'000;
  Histories histories;
  for (const auto& [id, events] : sagas)
    for (const auto& [database, event] : events)
      if (const auto* type = deployment.model.find_event(event.type); type != nullptr && !type->shared)
        histories[database][event.stream];
  for (auto& [database, streams] : histories)
    for (auto next = streams.begin(); next != streams.end();) {
      std::vector<StreamName> names;
      for (; next != streams.end() && names.size() < streams_per_query; ++next) names.push_back(next->first);
      for (const auto& [stream, history] : database->store->begin()->events().load(names))
        for (const auto& event : history) streams[stream].merge(values.references_in(event));
    }
  return histories;
}

/// A later saga on an aggregate need not repeat the reference. That of the other sagas counts if it is the only one.
References references_of(erasure::PersonalValues& values, const std::vector<StoredEvent>& events,
                         Histories& histories) {
  auto references = own_references(values, events);
  auto nearby = references;
  for (const auto& [database, event] : events) {
    const auto& texts = histories[database][event.stream];
    nearby[database].insert(texts.begin(), texts.end());
  }
  const auto ambiguous = ambiguous_fields(nearby);
  for (const auto& [database, texts] : nearby)
    for (const auto& text : texts)
      if (!ambiguous.contains(field_of(text))) references[database].insert(text);
  return references;
}

/// Returns false if the saga names its owner or has no DIRECT value without a reference.
bool mark_if_unassigned(const Deployment& deployment, erasure::PersonalValues& values,
                        const std::vector<StoredEvent>& events, References& references) {
  if (!lacks_owner(deployment, events, references) || std::ranges::none_of(events, [&](const StoredEvent& stored) {
        return values.has_unassigned_value(stored.event);
      }))
    return false;
  for (const auto& [database, event] : events)
    if (const auto* type = deployment.model.find_event(event.type); type != nullptr && !type->said_by_framework()) {
      references[database].insert(unassigned_with_type(event.type).text());
      if (!type->shared && is_text(event.stream.key))
        references[database].insert(unassigned_with_key(event.stream.key).text());
    }
  return true;
}

/// A row is in the database that loses the references, so a backup of it has either the row or the events.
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

bool needs_saga_for_erasure(const Deployment& deployment, const Event& event, const std::vector<StoredEvent>& saga,
                            bool has_references) {
  erasure::PersonalValues values(*deployment.options.types, {});
  const auto references = own_references(values, saga);
  if (lacks_owner(deployment, saga, references)) return has_references && values.has_unassigned_value(event);
  return std::ranges::any_of(ambiguous_fields(references), [&](const std::string& field) {
    return erasure::PersonalValues(*deployment.options.types, {field, ""}).has_unassigned_value(event);
  });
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
  erasure::PersonalValues values(*deployment.options.types, {});
  auto histories = read_histories(deployment, values, sagas);
  std::map<std::string, References> references;  // by saga id
  std::set<std::string> ids;
  std::set<std::string> unassigned;
  Texts unassigned_with_audit_rows;
  std::map<std::string, std::string> saga_by_name;
  for (const auto& [id, events] : sagas) {
    ids.insert(id);
    references[id] = references_of(values, events, histories);
    if (mark_if_unassigned(deployment, values, events, references[id])) unassigned.insert(id);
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
      if (unassigned.contains(id))
        unassigned_with_audit_rows.push_back(id);
      else
        for (const auto& [database, texts] : references.at(id)) all.insert(all.end(), texts.begin(), texts.end());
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
