#include "operations/lifecycle/unassigned_sagas.hpp"

#include "operations/lifecycle/archived_traces.hpp"
#include "operations/lifecycle/surroundings.hpp"
#include "postgres/array_text.hpp"
#include "support/terminal/progress.hpp"

#include <algorithm>

namespace quadrille::lifecycle {
namespace {

bool has_direct_field(const Deployment& deployment, const std::string& type) {
  return erasure::marks_in(deployment.options.types->FindMessageTypeByName(type)).contains(v1::Field::DIRECT);
}

class ExpiredCommands {
 public:
  ExpiredCommands(const Deployment& deployment, std::string field)
      : deployment_(deployment), field_(std::move(field)), values_(*deployment.options.types) {}

  void search(const Database& database, UnassignedSagas& found) {
    constexpr std::uint64_t page = 5'000;
    const auto types = outcomes_of(database.participant);
    if (types.empty()) return;
    const auto first = query_number(*database.store, "SELECT min(position) - 1 FROM quadrille.events");
    const auto last = query_number(*database.store, "SELECT max(position) FROM quadrille.events");
    terminal::Progress progress("commands of " + database.participant.name, last, first);
    for (auto after = first; after < last; after += page) {
      std::set<std::string> ids;
      std::map<std::string, Event> with_direct_command;  // by saga id
      // A type that has the field now may have been recorded without it.
      for (const auto& event : erasure::select_events(
               *database.store->begin(), "position > $1::bigint AND position <= $2::bigint AND type = ANY ($3::text[])",
               {std::to_string(after), std::to_string(after + page), postgres::array_of(types)}))
        if (!has_reference(event)) {
          ids.insert(event.saga_id);
          if (event.hops <= 1 && of_direct_commands_.contains(event.type)) with_direct_command[event.saga_id] = event;
        }
      for (const auto& [id, references] : references_of_commands(deployment_, values_, {field_}, ids)) {
        with_direct_command.erase(id);
        if (erasure::name_another(references, anybody())) ids.erase(id);
      }
      add_if_called(database, with_direct_command, found);
      examine(ids, found);
      deployment_.pace(std::min(page, last - after));
      progress.at(std::min(last, after + page));
    }
    for (const auto& type : types)
      for (const auto& id : archived_sagas_of(database, unassigned_with_type(type)))
        found.try_emplace(id, UnassignedSaga{.type = type});
  }

 private:
  /// A person whom no event names.
  [[nodiscard]] std::string anybody() const { return field_ + "=(anybody)"; }

  /// The events that the participant's commands with the field can record.
  Texts outcomes_of(const contract::Participant& participant) {
    Texts types;
    for (const auto& step : participant.steps) {
      if (step.start != contract::Start::command || !values_.can_refer(step.input, field_, false)) continue;
      for (const auto& type : step.emits()) {
        types.push_back(type);
        if (has_direct_field(deployment_, step.input)) of_direct_commands_.insert(type);
        if (deployment_.options.types->FindMessageTypeByName(step.input)->FindFieldByName(field_) != nullptr)
          with_owner_.insert(type);
      }
    }
    return types;
  }

  /// True if the event has a reference that can stand for that of its command. A guest's does not stand for an owner's.
  bool has_reference(const Event& event) {
    const auto contents = values_.read(event.type, event.payload);
    return erasure::name_another(with_owner_.contains(event.type) ? contents.top_level : contents.references,
                                 anybody());
  }

  /// A call can have a value of the command that no event has, and outlasts the command's step record.
  static void add_if_called(const Database& database, const std::map<std::string, Event>& outcomes,
                            UnassignedSagas& found) {
    Texts ids;
    for (const auto& outcome : outcomes) ids.push_back(outcome.first);
    for (const auto& row :
         query(*database.store,
               "SELECT saga_id FROM quadrille.calls WHERE saga_id = ANY ($1::text[]) AND (request <> '' "
               "OR answer <> '')",
               {postgres::array_of(ids)})) {
      const auto& event = outcomes.at(row[0]);
      found.try_emplace(row[0], UnassignedSaga{event.type, event.stream.key, event.hops, {"its calls"}});
    }
  }

  /// By saga id: the saga with an expired command whose owner it has, or takes from an aggregate.
  using Origins = std::map<std::string, std::string>;

  /// Lists each of these sagas that has a value without an owner, or passes its unknown owner on to a saga that has.
  void examine(const std::set<std::string>& ids, UnassignedSagas& found) {
    UnassignedSagas names;
    Origins origins;
    for (const auto& id : ids) origins[id] = id;
    for (auto next = ids; !next.empty();)
      erasure::in_pieces(std::exchange(next, {}), 5'000, [&](const Texts& piece) {
        StoredSagas sagas;
        load_sagas(deployment_, {piece.begin(), piece.end()}, sagas);
        std::map<const Database*, std::map<StreamName, std::string>> reached;  // with the origin
        for (const auto& [id, events] : sagas) {
          const auto& origin = origins.at(id);
          if (has_owner(events, origin == id)) continue;
          for (const auto& [database, event] : events) {
            if (event.stream.category == "supervision") continue;
            if (origin == id) names[id].name_after(event);
            const auto* type = deployment_.model.find_event(event.type);
            if (event.version == 1 || (type != nullptr && !type->shared)) reached[database][event.stream] = origin;
          }
          if (auto saga = with_values(id, events); !saga.fields.empty())
            found.try_emplace(origin, origin == id ? saga : names.at(origin)).first->second.fields.merge(saga.fields);
        }
        for (auto& [database, streams] : reached) {
          remove_owned(*database, streams, sagas);
          for (const auto& [id, origin] : other_sagas(*database, streams))
            if (origins.try_emplace(id, origin).second) next.insert(id);
        }
      });
  }

