#pragma once

#include "core/event.hpp"
#include "jetstream/jetstream_broker.hpp"
#include "replay/archive/archive.hpp"

#include <cstdint>
#include <functional>
#include <string>

namespace quadrille::traffic {

/// Where recorded events are read from. One of them is set.
struct Source {
  jetstream::JetStreamSettings nats;  ///< where it has a URL; the login may be there without
  std::uint64_t first_sequence = 1;   ///< of the stream EVT
  std::string database_url;           ///< a participant's event store
  std::string file;                   ///< NDJSON, as traffic/ndjson.hpp has it
  bool any_order = false;             ///< a file's events come as it has them; else by time
  std::string archive;                ///< archive/archive.hpp
  archive::Window window;             ///< only what was recorded then
  std::uint32_t rate = 0;             ///< events read per second; 0: no limit

  [[nodiscard]] bool is_set() const {
    return !nats.url.empty() || !database_url.empty() || !file.empty() || !archive.empty();
  }
  /// For people, without password.
  [[nodiscard]] std::string text() const;
};

/// How many events the source has, for progress: messages of a stream that are none are counted too. 0 where that is
/// not known without reading it.
[[nodiscard]] std::uint64_t expected(const Source& source);

/// Whether the source is a stream that no longer has its first messages.
[[nodiscard]] bool has_lost_events(const Source& source);

/// Hands over every event of the source in its order. How many messages of a stream were no events, and were left out.
/// Throws quadrille::Error or std::runtime_error when the source cannot be read. `why` receives the first one's fault.
std::uint64_t read(const Source& source, const std::function<void(const Event&)>& take, std::string* why = nullptr);

}  // namespace quadrille::traffic
