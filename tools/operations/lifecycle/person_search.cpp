#include "operations/lifecycle/person_search.hpp"

#include "core/envelope.hpp"
#include "core/key.hpp"
#include "operations/lifecycle/archived_traces.hpp"
#include "postgres/array_text.hpp"
#include "quadrille/control/v1/history.pb.h"
#include "runtime/common/import_headers.hpp"
#include "runtime/steps/erased.hpp"
#include "runtime/steps/exports.hpp"
#include "support/terminal/progress.hpp"

#include <algorithm>

namespace quadrille::lifecycle {

PersonSearch::PersonSearch(const Deployment& deployment, erasure::Reference reference, const Texts& all)
    : deployment_(deployment), values_(*deployment.options.types, std::move(reference), {all.begin(), all.end()}) {
  for (const auto& [name, type] : deployment.model.events)
    if (!values_.can_refer(name)) other_types_.push_back(name);
  if (other_types_.size() == deployment.model.events.size())
    throw Error(Disposition::stop, "no event has a field " + values_.reference().field +
                                       " with the mark [(quadrille.v1.field).pii = INDIRECT]");
}

void PersonSearch::update() {
  Nearby nearby;
  for (const auto& [name, database] : deployment_.databases) {
    search_events(database);
    search_commands(database, search_own_aggregates(database, nearby), nearby);
    // An interrupted erasure has deleted the commands that led to a saga, but has audited the saga with that.
    for (const auto& row : query(*database.store, "SELECT message_id FROM quadrille.audit WHERE act = $1",
                                 {std::string(runtime::erase_action) + values_.reference().text()}))
      if (row[0] != no_saga) ids_.insert(row[0]);
    archived_.merge(archived_sagas_of(database, values_.reference()));  // last, because an expiry may be running
  }
  ids_.insert(archived_.begin(), archived_.end());
  sagas_.clear();
  load_sagas(deployment_, ids_, sagas_);
  add_sagas(nearby);
  // Audit rows outlive the index of archived sagas. They are erased too, and that erasure is audited under this name.
  if (sagas_.empty()) sagas_.try_emplace(no_saga);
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
      if (values_.referred_by(event).person) {
        ids_.insert(event.saga_id);
        referring_streams_[&database].insert(event.stream);
      } else if (values_.reference().occurs_in(event.payload) && !values_.parse(event.type, event.payload)) {
        ids_.insert(event.saga_id);  // this event then forbids the erasure
      }
    }
    deployment_.pace(std::min(page, last - after));
    progress.at(std::min(last, after + page));
  }
  searched_[name] = settled;
}

/// A later saga on the person's order, such as a change of address, need not repeat the reference.
std::set<std::string> PersonSearch::search_own_aggregates(const Database& database, Nearby& nearby) {
  std::set<std::string> keys;
  const auto& streams = referring_streams_[&database];
  if (streams.empty()) return keys;
  for (auto& [stream, events] : database.store->begin()->events().load(std::vector(streams.begin(), streams.end()))) {
    if (events.empty()) continue;
    // Other people's sagas pass through a shared aggregate. It is the person's if it was opened for them, and then
    // only the sagas count that begin on it.
    if (const auto* type = deployment_.model.find_event(events.front().type); type == nullptr || type->shared) {
      if (!values_.referred_by(events.front()).person) continue;
      std::erase_if(events, [](const Event& event) { return event.hops > 1; });
    }
    if (std::ranges::any_of(events, [this](const Event& event) { return values_.referred_by(event).others; })) continue;
    keys.insert(stream.key);
    for (const auto& event : events) nearby.with_events.insert(event.saga_id);
  }
  return keys;
}

/// A command that has failed leaves the records of its calls, but no event.
void PersonSearch::search_commands(const Database& database, const std::set<std::string>& own_keys, Nearby& nearby) {
  const auto pattern = postgres::to_bytea(values_.reference().search_bytes());
  std::set<std::string> call_keys;
  for (const auto& key : own_keys) call_keys.insert(index_key(key));
  const auto check = [&](const std::string& saga_id, const std::string& step_name, const std::string& payload,
                         bool is_on_own_key) {
    const auto* step = database.participant.find_step(step_name);
    const auto referred =
        step == nullptr ? erasure::PersonalValues::Referred() : values_.referred_by_command(step->input, payload);
    if (referred.person) ids_.insert(saga_id);
    if (is_on_own_key && !referred.others) nearby.with_calls.insert(saga_id);
  };
  const auto search = [&](const char* statement, Texts parameters, const std::function<void(const Texts&)>& take) {
    for (parameters.insert(parameters.begin(), {"", "0"});;) {
      const auto transaction = database.store->begin();
      query(*transaction, "SET LOCAL statement_timeout = 0");
      const auto rows = query(*transaction, statement, parameters);
      if (rows.empty()) return;
      std::ranges::for_each(rows, take);
      std::copy_n(rows.back().begin(), 2, parameters.begin());
    }
  };
  search(
      "SELECT saga_id, position, record FROM quadrille.step_records WHERE (saga_id, position) > ($1, $2::bigint) AND "
      "position($3::bytea IN record) > 0 ORDER BY 1, 2 LIMIT 2000",
      {pattern}, [&](const Texts& row) {
        control::v1::StepRecord record;
        if (record.ParseFromString(postgres::from_bytea(row[2])) && record.has_command())
          check(row[0], record.step(), record.command(), false);
      });
  search(
      "SELECT saga_id, name, sent, step, aggregate FROM (SELECT *, coalesce(nullif(command, ''), ended_command) AS "
      "sent "
      "FROM quadrille.calls) AS c WHERE (saga_id, name) > ($1, $2) AND sent <> '' AND (position($3::bytea IN sent) > 0 "
      "OR aggregate = ANY ($4::text[])) ORDER BY 1, 2 LIMIT 2000",
      {pattern, postgres::array_of(Texts(call_keys.begin(), call_keys.end()))}, [&](const Texts& row) {
        control::v1::StoredCommand command;
        if (command.ParseFromString(postgres::from_bytea(row[2])))
          check(row[0], row[3], command.payload(), call_keys.contains(row[4]));
      });
}

void PersonSearch::add_sagas(const Nearby& nearby) {
  load_sagas(deployment_, nearby.with_events, sagas_);
  load_sagas(deployment_, nearby.with_calls, sagas_);
  const auto refers_to_others = [this](const Event& event) { return values_.referred_by(event).others; };
  const auto is_supervision = [](const Event& event) { return event.stream.category == "supervision"; };
  std::erase_if(sagas_, [&](const auto& saga) {
    const auto& [id, events] = saga;
    if (ids_.contains(id)) return false;
    // A saga that has calls here and events elsewhere only passes through.
    return nearby.with_events.contains(id) ? std::ranges::any_of(events, refers_to_others, &StoredEvent::event)
                                           : !std::ranges::all_of(events, is_supervision, &StoredEvent::event);
  });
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
