#include "operations/erasure/decisions.hpp"

#include "core/time_text.hpp"
#include "core/timestamp.hpp"
#include "postgres/array_text.hpp"
#include "runtime/steps/erased.hpp"

#include <algorithm>

namespace quadrille::erasure {

std::vector<v1::ActTaken::Erasure> Decision::parts(TimePoint until, const std::set<std::string>& ids) const {
  constexpr std::size_t bytes_per_part = 64'000;
  constexpr std::size_t overhead = 4;
  std::vector<v1::ActTaken::Erasure> parts(1);
  parts.front().mutable_reference()->Add(references.begin(), references.end());
  parts.front().set_claimed(claimed);
  std::size_t bytes = 0;
  for (const auto& [id, places] : events) {
    if (!ids.contains(id)) continue;
    auto place = places.begin();
    for (bool is_first = true; std::exchange(is_first, false) || place != places.end();) {
      if (bytes >= bytes_per_part) {
        parts.emplace_back();
        bytes = 0;
      }
      auto& event = *parts.back().add_event();
      event.set_id(id);
      for (bytes += id.size() + overhead; place != places.end() && bytes < bytes_per_part; ++place) {
        event.add_place(*place);
        bytes += place->size() + overhead;
      }
    }
  }
  for (auto& part : parts) *part.mutable_until() = to_timestamp(until);
  return parts;
}

void Decisions::read(Store& store, const References& people) {
  Texts actions;
  for (const auto& person : people) actions.push_back(std::string(runtime::erase_action) + person);
  for (const auto& row : query(store,
                               "SELECT message_id, act, erasure FROM quadrille.audit WHERE erasure IS NOT NULL AND "
                               "($1::text[] = '{}' OR act = ANY ($1::text[]))",
                               {postgres::array_of(actions)}))
    if (v1::ActTaken::Erasure stored;
        row[1].starts_with(runtime::erase_action) && stored.ParseFromString(postgres::from_bytea(row[2])))
      add(row[0], row[1].substr(runtime::erase_action.size()), stored);
}

void Decisions::read(const Event& event) {
  const auto reference = runtime::erased_reference(event);
  if (v1::ActTaken action; reference && action.ParseFromString(event.payload) && action.has_erasure())
    add(event.saga_id, *reference, action.erasure());
}

void Decisions::add(const std::string& saga_id, const std::string& reference, const v1::ActTaken::Erasure& stored) {
  auto& decision = sagas_[saga_id][{reference, to_time(stored.until())}];
  for (const auto& event : stored.event())
    decision.events[event.id()].insert(event.place().begin(), event.place().end());
  decision.references.insert(stored.reference().begin(), stored.reference().end());
  for (const auto& event : stored.undecided())
    decision.undecided[{event.saga_id(), event.id()}].insert(event.place().begin(), event.place().end());
  decision.claimed |= stored.claimed();
}

void Decisions::add(const std::string& saga_id, const Pass& pass, Decision decision) {
  sagas_[saga_id][pass] = std::move(decision);
}

const Decisions::Passes& Decisions::of(const std::string& saga_id) const {
  static const Passes none;
  const auto passes = sagas_.find(saga_id);
  return passes == sagas_.end() ? none : passes->second;
}

Places Decisions::places_in(const Event& event, bool only_judged) const {
  const auto& passes = of(event.saga_id);
  Places places;
  References judged_for;
  for (auto entry = passes.rbegin(); entry != passes.rend(); ++entry) {  // each person's latest pass first
    const auto& [pass, decision] = *entry;
    if (const auto listed = decision.events.find(event.id); listed != decision.events.end()) {
      places.insert(listed->second.begin(), listed->second.end());
      judged_for.insert(pass.reference);
    } else if (!only_judged && event.recorded_at <= pass.until && judged_for.insert(pass.reference).second) {
      // The event had left its database by then, and comes from a backup or an archive.
      places.merge(places_in_copy(values_.read(event.type, event.payload), pass.reference, {}));
    }
  }
  return places;
}

std::optional<std::string> Decisions::erased(const Event& event) const {
  if (event.stream.category != "supervision") return values_.erased(event.type, event.payload, places_in(event));
  const auto covers = [&](const auto& entry) { return event.recorded_at <= entry.first.until; };
  return std::ranges::any_of(of(event.saga_id), covers) ? runtime::without_free_text(event) : std::nullopt;
}

bool Decisions::audit(Transaction& transaction, const std::string& participant, const Pass& pass, const Texts& saga_ids,
                      const runtime::Hand& hand) const {
  Texts records;
  for (const auto& id : saga_ids) {
    const auto& decision = of(id).at(pass);
    std::set<std::string> ids;
    for (const auto& event : decision.events) ids.insert(event.first);
    v1::ActTaken::Erasure whole;
    for (const auto& part : decision.parts(pass.until, ids)) whole.MergeFrom(part);
    for (const auto& [names, places] : decision.undecided) {
      auto& event = *whole.add_undecided();
      event.set_saga_id(names.first);
      event.set_id(names.second);
      event.mutable_place()->Add(places.begin(), places.end());
    }
    records.push_back(postgres::to_bytea(whole.SerializeAsString()));
  }
  return !query(transaction,
                "INSERT INTO quadrille.audit (at, who, act, consumer, message_id, why, erasure) SELECT "
                "$7::timestamptz, $1, $2, $3, id, $4, record::bytea FROM unnest($5::text[], $6::text[]) AS s (id, "
                "record) WHERE id NOT IN (SELECT message_id FROM quadrille.audit WHERE erasure IS NOT NULL AND act = "
                "$2 AND at = "
                "$7::timestamptz) RETURNING 1",
                {hand.who, std::string(runtime::erase_action) + pass.reference, participant, hand.why,
                 postgres::array_of(saga_ids), postgres::array_of(records), to_rfc3339(pass.until)})
              .empty();
}

Places places_in_copy(const Contents& contents, const std::string& reference, const std::set<std::string>& kept) {
  const References person{reference};
  Places places;
  for (const auto& value : contents.values)
    if (value.references == person || (!name_another(value.references, reference) && !kept.contains(value.identity())))
      places.insert(value.place);
  return places;
}

}  // namespace quadrille::erasure
