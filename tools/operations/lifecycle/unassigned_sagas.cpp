#include "operations/lifecycle/unassigned_sagas.hpp"

#include "operations/lifecycle/archived_traces.hpp"
#include "postgres/array_text.hpp"
#include "quadrille/control/v1/history.pb.h"
#include "support/terminal/progress.hpp"

#include <algorithm>

namespace quadrille::lifecycle {
namespace {

/// True if the type has the field outside every list. It then names whom the whole message is about, and not a guest.
bool can_name_owner(const google::protobuf::Descriptor& type, const std::string& name,
                    std::set<const google::protobuf::Descriptor*> enclosing = {}) {
  if (!enclosing.insert(&type).second) return false;
  for (int i = 0; i < type.field_count(); ++i)
    if (const auto& field = *type.field(i);
        field.message_type() == nullptr
            ? field.name() == name
            : !field.is_repeated() && can_name_owner(*field.message_type(), name, enclosing))
      return true;
  return false;
}

/// The events that the participant's commands with the reference field can record.
class CommandOutcomes {
 public:
  CommandOutcomes(const google::protobuf::DescriptorPool& pool, const contract::Participant& participant,
                  const std::string& field)
      : values_(pool, {field, ""}) {
    for (const auto& step : participant.steps) {
      if (step.start != contract::Start::command || !values_.can_refer(step.input, false)) continue;
      for (const auto& type : step.emits()) {
        types_.push_back(type);
        if (can_name_owner(*pool.FindMessageTypeByName(step.input), field)) with_owner_.insert(type);
      }
    }
  }

  [[nodiscard]] const Texts& types() const { return types_; }

  /// True if the event has a reference that can stand for that of the command which has recorded `outcome`.
  bool has_reference(Event event, const std::string& outcome) {
    if (const auto message = values_.parse(event.type, event.payload); message && with_owner_.contains(outcome)) {
      erasure::clear_guests(*message, values_.reference().field);
      event.payload = message->SerializeAsString();
    }
    return values_.referred_by(event).others;
  }

 private:
  erasure::PersonalValues values_;
  Texts types_;
  std::set<std::string> with_owner_;
};

}  // namespace

void add_if_unassigned(erasure::PersonalValues& values, const std::vector<StoredEvent>& saga, UnassignedSagas& found) {
  const Event* first = nullptr;
  for (const auto& [database, event] : saga) {
    if (event.stream.category == "supervision") continue;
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
    CommandOutcomes outcomes(pool, database.participant, field);
    if (outcomes.types().empty()) continue;
    const auto first = query_number(*database.store, "SELECT min(position) - 1 FROM quadrille.events");
    const auto last = query_number(*database.store, "SELECT max(position) FROM quadrille.events");
    terminal::Progress progress("commands of " + name, last, first);
    for (auto after = first; after < last; after += page) {
      std::map<std::string, std::string> outcome_of;  // by saga id
      std::set<std::string> ids;
      // A type that has the field now may have been recorded without it.
      for (const auto& event : erasure::select_events(
               *database.store->begin(), "position > $1::bigint AND position <= $2::bigint AND type = ANY ($3::text[])",
               {std::to_string(after), std::to_string(after + page), postgres::array_of(outcomes.types())}))
        if (!outcomes.has_reference(event, event.type)) {
          ids.insert(event.saga_id);
          outcome_of[event.saga_id] = event.type;
        }
      erasure::PersonalValues commands(pool, {field, ""});
      for (const auto& [id, referred] : referred_by_commands(deployment, commands, ids)) ids.erase(id);
      StoredSagas sagas;
      load_sagas(deployment, std::move(ids), sagas);
      for (const auto& [id, events] : sagas) {
        const auto& outcome = outcome_of.at(id);
        const auto refers = [&](const StoredEvent& stored) { return outcomes.has_reference(stored.event, outcome); };
        if (std::ranges::any_of(events, refers)) continue;
        erasure::PersonalValues values(pool, {field, ""});
        for (const auto& stored : events) values.learn(stored.event);
        add_if_unassigned(values, events, found);
      }
      deployment.pace(std::min(page, last - after));
      progress.at(std::min(last, after + page));
    }
    for (const auto& type : outcomes.types())
      for (const auto& id : archived_sagas_of(database, unassigned_with_type(type)))
        found.try_emplace(id, Event{.type = type, .saga_id = id});
  }
  return found;
}

}  // namespace quadrille::lifecycle
