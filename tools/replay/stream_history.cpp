#include "replay/stream_history.hpp"

#include "core/short_name.hpp"
#include "core/time_text.hpp"
#include "replay/personal.hpp"
#include "support/terminal/table.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace quadrille::replay {
namespace {

void set(Version& version, const std::string& field, const nlohmann::ordered_json& value) {
  const auto before = version.state.contains(field) ? version.state[field] : nlohmann::ordered_json();
  if (before == value && version.state.contains(field)) return;
  version.changed[field] = {{"from", before}, {"to", value}};
  version.state[field] = value;
}

}  // namespace

std::vector<Version> history(std::vector<Event> events, const google::protobuf::DescriptorPool& pool, bool personal) {
  std::ranges::stable_sort(events, {}, &Event::version);
  const auto repeated = std::ranges::unique(events, {}, &Event::version);
  events.erase(repeated.begin(), repeated.end());
  std::vector<Version> versions;
  auto state = nlohmann::ordered_json::object();
  for (auto& event : events) {
    Version version{std::move(event), state, nlohmann::ordered_json::object()};
    set(version, "stage", short_name(version.event.type));
    const auto told = content_of(version.event, pool, personal);
    for (const auto* of_before : {"undecoded", "bytes"}) version.state.erase(of_before);
    for (const auto& [field, value] : told.items()) set(version, field, value);
    state = version.state;
    versions.push_back(std::move(version));
  }
  return versions;
}

std::map<std::string, Version> versions(const std::vector<Event>& events, const google::protobuf::DescriptorPool& pool,
                                        bool personal) {
  std::map<StreamName, std::vector<Event>> streams;
  for (const auto& event : events) streams[event.stream].push_back(event);
  std::map<std::string, Version> all;
  for (auto& [name, of_stream] : streams)
    for (auto& version : history(std::move(of_stream), pool, personal)) all.emplace(version.event.id, version);
  return all;
}

std::string standing(const std::vector<Event>& events, const google::protobuf::DescriptorPool& pool, bool personal) {
  std::map<StreamName, Version> newest;
  for (auto& [id, version] : versions(events, pool, personal)) {
    auto& known = newest[version.event.stream];
    if (known.event.version < version.event.version) known = version;
  }
  std::vector<std::vector<std::string>> rows{{"STREAM", "VERSION", "MERGED PAYLOADS (NOT THE SERVICE'S STATE)"}};
  for (const auto& [stream, version] : newest)
    rows.push_back({stream.text(), std::to_string(version.event.version), version.state.dump()});
  return terminal::table(rows);
}

nlohmann::ordered_json describe_stream(const std::vector<Event>& events,
                                       const std::function<nlohmann::ordered_json(const std::string&)>& describe) {
  constexpr std::size_t max_sagas = 200;
  std::set<std::string> sagas, notes;
  std::multimap<std::uint64_t, nlohmann::ordered_json> steps;  // by version, because clocks may differ
  for (auto event = events.rbegin(); event != events.rend(); ++event) {
    if (!sagas.insert(event->saga_id).second || sagas.size() > max_sagas) continue;
    const auto saga = describe(event->saga_id);
    notes.merge(saga["notes"].get<std::set<std::string>>());
    for (const auto& step : saga["steps"]) {
      if (step["participant"] != event->source || step["key"] != event->stream.key) continue;
      const auto at = from_rfc3339(step["at"].get<std::string>());
      std::uint64_t place = 0;
      for (const auto& other : events)
        if (other.recorded_at <= at) place = std::max(place, 2 * other.version + 1);
      for (const auto& own : step["events"])
        if (own["stream"] == event->stream.text()) place = 2 * own["version"].get<std::uint64_t>();
      steps.emplace(place, step);
    }
  }
  if (sagas.size() > max_sagas) notes.insert("The steps of the newest 200 sagas are shown; --as-of shows older ones.");
  nlohmann::ordered_json stream{{"title", "stream " + events.front().stream.text()}, {"notes", notes}};
  for (auto& [place, step] : steps) stream["steps"].push_back(std::move(step));
  return stream;
}

std::string as_text(const std::vector<Version>& versions) {
  std::string text;
  for (const auto& version : versions) {
    text += "version " + std::to_string(version.event.version) + "  " + short_name(version.event.type) + "  " +
            to_rfc3339(version.event.recorded_at) + "  saga " + version.event.saga_id + "\n";
    for (const auto& [field, change] : version.changed.items())
      text += change["from"].is_null()
                  ? "  + " + field + ": " + change["to"].dump() + "\n"
                  : "  ~ " + field + ": " + change["from"].dump() + " -> " + change["to"].dump() + "\n";
    text += "  = " + version.state.dump() + "\n";
  }
  return terminal::printable_lines(text);
}

nlohmann::ordered_json as_json(const std::vector<Version>& versions) {
  auto result = nlohmann::ordered_json::array();
  for (const auto& version : versions)
    result.push_back({{"version", version.event.version},
                      {"event", version.event.type},
                      {"id", version.event.id},
                      {"time", to_rfc3339(version.event.recorded_at)},
                      {"saga", version.event.saga_id},
                      {"state", version.state},
                      {"changed", version.changed}});
  return result;
}

}  // namespace quadrille::replay
