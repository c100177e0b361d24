#include "operations/recover/returned_values.hpp"

#include "core/key.hpp"
#include "core/time_text.hpp"
#include "core/uuid.hpp"
#include "postgres/array_text.hpp"

#include <algorithm>

namespace quadrille::recover {

void ReturnedValues::add(const Event& event) {
  const auto places = decisions_.places_in(event);
  if (places.empty()) return;
  for (const auto& value : values_.read(event.type, event.payload).values) {
    if (!places.contains(value.place)) continue;
    for (const auto& entry : decisions_.of(event.saga_id)) {
      auto& person = people_.try_emplace(entry.first.reference, Person{entry.first.until}).first->second;
      person.erased_at = std::min(person.erased_at, entry.first.until);
      person.sagas.insert(event.saga_id);
      person.keys.insert(event.stream.key);
      person.values.insert(value.content);
      if (value.is_distinctive()) person.texts.insert(value.content);
    }
  }
}

std::set<std::string> ReturnedValues::sagas_with_copies(const Database& database, const std::string& reference,
                                                        const Person& person) {
  const auto sagas = postgres::array_of(Texts(person.sagas.begin(), person.sagas.end()));
  const auto since = to_rfc3339(person.erased_at);
  const auto is_copy = [&](const erasure::PersonalValue& value) {
    const auto is_part = [&](const std::string& text) { return value.content.find(text) != std::string::npos; };
    return !erasure::name_another(value.references, reference) &&
           (person.values.contains(value.content) || std::ranges::any_of(person.texts, is_part));
  };
  std::set<std::string> ids;
  for (const auto& event : erasure::select_events(
           *database.store->begin(),
           "recorded_at > $1::timestamptz AND (saga_id = ANY ($2::text[]) OR key = ANY ($3::text[]))",
           {since, sagas, postgres::array_of(Texts(person.keys.begin(), person.keys.end()))}))
    if (std::ranges::any_of(values_.read(event.type, event.payload).values, is_copy)) ids.insert(event.saga_id);
  postgres::ArrayText keys;
  for (const auto& key : person.keys) keys.add(index_key(key));
  postgres::ArrayText values;
  for (const auto& value : person.values) values.add_bytes(value);
  // These sagas had ended, so whatever they have done since follows from the restore.
  for (const auto& row : query(
           *database.store,
           "SELECT saga_id FROM (SELECT saga_id, started_at AS at FROM quadrille.calls UNION ALL SELECT saga_id, "
           "arrived_at FROM quadrille.arrivals UNION ALL SELECT saga_id, recorded_at FROM quadrille.step_records) AS "
           "steps WHERE saga_id = ANY ($2::text[]) AND at > $1::timestamptz UNION SELECT saga_id FROM quadrille.calls "
           "WHERE started_at > $1 AND aggregate = ANY ($3::text[]) AND EXISTS (SELECT FROM unnest($4::bytea[]) AS "
           "value WHERE position(value IN request) > 0)",
           {since, sagas, keys.str(), values.str()}))
    ids.insert(row[0]);
  const auto add_if_later = [&](const std::string&, const WaitingMessage& pending) {
    const auto id = erasure::saga_of(pending);
    if (pending.first_failed_at > person.erased_at && person.sagas.contains(id)) ids.insert(id);
  };
  erasure::for_each_pending(*database.store->begin(), database.participant.name, add_if_later);
  return ids;
}

bool ReturnedValues::is_accepted(const std::string& saga_id, const std::string& reason) const {
  return std::ranges::any_of(deployment_.databases, [&](const auto& entry) {
    return !query(*entry.second.store, "SELECT 1 FROM quadrille.audit WHERE act = 'accept' AND why = $1",
                  {"erasure of saga " + saga_id + ": " + reason})
                .empty();
  });
}

bool ReturnedValues::review_copies(const Database* keeper) {
  for (const auto& [reference, person] : people_)
    for (const auto& [name, database] : deployment_.databases)
      for (const auto& id : sagas_with_copies(database, reference, person)) {
        const auto reason =
            "it may have a value that was erased and then restored; after this review, repeat `quadrille "
            "erase --reference " +
            reference + "`, which also erases the person's later sagas";
        if (is_accepted(id, reason) || !listed_.emplace(reference, id).second) continue;
        deployment_.print(std::string("saga ").append(id).append(": ").append(reason));
        if (deployment_.options.apply)
          query(*(keeper != nullptr ? keeper : &database)->store,
                "INSERT INTO quadrille.unproven VALUES ($1::uuid, 0, $2, 'erasure', $3, '{}')",
                {new_uuid(), id, reason});
      }
  return listed_.empty();
}

}  // namespace quadrille::recover
