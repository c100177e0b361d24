#include "operations/lifecycle/unassigned_sagas.hpp"

#include "postgres/array_text.hpp"
#include "quadrille/control/v1/history.pb.h"
#include "support/terminal/progress.hpp"

#include <algorithm>

namespace quadrille::lifecycle {
namespace {

/// The types of the events that the participant's commands with the reference field can record.
Texts outcomes_of_referring_commands(const contract::Participant& participant, erasure::PersonalValues& values) {
  Texts types;
  for (const auto& step : participant.steps)
    if (step.start == contract::Start::command && values.can_refer(step.input, false))
      std::ranges::copy(step.emits(), std::back_inserter(types));
  return types;
}

}  // namespace

void add_if_unassigned(erasure::PersonalValues& values, const std::vector<StoredEvent>& saga, UnassignedSagas& found) {
  const Event* first = nullptr;
  for (const auto& [database, event] : saga) {
    if (event.stream.category == "supervision") continue;
    if (values.referred_by(event).others) return;
    if ((first == nullptr || event.hops < first->hops) && values.erased(event)) first = &event;
  }
  if (first != nullptr) found.try_emplace(first->saga_id, *first).first->second.payload = std::string();
}

std::map<std::string, erasure::PersonalValues::Referred> referred_by_commands(const Deployment& deployment,
                                                                              erasure::PersonalValues& values,
                                                                              const std::set<std::string>& saga_ids) {
  std::map<std::string, erasure::PersonalValues::Referred> sagas;
  erasure::in_pieces(saga_ids, 500, [&](const Texts& piece) {
    for (const auto& [name, database] : deployment.databases)
      for (const auto& row :
           query(*database.store, "SELECT saga_id, record FROM quadrille.step_records WHERE saga_id = ANY ($1::text[])",
                 {postgres::array_of(piece)})) {
        control::v1::StepRecord record;
        if (!record.ParseFromString(postgres::from_bytea(row[1])) || !record.has_command()) continue;
        const auto* step = database.participant.find_step(record.step());
        if (step == nullptr || !values.can_refer(step->input, false)) continue;
        const auto referred = values.referred_by_command(step->input, record.command());
        sagas[row[0]].person |= referred.person;
        sagas[row[0]].others |= referred.others;
      }
  });
  return sagas;
}

UnassignedSagas sagas_of_expired_commands(const Deployment& deployment, const std::string& field) {
  constexpr std::uint64_t page = 5'000;
  const auto& pool = *deployment.options.types;
  UnassignedSagas found;
  if (std::ranges::none_of(deployment.model.events, [&](const auto& type) {
        return erasure::marks_in(pool.FindMessageTypeByName(type.first)).contains(v1::Field::DIRECT);
      }))
    return found;
  for (const auto& [name, database] : deployment.databases) {
    erasure::PersonalValues marks(pool, {field, ""});
    const auto types = outcomes_of_referring_commands(database.participant, marks);
    if (types.empty()) continue;
    const auto first = query_number(*database.store, "SELECT min(position) - 1 FROM quadrille.events");
    const auto last = query_number(*database.store, "SELECT max(position) FROM quadrille.events");
    terminal::Progress progress("commands of " + name, last, first);
    for (auto after = first; after < last; after += page) {
      erasure::PersonalValues values(pool, {field, ""});  // it remembers texts, so each page has its own
      std::set<std::string> ids;
      // A type that has the field now may have been recorded without it.
      for (const auto& event : erasure::select_events(
               *database.store->begin(), "position > $1::bigint AND position <= $2::bigint AND type = ANY ($3::text[])",
               {std::to_string(after), std::to_string(after + page), postgres::array_of(types)}))
        if (!values.referred_by(event).others) ids.insert(event.saga_id);
      for (const auto& [id, referred] : referred_by_commands(deployment, values, ids)) ids.erase(id);
      StoredSagas sagas;
      load_sagas(deployment, std::move(ids), sagas);
      for (const auto& [id, events] : sagas) add_if_unassigned(values, events, found);
      deployment.pace(std::min(page, last - after));
      progress.at(std::min(last, after + page));
    }
  }
  return found;
}

}  // namespace quadrille::lifecycle
