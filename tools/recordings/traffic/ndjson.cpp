#include "recordings/traffic/ndjson.hpp"

#include "core/time_text.hpp"
#include "recordings/traffic/base64.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <limits>
#include <stdexcept>
#include <vector>

namespace quadrille::traffic {
namespace {

template <class Number>
Number count(const nlohmann::json& value, const std::string& field) {
  constexpr std::uint64_t most = std::numeric_limits<Number>::max();
  if (!value.is_number_unsigned() || value.get<std::uint64_t>() > most)
    throw std::runtime_error(field + " is not a whole number from 0 to " + std::to_string(most) + ": " + value.dump());
  return value.get<Number>();
}

TimePoint time(const nlohmann::json& value, const std::string& field) {
  const auto time = from_rfc3339(value.get<std::string>());
  if (!time) throw std::runtime_error(field + " is not RFC 3339");
  return *time;
}

Event parse(const std::string& line) {
  const auto json = nlohmann::json::parse(line);
  Event event;
  event.id = json.at("id");
  event.type = json.at("type");
  event.source = json.at("source");
  event.subject = json.value("subject", "");
  event.stream = StreamName::parse(json.at("stream").get<std::string>());
  event.version = count<std::uint64_t>(json.at("version"), "version");
  event.saga_id = json.at("saga");
  event.causation_id = json.value("cause", "");
  event.hops = count<std::uint32_t>(json.value("hops", nlohmann::json(0U)), "hops");
  event.contract = json.value("contract", "");
  event.traceparent = json.value("traceparent", "");
  event.recorded_at = time(json.at("time"), "time");
  event.attempt = std::max(count<std::uint32_t>(json.value("attempt", nlohmann::json(1U)), "attempt"), 1U);
  if (json.contains("published")) event.published_at = time(json["published"], "published");
  auto payload = from_base64(json.value("payload", ""));
  if (!payload) throw std::runtime_error("payload is not base64");
  event.payload = std::move(*payload);
  return event;
}

/// Each event with where its line begins.
void each_line(std::istream& input, const std::string& name,
               const std::function<void(const Event&, std::streamoff)>& take) {
  std::size_t number = 0;
  std::streamoff at = 0;
  for (std::string line; std::getline(input, line); at += static_cast<std::streamoff>(line.size()) + 1) {
    ++number;
    if (line.empty()) continue;
    Event event;
    try {
      event = parse(line);
    } catch (const std::exception& error) {
      throw std::runtime_error(name + ":" + std::to_string(number) + ": no event: " + error.what());
    }
    take(event, at);
  }
}

}  // namespace

std::string to_ndjson(const Event& event) {
  nlohmann::ordered_json json{{"id", event.id},
                              {"type", event.type},
                              {"source", event.source},
                              {"subject", event.subject},
                              {"stream", event.stream.text()},
                              {"version", event.version},
                              {"saga", event.saga_id},
                              {"cause", event.causation_id},
                              {"hops", event.hops},
                              {"contract", event.contract},
                              {"traceparent", event.traceparent},
                              {"time", to_rfc3339(event.recorded_at)},
                              {"payload", to_base64(event.payload)}};
  if (event.attempt > 1) json["attempt"] = event.attempt;
  if (event.published_at != TimePoint{}) json["published"] = to_rfc3339(event.published_at);
  return json.dump();
}

void read_ndjson(std::istream& input, const std::string& name, const std::function<void(const Event&)>& take) {
  each_line(input, name, [&](const Event& event, std::streamoff) { take(event); });
}

void read_ndjson_by_time(std::istream& input, const std::string& name, const std::function<void(const Event&)>& take) {
  struct Place {
    TimePoint at;
    std::streamoff line = 0;
  };
  std::vector<Place> places;
  each_line(input, name, [&](const Event& event, std::streamoff line) { places.push_back({event.recorded_at, line}); });
  const bool in_order = std::ranges::is_sorted(places, {}, &Place::at);
  if (in_order) std::vector<Place>().swap(places);
  input.clear();
  input.seekg(0);
  if (in_order) return read_ndjson(input, name, take);
  std::ranges::stable_sort(places, {}, &Place::at);
  std::string line;
  for (const auto& place : places) {
    input.seekg(place.line);
    std::getline(input, line);
    take(parse(line));
  }
}

}  // namespace quadrille::traffic
