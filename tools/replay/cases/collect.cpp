#include "replay/cases/collect.hpp"

#include "local_servers/embedded/child_process.hpp"
#include "replay/archive/writer.hpp"
#include "replay/casefile/case_events.hpp"
#include "replay/cases/frame_cache.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <unordered_set>
#include <vector>

namespace quadrille::cases {
namespace {

using casefile::v1::Case;

/// The newest version of each stream that the saga recorded.
std::map<StreamName, std::uint64_t> reach(const std::vector<Event>& events) {
  std::map<StreamName, std::uint64_t> reach;
  for (const auto& event : events) {
    auto& newest = reach[event.stream];
    newest = std::max(newest, event.version);
  }
  return reach;
}

Case to_case(const std::string& saga_id, std::vector<Event> events) {
  std::ranges::stable_sort(events, {}, &Event::recorded_at);
  Case one;
  one.mutable_header()->set_saga_id(saga_id);
  for (const auto& event : events) *one.add_event() = casefile::to_recorded(event);
  return one;
}

/// Whether the events hold every version of their streams, up to the newest among them.
bool is_whole(const std::vector<Event>& events, const std::map<StreamName, std::uint64_t>& streams) {
  return std::ranges::all_of(streams, [&](const auto& stream) {
    std::set<std::uint64_t> versions;
    for (const auto& event : events)
      if (event.stream == stream.first) versions.insert(event.version);
    return versions.size() == stream.second;
  });
}

/// The events once each, and what `history` has of their streams from before.
Case with_history(const std::string& saga_id, std::vector<Event> found,
                  const std::function<std::vector<Event>(const StreamName&)>& history) {
  std::unordered_set<std::string> seen;
  std::erase_if(found, [&](const Event& event) { return !seen.insert(event.id).second; });
  const auto streams = reach(found);
  for (const auto& [stream, newest] : streams)
    for (auto& event : is_whole(found, {{stream, newest}}) ? std::vector<Event>() : history(stream))
      if (event.version < newest && seen.insert(event.id).second) found.push_back(std::move(event));
  return to_case(saga_id, std::move(found));
}

/// A run without events may have seen events of other sagas that follow the last one of its own.
void add_seen_events(Case& one, const std::function<std::vector<Event>(const StreamName&)>& history) {
  auto events = casefile::events_of(one);
  const auto count = events.size();
  for (const auto& record : one.header().step_record()) {
    if (!record.event_id().empty() || record.version() == 0) continue;
    const auto own = std::ranges::find_if(events, [&](const Event& event) {
      return event.source == record.participant() && event.stream.key == record.key();
    });
    const auto stream = own != events.end() ? own->stream : StreamName{record.participant(), record.key()};
    if (reach(events)[stream] >= record.version()) continue;
    std::unordered_set<std::string> seen;
    for (const auto& event : events) seen.insert(event.id);
    for (auto& event : history(stream))
      if (event.version <= record.version() && seen.insert(event.id).second) events.push_back(std::move(event));
  }
  if (events.size() > count) *one.mutable_event() = to_case("", std::move(events)).event();
}

}  // namespace

Case collect(SagaFinder& finder, const std::string& saga_id) {
  auto one = with_history(saga_id, finder.saga(saga_id), [&](const StreamName& name) { return finder.stream(name); });
  finder.add_step_records({&one, 1});
  add_seen_events(one, [&](const StreamName& name) { return finder.stream(name); });
  return one;
}

Case collect(const traffic::Source& source, const std::string& saga_id) {
  SagaFinder finder(source);
  return collect(finder, saga_id);
}

std::uint64_t collect_all(traffic::Source source, const archive::Window& began,
                 const std::function<void(const Case&, std::uint64_t sagas)>& take) {
  const embedded::TemporaryFolder folder;
  source.any_order = true;  // a case has its own
  const bool has_stores = !source.nats.url.empty();
  SagaFinder finder(source);
  std::uint64_t unread = 0;
  if (source.archive.empty()) {
    const auto file = folder.path() / "sagas.qarc";
    archive::Writer writer(file, {});
    unread = finder.read(began, [&](const Event& event) { writer.add(event); });
    writer.finish();
    source = {};
    source.archive = file.string();
  }
  const archive::Archive archive(source.archive);
  FrameCache frames(archive);
  std::map<StreamName, std::vector<Event>> stored;  // for one batch, whose sagas often share an aggregate
  const auto whole_stream = [&](const StreamName& name) {
    auto events = frames.stream(name);
    if (!has_stores || is_whole(events, reach(events))) return events;
    if (!stored.contains(name)) stored[name] = finder.stored_stream(name);
    std::ranges::copy(stored[name], std::back_inserter(events));
    return events;
  };
  constexpr std::size_t sagas_per_query = 100;
  std::vector<Case> batch;
  const auto flush = [&] {
    stored.clear();
    finder.add_step_records(batch);
    for (auto& one : batch) add_seen_events(one, whole_stream);
    for (const auto& one : std::exchange(batch, {})) take(one, archive.directory().sagas());
  };
  for (std::uint32_t number = 0; number < archive.frames(); ++number) {
    std::unordered_set<std::string> met;
    const auto frame = frames.at(number);
    for (const auto& event : frame->events) {
      if (event.saga_id.empty() || !began.has(event.recorded_at) || !met.insert(event.saga_id).second) continue;
      if (frames.first_of(event.saga_id) != number) continue;
      auto events = frames.saga(event.saga_id);
      if (events.front().id != event.id) continue;  // it began outside of the window
      if (has_stores && !event.causation_id.empty()) {  // its beginning has left the stream
        const auto whole = finder.stored_saga(event.saga_id);
        if (!whole.empty() && !began.has(whole.front().recorded_at)) continue;
        std::ranges::copy(whole, std::back_inserter(events));
      }
      batch.push_back(with_history(event.saga_id, std::move(events), whole_stream));
      if (batch.size() == sagas_per_query) flush();
    }
  }
  flush();
  return unread;
}

}  // namespace quadrille::cases
