#include "operations/lifecycle/person_search.hpp"

#include "core/envelope.hpp"
#include "core/key.hpp"
#include "operations/erasure/row_erasure.hpp"
#include "operations/lifecycle/archived_traces.hpp"
#include "postgres/array_text.hpp"
#include "quadrille/control/v1/history.pb.h"
#include "runtime/common/import_headers.hpp"
#include "runtime/steps/erased.hpp"
#include "runtime/steps/exports.hpp"
#include "support/terminal/progress.hpp"

#include <algorithm>

namespace quadrille::lifecycle {
namespace {

/// The statement continues after the values $1 and $2 of its first two columns.
void for_each_row(const Database& database, const std::string& statement, Texts parameters,
                  const std::function<void(const Texts&)>& take) {
  for (parameters.insert(parameters.begin(), {"", "0"});;) {
    const auto transaction = database.store->begin();
    query(*transaction, "SET LOCAL statement_timeout = 0");
    const auto rows = query(*transaction, statement + " ORDER BY 1, 2 LIMIT 2000", parameters);
    if (rows.empty()) return;
    std::ranges::for_each(rows, take);
    std::copy_n(rows.back().begin(), 2, parameters.begin());
  }
}

/// Passes the saga id of each command in the call records that meet the condition, and whom it refers to.
void for_each_called_command(const Database& database, erasure::PersonalValues& values, const std::string& condition,
                             const std::string& parameter,
                             const std::function<void(const std::string&, erasure::PersonalValues::Referred)>& take) {
  for_each_row(database,
               "SELECT saga_id, name, sent, step FROM (SELECT *, coalesce(nullif(command, ''), ended_command) AS sent "
               "FROM quadrille.calls) AS c WHERE (saga_id, name) > ($1, $2) AND sent <> '' AND " +
                   condition,
               {parameter}, [&](const Texts& row) {
                 const auto* step = database.participant.find_step(row[3]);
                 control::v1::StoredCommand command;
                 if (command.ParseFromString(postgres::from_bytea(row[2])))
                   take(row[0], values.referred_by_command(step == nullptr ? "" : step->input, command.payload()));
               });
}

bool is_of_supervision(const StoredEvent& stored) { return stored.event.stream.category == "supervision"; }

bool is_on_shared_aggregate(const contract::Model& model, const Event& event) {
  const auto* type = model.find_event(event.type);
  return type == nullptr || type->shared;
}

}  // namespace

PersonSearch::PersonSearch(const Deployment& deployment, erasure::Reference reference, const Texts& all)
    : deployment_(deployment), values_(*deployment.options.types, std::move(reference), {all.begin(), all.end()}) {
  for (const auto& [name, type] : deployment.model.events)
    if (!values_.can_refer(name)) other_types_.push_back(name);
  bool is_marked = other_types_.size() < deployment.model.events.size();
  for (const auto& participant : deployment.model.participants)
    for (const auto& step : participant.steps) is_marked |= values_.can_refer(step.input);
  if (!is_marked)
    throw Error(Disposition::stop, "no event or command has a field " + values_.reference().field +
                                       " with the mark [(quadrille.v1.field).pii = INDIRECT]");
}

void PersonSearch::update() {
  for (const auto& [name, database] : deployment_.databases) {
    search_events(database);
    search_commands(database);
    // An interrupted erasure has deleted the commands that led to a saga, but has audited the saga with that.
    for (const auto& row : query(*database.store, "SELECT message_id FROM quadrille.audit WHERE act = $1",
                                 {std::string(runtime::erase_action) + values_.reference().text()}))
      if (row[0] != no_saga) ids_.insert(erasure::read_audited_saga(row[0], values_));
    archived_.merge(archived_sagas_of(database, values_.reference()));  // last, because an expiry may be running
  }
  ids_.insert(archived_.begin(), archived_.end());
  sagas_.clear();
  load_sagas(deployment_, ids_, sagas_);
  for (const auto& [id, events] : sagas_)
    if (events.empty() && values_.is_claimed(id)) archived_.insert(id);
  learn_values();
  follow_aggregates();
  for (const auto& [name, database] : deployment_.databases) search_failed_commands(database);
  // Audit rows outlive the index of archived sagas. They are erased too, and that erasure is audited under this name.
  if (sagas_.empty()) sagas_.try_emplace(no_saga);
  learn_values();
  for (const auto& [id, events] : sagas_) {
    if (!values_.is_only_a_guest(id)) continue;
    erasure::PersonalValues as_owner(*deployment_.options.types, values_.reference());
    as_owner.claim(id);
    auto remains = events;
    for (auto& [database, event] : remains) {
      as_owner.learn(event);
      event.payload = values_.erased(event).value_or(event.payload);
    }
    add_if_unassigned(as_owner, remains, unassigned_);
  }
}

void PersonSearch::assign(const std::string& saga_id) {
  ids_.insert(saga_id);
  values_.claim(saga_id);
}

void PersonSearch::learn_values() {
  for (const auto& [id, events] : sagas_)
    for (const auto& stored : events) values_.learn(stored.event);
}

void PersonSearch::search_events(const Database& database) {
  constexpr std::uint64_t page = 20'000;
  auto& store = *database.store;
  const auto& name = database.participant.name;
  // Events above the settled position are searched again next time, because an earlier one may still commit.
  const auto settled = query_number(store, "SELECT quadrille.settled_position()");
  const auto last = query_number(store, "SELECT max(position) FROM quadrille.events");
  const auto first = query_number(store, "SELECT min(position) - 1 FROM quadrille.events");
  terminal::Progress progress("events of " + name, last, std::max(first, searched_[name]));
  for (auto after = std::max(first, searched_[name]); after < last; after += page) {
    for (const auto& event :
         erasure::select_events(*store.begin(),
                                "position > $1::bigint AND position <= $2::bigint AND category <> 'supervision' AND "
                                "type <> ALL ($3::text[]) AND position($4::bytea IN payload) > 0",
                                {std::to_string(after), std::to_string(after + page), postgres::array_of(other_types_),
                                 postgres::to_bytea(values_.reference().search_bytes())})) {
      // An event that cannot be read then forbids the erasure.
      if (values_.referred_by(event).person ||
          (values_.reference().occurs_in(event.payload) && !values_.parse(event.type, event.payload)))
        ids_.insert(event.saga_id);
    }
    deployment_.pace(std::min(page, last - after));
    progress.at(std::min(last, after + page));
  }
  searched_[name] = settled;
}

void PersonSearch::search_commands(const Database& database) {
  const auto pattern = postgres::to_bytea(values_.reference().search_bytes());
  for_each_row(database,
               "SELECT saga_id, position, record FROM quadrille.step_records WHERE (saga_id, position) > ($1, "
               "$2::bigint) AND position($3::bytea IN record) > 0",
               {pattern}, [&](const Texts& row) {
                 control::v1::StepRecord record;
                 if (!record.ParseFromString(postgres::from_bytea(row[2])) || !record.has_command()) return;
                 const auto* step = database.participant.find_step(record.step());
                 if (step != nullptr && values_.referred_by_command(step->input, record.command()).person)
                   ids_.insert(row[0]);
               });
  for_each_called_command(database, values_, "position($3::bytea IN sent) > 0", pattern,
                          [this](const std::string& id, erasure::PersonalValues::Referred referred) {
                            if (referred.person) ids_.insert(id);
                          });
}

/// A later saga on the person's order or parcel, such as a change of address, need not repeat the reference. It may
/// open further aggregates.
void PersonSearch::follow_aggregates() {
  own_keys_.clear();
  unassigned_.clear();
  StoredSagas nearby;
  std::map<const Database*, std::set<StreamName>> seen;
  for (;;) {
    std::map<const Database*, std::vector<StreamName>> fresh;
    for (const auto& [id, events] : sagas_)
      for (const auto& stored : events) {
        const auto& event = stored.event;
        // Other people's sagas pass through a shared aggregate. It can be the person's only if it was opened for them.
        const bool passes_through = is_on_shared_aggregate(deployment_.model, event) &&
                                    (event.version > 1 || (event.hops > 1 && !values_.referred_by(event).person));
        if (!is_of_supervision(stored) && !passes_through && seen[stored.database].insert(event.stream).second)
          fresh[stored.database].push_back(event.stream);
      }
    if (fresh.empty()) break;
    for (const auto& [database, streams] : fresh) {
      Histories histories;
      for (auto& [stream, events] : database->store->begin()->events().load(streams))
        if (!events.empty()) histories[stream] = std::move(events);
      add_sagas_on(*database, histories, nearby);
    }
  }
  erasure::PersonalValues trial(*deployment_.options.types, values_.reference());
  for (const auto& [id, events] : sagas_)
    for (const auto& stored : events) trial.learn(stored.event);
  for (const auto& [id, events] : nearby)
    if (!sagas_.contains(id)) add_if_unassigned(trial, events, unassigned_);
}

void PersonSearch::add_sagas_on(const Database& database, const Histories& histories, StoredSagas& nearby) {
  const auto& model = deployment_.model;
  const auto counts = [&](const Event& event) { return event.hops <= 1 || !is_on_shared_aggregate(model, event); };
  std::set<std::string> ids;
  for (const auto& [stream, events] : histories)
    for (const auto& event : events)
      if (counts(event)) ids.insert(event.saga_id);
  StoredSagas around;
  load_sagas(deployment_, ids, around);
  const auto to_person = [this](const Event& event) { return values_.referred_by(event).person; };
  const auto to_others = [&](const Event& event) { return counts(event) && values_.referred_by(event).others; };
  std::set<std::string> of_others;
  for (const auto& [id, referred] : referred_by_commands(deployment_, values_, ids))
    if (referred.others) of_others.insert(id);
  for (const auto& [id, events] : around)
    for (const auto& stored : events)
      if (values_.referred_by(stored.event).others) of_others.insert(id);
  const auto is_own = [&](const std::vector<Event>& events) {
    const auto& first = events.front();
    if (std::ranges::any_of(events, to_others) || values_.is_only_a_guest(first.saga_id)) return false;
    if (is_on_shared_aggregate(model, first)) return to_person(first);
    if (std::ranges::any_of(events, to_person)) return true;
    // Only its sagas tell whose it is. The rest of an archived one does not show whom else it refers to.
    return sagas_.contains(first.saga_id) && !is_archived(first.saga_id) &&
           model.find_event(first.type)->subject.empty() &&
           std::ranges::none_of(events, [&](const Event& event) { return of_others.contains(event.saga_id); });
  };
  for (const auto& [stream, events] : histories) {
    const bool own = is_own(events);
    if (own) own_keys_[&database].insert(index_key(stream.key));
    for (const auto& event : events)
      if (counts(event) && !of_others.contains(event.saga_id))
        (own ? sagas_ : nearby).try_emplace(event.saga_id, around.at(event.saga_id));
  }
}

/// A command that has failed leaves the records of its calls, but no event.
void PersonSearch::search_failed_commands(const Database& database) {
  const auto& keys = own_keys_[&database];
  if (keys.empty()) return;
  std::set<std::string> ids;
  for_each_called_command(database, values_, "aggregate = ANY ($3::text[])",
                          postgres::array_of(Texts(keys.begin(), keys.end())),
                          [&](const std::string& id, erasure::PersonalValues::Referred referred) {
                            if (!referred.others) ids.insert(id);
                          });
  StoredSagas callers;
  load_sagas(deployment_, std::move(ids), callers);
  // A saga that has calls here and events elsewhere only passes through.
  std::erase_if(callers, [](const auto& saga) { return !std::ranges::all_of(saga.second, is_of_supervision); });
  sagas_.merge(callers);
}

Texts PersonSearch::obstacles() {
  Texts found;
  for (const auto& [id, reason] : sagas_in_flight(deployment_, sagas_))
    found.push_back("saga " + id + " is in flight: " + reason);
  const auto is_readable = [this](const WaitingMessage& pending) {
    if (runtime::is_import(pending.message)) return false;
    try {
      const auto event = to_event(pending.message);
      return runtime::copy_in(pending) || event.stream.category == "supervision" ||
             values_.parse(event.type, event.payload) != nullptr;
    } catch (const Error&) {
      return false;
    }
  };
  for (const auto& entry : deployment_.databases) {
    const auto check = [&](const std::string&, const WaitingMessage& pending) {
      if ((sagas_.contains(erasure::saga_of(pending)) || values_.reference().occurs_in(pending.message.payload)) &&
          !is_readable(pending))
        found.push_back(entry.first + " cannot read its pending message " + pending.message_id +
                        ", which is about this person; retry or discard it with `quadrille parked`");
    };
    erasure::for_each_pending(*entry.second.store->begin(), entry.first, check);
  }
  return found;
}

}  // namespace quadrille::lifecycle
