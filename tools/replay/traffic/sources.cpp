#include "replay/traffic/sources.hpp"

#include "core/redact.hpp"
#include "jetstream/stream_follower.hpp"
#include "jetstream/tool_settings.hpp"
#include "postgres/event_copy.hpp"
#include "quadrille/error.hpp"
#include "replay/traffic/ndjson.hpp"
#include "support/throttle/throttle.hpp"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <optional>
#include <stdexcept>
#include <thread>
#include <vector>

namespace quadrille::traffic {
namespace {

jetstream::StreamFollower follow(const Source& source) {
  return {jetstream::settings_of_tool(source.nats), "EVT", "evt.>"};
}

/// The last sequence of `EVT`, once it has copied what the streams of the partitions hold now.
std::uint64_t last_after_copying(const jetstream::StreamFollower& follower) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(15);
  for (std::uint64_t wanted = UINT64_MAX;; std::this_thread::sleep_for(std::chrono::milliseconds(100))) {
    const auto state = follower.look();
    if (!state) throw Error(Disposition::retry, "stream EVT: the server does not respond");
    wanted = std::min(wanted, state->last + state->uncopied);
    if (state->last >= wanted) return state->last;
    if (std::chrono::steady_clock::now() > deadline)
      throw Error(Disposition::retry, "stream EVT has yet to copy " + std::to_string(state->uncopied) +
                                          " events from the other streams; run `quadrille status`, then try again");
  }
}

std::uint64_t read_jetstream(const Source& source, const std::function<void(const Event&)>& take, std::string* why) {
  auto follower = follow(source);
  follower.read_all({std::max<std::uint64_t>(source.first_sequence, 1), last_after_copying(follower)},
                    [&](std::uint64_t, const Event& event) { take(event); });
  if (why != nullptr) *why = follower.first_left_out();
  return follower.left_out();
}

void read_database(const Source& source, const std::function<void(const Event&)>& take) {
  postgres::PostgresSettings settings;
  settings.url = source.database_url;
  settings.application_name = "quadrille-traffic";
  settings.connections = 1;
  settings.connect_timeout = std::chrono::seconds(5);
  try {
    postgres::copy_events(settings, take);
  } catch (const Error& error) {
    throw Error(error.disposition(), std::string("--database-url: ") + error.what());
  }
}

void read_file(const Source& source, const std::function<void(const Event&)>& take) {
  std::ifstream input(source.file);
  if (!input) throw std::runtime_error("cannot read " + source.file);
  if (source.any_order) return read_ndjson(input, source.file, take);
  // Whoever wrote it may have written in any order; causes come first by their time.
  if (std::filesystem::is_regular_file(source.file)) return read_ndjson_by_time(input, source.file, take);
  std::vector<Event> events;  // a pipe is read once
  read_ndjson(input, source.file, [&](const Event& event) { events.push_back(event); });
  std::ranges::stable_sort(events, {}, &Event::recorded_at);
  for (const auto& event : events) take(event);
}

}  // namespace

std::string Source::text() const {
  return without_password(!nats.url.empty()       ? nats.url
                          : !database_url.empty() ? database_url
                          : !archive.empty()      ? archive
                                                  : file);
}

std::uint64_t expected(const Source& source) {
  if (!source.window.is_open()) return 0;
  if (!source.archive.empty()) return archive::Archive(source.archive).directory().events();
  if (source.nats.url.empty()) return 0;
  const auto state = follow(source).look();
  const auto first = state ? std::max(source.first_sequence, state->first) : 0;
  return state && state->last >= first ? state->last - first + 1 : 0;
}

bool has_lost_events(const Source& source) {
  const auto state = source.nats.url.empty() ? std::nullopt : follow(source).look();
  return state && state->first > 1;
}

std::uint64_t read(const Source& source, const std::function<void(const Event&)>& take, std::string* why) {
  Throttle throttle(source.rate);
  const auto in_window = [&](const Event& event) {
    throttle.pace(1);
    if (source.window.has(event.recorded_at)) take(event);
  };
  if (!source.nats.url.empty()) return read_jetstream(source, in_window, why);
  if (!source.archive.empty())
    archive::Archive(source.archive).read(source.window, in_window);
  else if (!source.database_url.empty())
    read_database(source, in_window);
  else
    read_file(source, in_window);
  return 0;
}

}  // namespace quadrille::traffic
