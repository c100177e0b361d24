#include "operations/lifecycle/person_search.hpp"

#include "core/envelope.hpp"
#include "operations/lifecycle/archived_traces.hpp"
#include "postgres/array_text.hpp"
#include "quadrille/control/v1/history.pb.h"
#include "runtime/common/import_headers.hpp"
#include "runtime/steps/exports.hpp"
#include "support/terminal/progress.hpp"

#include <algorithm>

namespace quadrille::lifecycle {

PersonSearch::PersonSearch(const Deployment& deployment, erasure::Reference reference)
    : deployment_(deployment), values_(*deployment.options.types, std::move(reference)) {
  for (const auto& [name, type] : deployment.model.events)
    if (!values_.can_refer(name)) other_types_.push_back(name);
  if (other_types_.size() == deployment.model.events.size())
    throw Error(Disposition::stop, "no event has a field " + values_.reference().field +
                                       " with the mark [(quadrille.v1.field).pii = INDIRECT]");
}

void PersonSearch::update() {
  for (const auto& [name, database] : deployment_.databases) {
    search_events(database);
    search_commands(database);
    archived_.merge(archived_sagas_of(database, values_.reference()));  // last, because an expiry may be running
  }
  ids_.insert(archived_.begin(), archived_.end());
  sagas_.clear();
  load_sagas(deployment_, ids_, sagas_);
  add_sagas_of_own_aggregates();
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

/// A command that was refused or has failed leaves records, but no event.
void PersonSearch::search_commands(const Database& database) {
  const auto check = [&](const std::string& saga_id, const std::string& step_name, const std::string& payload) {
    const auto* step = database.participant.find_step(step_name);
    if (step != nullptr && values_.is_command_of_person(step->input, payload)) ids_.insert(saga_id);
  };
  const auto search = [&](const char* statement, const std::function<void(const Texts&)>& take) {
    for (Texts row{"", "0"};;) {
      const auto transaction = database.store->begin();
      query(*transaction, "SET LOCAL statement_timeout = 0");
      const auto rows =
          query(*transaction, statement, {row[0], row[1], postgres::to_bytea(values_.reference().search_bytes())});
      if (rows.empty()) return;
      std::ranges::for_each(rows, take);
      row = rows.back();
    }
  };
  search(
      "SELECT saga_id, position, record FROM quadrille.step_records WHERE (saga_id, position) > ($1, $2::bigint) AND "
      "position($3::bytea IN record) > 0 ORDER BY 1, 2 LIMIT 2000",
      [&](const Texts& row) {
        control::v1::StepRecord record;
        if (record.ParseFromString(postgres::from_bytea(row[2])) && record.has_command())
          check(row[0], record.step(), record.command());
      });
  search(
      "SELECT saga_id, name, command, step FROM quadrille.calls WHERE (saga_id, name) > ($1, $2) AND command <> '' AND "
      "position($3::bytea IN command) > 0 ORDER BY 1, 2 LIMIT 2000",
      [&](const Texts& row) {
        control::v1::StoredCommand command;
        if (command.ParseFromString(postgres::from_bytea(row[2]))) check(row[0], row[3], command.payload());
      });
}

/// A later saga on the person's order, such as a change of address, need not repeat the reference.
void PersonSearch::add_sagas_of_own_aggregates() {
  const auto refers_to_others = [this](const Event& event) { return values_.referred_by(event).others; };
  std::set<std::string> candidates;
  for (const auto& [database, streams] : referring_streams_)
    for (auto& [stream, events] :
         database->store->begin()->events().load(std::vector(streams.begin(), streams.end()))) {
      if (events.empty()) continue;
      // Other people's sagas pass through a shared aggregate. It is the person's if it was opened for them, and then
      // only the sagas count that begin on it.
      if (const auto* type = deployment_.model.find_event(events.front().type); type == nullptr || type->shared) {
        if (!values_.referred_by(events.front()).person) continue;
        std::erase_if(events, [](const Event& event) { return event.hops > 1; });
      }
      if (std::ranges::none_of(events, refers_to_others))
        for (const auto& event : events) candidates.insert(event.saga_id);
    }
  load_sagas(deployment_, candidates, sagas_);
  std::erase_if(sagas_, [&](const auto& saga) {
    return !ids_.contains(saga.first) && std::ranges::any_of(saga.second, refers_to_others, &StoredEvent::event);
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