  /// Of a command that has the field in a part only, that part stands for the owner.
  bool has_owner(const std::vector<StoredEvent>& events, bool command_has_field) {
    return std::ranges::any_of(events, [&](const StoredEvent& stored) {
      const auto& event = stored.event;
      return event.hops <= 1 &&
             (command_has_field ? has_reference(event)
                                : erasure::name_another(values_.read(event.type, event.payload).top_level, anybody()));
    });
  }

  /// Removes the aggregates that a saga with a recorded owner has opened.
  void remove_owned(const Database& database, std::map<StreamName, std::string>& streams, const StoredSagas& loaded) {
    const auto rows =
        query(*database.store,
              "SELECT saga_id, category, key FROM quadrille.events WHERE (category, key) IN (SELECT * FROM "
              "unnest($1::text[], $2::text[])) AND version = 1",
              columns_of(streams));
    std::set<std::string> ids;
    for (const auto& row : rows)
      if (!loaded.contains(row[0])) ids.insert(row[0]);
    StoredSagas openers;
    load_sagas(deployment_, std::move(ids), openers);
    for (const auto& row : rows)
      if (has_owner((loaded.contains(row[0]) ? loaded : openers).at(row[0]), false)) streams.erase({row[1], row[2]});
  }

  static Texts columns_of(const std::map<StreamName, std::string>& streams) {
    std::vector<StreamName> names;
    names.reserve(streams.size());
    for (const auto& entry : streams) names.push_back(entry.first);
    return postgres::columns_of(names);
  }

  UnassignedSaga with_values(const std::string& id, const std::vector<StoredEvent>& stored) {
    std::vector<erasure::PersonalEvent> events;
    for (const auto& one : stored)
      events.push_back(personal_event(deployment_.model, one, values_.read(one.event.type, one.event.payload)));
    erasure::Referents referents;
    referents.add_to_saga(id, {anybody()});
    const auto verdicts = erasure::judge(events, referents, {anybody(), {anybody()}}, {});
    UnassignedSaga saga;
    for (std::size_t i = 0; i < events.size(); ++i)
      if (auto fields = undecided_fields(events[i], verdicts.at(events[i].id)); !fields.empty()) {
        saga.name_after(stored[i].event);
        saga.fields.merge(fields);
      }
    return saga;
  }

  /// Leaves out the sagas that search() finds by their own command, and those that only pass a shared aggregate.
  Origins other_sagas(const Database& database, const std::map<StreamName, std::string>& streams) {
    Texts passing;
    for (const auto& [name, type] : deployment_.model.events)
      if (type.shared && !has_direct_field(deployment_, name)) passing.push_back(name);
    auto parameters = columns_of(streams);
    auto with_owner = outcomes_of(database.participant);
    std::erase_if(with_owner, [this](const std::string& type) { return !with_owner_.contains(type); });
    parameters.push_back(postgres::array_of(with_owner));
    parameters.push_back(postgres::array_of(passing));
    Origins origins;
    for (const auto& row :
         query(*database.store,
               "SELECT DISTINCT saga_id, category, key FROM quadrille.events WHERE (category, key) IN (SELECT * FROM "
               "unnest($1::text[], $2::text[])) AND type <> ALL (CASE WHEN hops <= 1 THEN $3::text[] "
               "ELSE $4::text[] END)",
               parameters))
      origins[row[0]] = streams.at({row[1], row[2]});
    return origins;
  }

  const Deployment& deployment_;
  const std::string field_;
  erasure::PersonalValues values_;
  std::set<std::string> with_owner_;          ///< outcomes of commands that have the field at the top level
  std::set<std::string> of_direct_commands_;  ///< outcomes of commands that have a DIRECT field
};

}  // namespace

void UnassignedSaga::name_after(const Event& event) {
  if (event.hops >= hops) return;
  type = event.type;
  key = event.stream.key;
  hops = event.hops;
}

std::set<std::string> undecided_fields(const erasure::PersonalEvent& event,
                                       const std::vector<erasure::Verdict>& verdicts) {
  std::set<std::string> fields;
  for (std::size_t i = 0; i < verdicts.size(); ++i)
    if (verdicts[i] == erasure::Verdict::undecided) fields.insert(event.contents.values[i].field);
  return fields;
}

UnassignedSagas sagas_of_expired_commands(const Deployment& deployment, const std::string& field) {
  UnassignedSagas found;
  const auto is_personal = [&](const std::string& type) { return has_direct_field(deployment, type); };
  const auto has_personal_input = [&](const contract::Participant& participant) {
    return std::ranges::any_of(participant.steps, [&](const auto& step) { return is_personal(step.input); });
  };
  if (std::ranges::none_of(deployment.model.events, [&](const auto& type) { return is_personal(type.first); }) &&
      std::ranges::none_of(deployment.model.participants, has_personal_input))
    return found;
  ExpiredCommands commands(deployment, field);
  for (const auto& [name, database] : deployment.databases) commands.search(database, found);
  return found;
}

}  // namespace quadrille::lifecycle
