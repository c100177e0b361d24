#include "operations/recover/returned_values.hpp"

#include "core/time_text.hpp"
#include "core/uuid.hpp"
#include "postgres/array_text.hpp"

#include <algorithm>

namespace quadrille::recover {
namespace {

std::set<std::string> sagas_with_copies(const Database& database, const std::set<std::string>& values,
                                        TimePoint after) {
  postgres::ArrayText array;
  for (const auto& value : values) array.add_bytes(value);
  std::set<std::string> ids;
  for (const auto& row : query(
           *database.store,
           "SELECT DISTINCT saga_id FROM (SELECT saga_id, payload FROM quadrille.events WHERE recorded_at > "
           "$2::timestamptz UNION ALL SELECT saga_id, request || coalesce(answer, '') FROM quadrille.calls WHERE "
           "started_at > $2 UNION ALL SELECT saga_id, trigger FROM quadrille.arrivals WHERE arrived_at > $2 UNION ALL "
           "SELECT saga_id, record FROM quadrille.step_records WHERE recorded_at > $2) AS later WHERE EXISTS (SELECT "
           "FROM unnest($1::bytea[]) AS value WHERE position(value IN payload) > 0)",
           {array.str(), to_rfc3339(after)}))
    ids.insert(row[0]);
  const auto add_if_copy = [&](const std::string&, const WaitingMessage& pending) {
    const auto occurs = [&](const std::string& value) {
      return pending.message.payload.find(value) != std::string::npos;
    };
    if (pending.first_failed_at > after && std::ranges::any_of(values, occurs)) ids.insert(erasure::saga_of(pending));
  };
  erasure::for_each_pending(*database.store->begin(), database.participant.name, add_if_copy);
  return ids;
}

}  // namespace

void ReturnedValues::add(const Event& event) {
  const auto places = decisions_.places_in(event);
  if (places.empty()) return;
  for (const auto& value : values_.read(event.type, event.payload).values) {
    if (!places.contains(value.place) || !value.is_distinctive()) continue;
    for (const auto& entry : decisions_.of(event.saga_id)) {
      auto& person = people_.try_emplace(entry.first.reference, Person{entry.first.until, {}}).first->second;
      person.erased_at = std::min(person.erased_at, entry.first.until);
      person.values.insert(value.content);
    }
  }
}

bool ReturnedValues::review_copies(const Database* keeper) {
  for (const auto& [reference, person] : people_)
    for (const auto& [name, database] : deployment_.databases)
      for (const auto& id : sagas_with_copies(database, person.values, person.erased_at)) {
        if (!listed_.emplace(reference, id).second) continue;
        const auto reason =
            "it has a value that was erased and then restored; after this review, repeat `quadrille "
            "erase --reference " +
            reference + "`, which also erases the person's later sagas";
        deployment_.print(std::string("saga ").append(id).append(": ").append(reason));
        if (deployment_.options.apply)
          query(*(keeper != nullptr ? keeper : &database)->store,
                "INSERT INTO quadrille.unproven VALUES ($1::uuid, 0, $2, 'erasure', $3, '{}')",
                {new_uuid(), id, reason});
      }
  return listed_.empty();
}

}  // namespace quadrille::recover
