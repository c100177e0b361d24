#include "replay/traffic/ndjson.hpp"

#include "core/base64.hpp"
#include "core/text_file.hpp"
#include "core/time_text.hpp"
#include "core/trace_context.hpp"
#include "replay/traffic/event_json.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <stdexcept>
#include <vector>

namespace quadrille::traffic {
namespace {

/// Reads a line that ends with LF, CR LF or CR. Returns the number of bytes consumed, 0 at the end of the input.
std::streamoff read_line(std::istream& input, std::string& line) {
  constexpr std::size_t max_line_bytes = 16U << 20U;
  auto& buffer = *input.rdbuf();
  line.clear();
  for (auto c = buffer.sbumpc(); c != std::istream::traits_type::eof(); c = buffer.sbumpc()) {
    if (c == '\r' && buffer.sgetc() == '\n') {
      buffer.sbumpc();
      return std::ssize(line) + 2;
    }
    if (c == '\r' || c == '\n') return std::ssize(line) + 1;
    if (line.size() == max_line_bytes)
      throw std::runtime_error("the line is longer than the limit of 16 MiB; write one event on each line");
    line += static_cast<char>(c);
  }
  return std::ssize(line);
}

/// Any line can begin with a byte order mark, because files get concatenated. 0x1A ends a DOS text file.
std::string_view line_content(std::string_view line) {
  line = without_utf8_mark(line);
  line.remove_prefix(std::min(line.find_first_not_of(" \t"), line.size()));
  return line.substr(0, line.find_last_not_of(" \t\x1a") + 1);
}

/// Each event with where its line begins.
void each_line(std::istream& input, const std::string& name,
               const std::function<void(const Event&, std::streamoff)>& take) {
  std::string line;
  std::streamoff next = 0;
  for (std::size_t number = 1;; ++number) {
    const auto at = next;
    Event event;
    try {
      next += read_line(input, line);
      if (next == at) return;
      if (line_content(line).empty()) continue;
      event = event_from_json(line_content(line));
    } catch (const std::exception& error) {
      throw std::runtime_error(name + ":" + std::to_string(number) + ": no event: " + error.what());
    }
    take(event, at);
  }
}

}  // namespace

std::string to_ndjson(const Event& event) {
  const auto trace = split_trace_context(event.traceparent);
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
                              {"traceparent", trace.traceparent},
                              {"time", to_rfc3339(event.recorded_at)},
                              {"payload", to_base64(event.payload)}};
  if (!trace.tracestate.empty()) json["tracestate"] = trace.tracestate;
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
    read_line(input, line);
    take(event_from_json(line_content(line)));
  }
}

}  // namespace quadrille::traffic
