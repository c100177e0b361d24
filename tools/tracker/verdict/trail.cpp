#include "tracker/verdict/trail.hpp"

#include "core/trace_context.hpp"
#include "quadrille/error.hpp"
#include "quadrille/tracker/v1/trail.pb.h"
#include "runtime/steps/erased.hpp"

#include <algorithm>
#include <utility>

namespace quadrille::tracker {
namespace {

/// Who says another one under an id that is known would have its payload shown there.
bool is_same_fact(const Event& one, const Event& other) {
  return one.type == other.type && one.source == other.source && one.stream == other.stream &&
         one.version == other.version;
}

}  // namespace

std::vector<Event> Trail::plain() const {
  std::vector<Event> all;
  all.reserve(events_.size());
  for (const auto& recorded : events_) all.emplace_back(recorded.event).saga_id = saga_id_;
  return all;
}

bool Trail::is_erased() const {
  return std::ranges::any_of(events_, [](const Recorded& one) {
    return is_supervision(one.event) && runtime::erased_reference(one.event).has_value();
  });
}

std::vector<FieldValue> Trail::searchable() const {
  std::vector<FieldValue> values;
  for (const auto& recorded : events_)
    for (const auto& value : recorded.searchable)
      if (std::ranges::find(values, value) == values.end()) values.push_back(value);
  return values;
}

TimePoint Trail::started_at() const {
  auto start = TimePoint::max();
  for (const auto& recorded : events_) start = std::min(start, recorded.event.recorded_at);
  return start;
}

std::string Trail::trace_id() const {
  return events_.empty() ? "" : quadrille::trace_id(events_.front().event.traceparent);
}

Trail::Added Trail::add(const Recorded& recorded) {
  const auto known =
      std::ranges::find_if(events_, [&](const Recorded& one) { return one.event.id == recorded.event.id; });
  if (known != events_.end() && !is_same_fact(known->event, recorded.event)) return Added::nothing;
  if (known != events_.end()) {
    auto searchable = is_erased() ? std::vector<FieldValue>() : recorded.searchable;
    if (known->sequence == recorded.sequence && known->searchable == searchable) return Added::nothing;
    known->sequence = recorded.sequence;
    known->searchable = std::move(searchable);
    return Added::details;
  }
  if (runtime::erased_reference(recorded.event)) {
    if (events_.empty()) return Added::nothing;  // the saga is forgotten already
    for (auto& earlier : events_)
      if (auto payload = runtime::without_free_text(earlier.event)) earlier.event.payload = std::move(*payload);
  }
  events_.push_back(recorded);
  // A searchable field may hold a copy of an erased value.
  if (is_erased())
    for (auto& one : events_) one.searchable.clear();
  auto& event = events_.back().event;
  event.subject.clear();
  event.saga_id.clear();
  if (!is_supervision(event)) event.payload.clear();
  return Added::event;
}

std::string Trail::pack() const {
  v1::Trail trail;
  trail.set_saga_id(saga_id_);
  for (const auto& [event, sequence, searchable] : events_) {
    auto& entry = *trail.add_entry();
    entry.set_id(event.id);
    entry.set_type(event.type);
    entry.set_source(event.source);
    entry.set_category(event.stream.category);
    entry.set_key(event.stream.key);
    entry.set_version(event.version);
    entry.set_causation_id(event.causation_id);
    entry.set_hops(event.hops);
    entry.set_contract(event.contract);
    entry.set_recorded_at_us(event.recorded_at.time_since_epoch().count());
    entry.set_sequence(sequence);
    entry.set_payload(event.payload);
    entry.set_traceparent(event.traceparent);
    for (const auto& [name, value] : searchable) {
      auto& field = *entry.add_searchable();
      field.set_name(name);
      field.set_value(value);
    }
  }
  return trail.SerializeAsString();
}

Trail Trail::unpack(std::string_view bytes) {
  v1::Trail from;
  if (!from.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
    throw Error(Disposition::stop, "the tracker's database holds an invalid saga history; rebuild it");
  Trail trail(from.saga_id());
  for (const auto& entry : from.entry()) {
    Event event;
    event.id = entry.id();
    event.type = entry.type();
    event.source = entry.source();
    event.stream = {entry.category(), entry.key()};
    event.version = entry.version();
    event.causation_id = entry.causation_id();
    event.hops = entry.hops();
    event.contract = entry.contract();
    event.recorded_at = TimePoint(std::chrono::microseconds(entry.recorded_at_us()));
    event.payload = entry.payload();
    event.traceparent = entry.traceparent();
    trail.events_.push_back({std::move(event), entry.sequence()});
    for (const auto& field : entry.searchable()) trail.events_.back().searchable.push_back({field.name(), field.value()});
  }
  return trail;
}

}  // namespace quadrille::tracker
