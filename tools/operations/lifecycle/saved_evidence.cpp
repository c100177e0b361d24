#include "operations/lifecycle/saved_evidence.hpp"

#include "operations/erasure/row_erasure.hpp"
#include "postgres/array_text.hpp"

#include <nlohmann/json.hpp>

namespace quadrille::lifecycle {

void load_evidence(Evidence& evidence) {
  for (const auto& [name, database] : evidence.deployment.databases) {
    const auto transaction = database.store->begin();
    erasure::require_owner(*transaction, name);
    for (const auto& person : evidence.people)
      for (const auto& row :
           query(*transaction, "SELECT event_id, erased_values FROM quadrille.erasure_evidence WHERE reference = $1",
                 {person}))
        for (const auto& value : nlohmann::json::from_cbor(postgres::from_bytea(row[1])))
          evidence.erased[row[0]].push_back({.place = value.at("place"),
                                             .field = value.at("field"),
                                             .content = value.at("content"),
                                             .is_string = value.at("is_string")});
  }
}

void save_evidence(Transaction& transaction, const Database& database, const Evidence& evidence,
                   const PersonSearch& person) {
  Texts ids;
  Texts records;
  for (const auto& [saga_id, events] : person.sagas()) {
    auto decision = person.assessment().decision(saga_id);
    for (const auto& [holder, event] : events) {
      const auto& places = decision.events[event.id];
      if (holder != &database || places.empty()) continue;
      auto values = nlohmann::json::array();
      for (const auto& value : evidence.contents.at(event.id).values)
        if (places.contains(value.place))
          values.push_back({{"place", value.place},
                            {"field", value.field},
                            {"content", value.content},
                            {"is_string", value.is_string}});
      std::string bytes;
      nlohmann::json::to_cbor(values, bytes);
      ids.push_back(event.id);
      records.push_back(postgres::to_bytea(bytes));
    }
  }
  query(transaction,
        "INSERT INTO quadrille.erasure_evidence SELECT $1::text, id, record::bytea FROM unnest($2::text[], $3::text[]) "
        "AS s (id, record) EXCEPT TABLE quadrille.erasure_evidence",
        {person.reference().text(), postgres::array_of(ids), postgres::array_of(records)});
}

void delete_evidence(const Evidence& evidence) {
  for (const auto& [name, database] : evidence.deployment.databases)
    for (const auto& person : evidence.people)
      query(*database.store, "DELETE FROM quadrille.erasure_evidence WHERE reference = $1", {person});
}

}  // namespace quadrille::lifecycle
