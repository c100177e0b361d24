#include "runtime/steps/saga_facts.hpp"

#include "ports/history_store.hpp"

#include <algorithm>
#include <limits>

namespace quadrille::runtime {
namespace {

std::optional<history::Fact> to_fact(const Part& part, const Event& event, const google::protobuf::Message& message) {
  auto fact = part.rules().fact_of(std::string(message.GetTypeName()), event.traceparent);
  if (!fact) return fact;
  fact->cause_id = event.causation_id;
  if (fact->step != nullptr && fact->step->pending == fact->type->name) fact->id = event.id;
  fact->version = event.version;
  if (part.rules().needs_payload(*fact))
    fact->payload = part.upcasts(event.type) ? message.SerializeAsString() : event.payload;
  return fact;
}

/// A failure leaves nothing to undo, so it does not matter whether it is read.
bool is_unread(const Part& part, const std::string& type) {
  if (part.emits(type) || part.upcasts(type)) return false;
  const auto* declared = part.model().find_event(type);
  return declared == nullptr || !declared->failure;
}

}  // namespace

std::vector<Event> events_of_saga(Transaction& transaction, const std::string& saga_id) {
  std::vector<Event> events;
  auto* history = transaction.history();
  if (history == nullptr) {
    for (auto& [position, event] : transaction.events().read_all({}, std::numeric_limits<std::size_t>::max()))
      if (event.saga_id == saga_id) events.push_back(std::move(event));
    return events;
  }
  HistoryStore::read_pages([&](std::uint64_t after) { return history->saga_events(saga_id, after); },
                           [&](Event& event) { events.push_back(std::move(event)); });
  return events;
}

SagaFacts::Facts stored_facts(const Part& part, StepDatabase& database, const std::string& saga_id,
                              const std::function<bool(const Event&)>& wanted) {
  std::vector<Event> events;
  database.read([&](Transaction& transaction) { events = events_of_saga(transaction, saga_id); });
  SagaFacts::Facts facts;
  for (const auto& event : events) {
    if (event.stream.category != part.declared().aggregate || !wanted(event)) continue;
    for (const auto& message : part.read(event.type, event.payload))
      if (auto fact = to_fact(part, event, *message)) facts.push_back(std::move(*fact));
  }
  return facts;
}

void SagaFacts::add(const Part& part, const Event& event, const google::protobuf::Message& message) {
  largest_event_ = std::max(largest_event_, event.payload.size());
  auto fact = to_fact(part, event, message);
  if (!fact) {
    if (is_unread(part, event.type)) sagas_[event.saga_id].retired_event = event.type;
    return;
  }
  bytes_ += sizeof(history::Fact) + fact->payload.size();
  types_.insert(fact->type);
  sagas_[event.saga_id].facts.push_back(std::move(*fact));
}

void SagaFacts::skip_to(std::uint64_t version) {
  sagas_.clear();
  bytes_ = 0;
  missing_until_ = version;
  lacks_types_ = true;
}

void SagaFacts::trim(std::uint64_t version) {
  constexpr std::size_t max_sagas = 500;
  constexpr std::size_t max_bytes = 4U << 20U;
  if (sagas_.size() <= max_sagas && bytes_ <= max_bytes) return;
  bytes_ = 0;
  sagas_.clear();
  missing_until_ = version;
}

const SagaFacts::Facts& SagaFacts::of_saga(const Part& part, StepDatabase& database, const std::string& key,
                                           const std::string& saga_id) {
  auto& saga = sagas_[saga_id];
  if (missing_until_ == 0 || saga.is_complete) return saga.facts;
  auto older = stored_facts(part, database, saga_id, [&](const Event& event) {
    if (event.stream.key == key && is_unread(part, event.type)) saga.retired_event = event.type;
    return event.stream.key == key && event.version <= missing_until_;
  });
  std::ranges::stable_sort(older, {}, &history::Fact::version);
  saga.facts.insert(saga.facts.begin(), older.begin(), older.end());
  saga.is_complete = true;
  return saga.facts;
}

SagaFacts::Facts SagaFacts::of_latest_story() const {
  Facts all;
  for (const auto& [id, saga] : sagas_) all.insert(all.end(), saga.facts.begin(), saga.facts.end());
  std::ranges::stable_sort(all, {}, &history::Fact::version);
  Facts story;
  for (auto& fact : all) {
    const auto ends = [](const history::Fact& earlier) { return earlier.type->is_end(); };
    if (fact.type->has_role(v1::SagaRole::START) && std::ranges::any_of(story, ends)) story.clear();
    story.push_back(std::move(fact));
  }
  return story;
}

const std::set<const contract::EventType*>& SagaFacts::types(const Part& part, StepDatabase& database,
                                                             const std::string& key) {
  if (!lacks_types_) return types_;
  database.read([&](Transaction& transaction) {
    transaction.events().for_each(part.stream_of(key), [&](const Event& event) {
      for (const auto& message : part.read(event.type, event.payload))
        if (const auto fact = to_fact(part, event, *message)) types_.insert(fact->type);
    });
  });
  lacks_types_ = false;
  return types_;
}

}  // namespace quadrille::runtime
