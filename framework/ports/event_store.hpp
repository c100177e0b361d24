#pragma once

#include "core/event.hpp"
#include "core/stream_name.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quadrille {

/// A stream, but for what is known of it already.
struct StreamRest {
  StreamName stream;
  std::uint64_t after = 0;  ///< the newest version that is known
};

/// The state that the events of a stream have led to, as a program has stored it. Losing it costs time, nothing else.
struct Snapshot {
  std::uint64_t version = 0;  ///< of the last event in it; 0: there is none
  std::string state;
};

/// What there is of a StreamRest: its events or, where a snapshot tells what most of them come to, that and the others.
struct History {
  Snapshot snapshot;
  std::vector<Event> events;
  bool has_more = false;  ///< see EventLog::load_page()

  /// The newest version in it; `otherwise` if it is empty.
  [[nodiscard]] std::uint64_t newest_or(std::uint64_t otherwise) const {
    return !events.empty() ? events.back().version : snapshot.version > 0 ? snapshot.version : otherwise;
  }
};

/// The event store. Events are never changed or removed.
class EventLog {
 public:
  virtual ~EventLog() = default;
  /// The events of each stream in version order, in one call. Streams without events are absent from the answer.
  [[nodiscard]] std::map<StreamName, std::vector<Event>> load(std::span<const StreamName> streams);
  /// The same of what is not known yet, from the newest snapshot of that shape on; an empty shape: from none.
  [[nodiscard]] virtual std::map<StreamName, History> load_rest(std::span<const StreamRest> streams,
                                                                std::string_view shape) = 0;
  /// The beginning of load_rest(), bounded in rows and bytes. The page of a single stream is never empty if it has
  /// more.
  [[nodiscard]] virtual std::map<StreamName, History> load_page(std::span<const StreamRest> streams,
                                                                std::string_view shape) {
    return load_rest(streams, shape);
  }
  /// Visits a stream's events after a version in order, with one page in memory.
  void for_each(const StreamName& stream, const std::function<void(Event&)>& visit, std::uint64_t after = 0);
  /// Keeps a snapshot of the stream instead of an older one, or of one with another shape. Carried out with a later
  /// call, the commit at the latest.
  virtual void keep(const StreamName& stream, const Snapshot& snapshot, std::string_view shape) = 0;
  /// Records the events and queues each in the outbox. Events of one stream are contiguous; the version of the first
  /// is the one expected next. Throws VersionConflict when a stream has moved; the transaction is then over.
  /// `recorded_at` is replaced by the transaction's time.
  virtual void append(std::vector<Event> events) = 0;
  /// The same for events that nothing in this transaction reads again: VersionConflict may come only with a later call,
  /// the commit at the latest.
  virtual void append_last(std::vector<Event> events) = 0;
  /// For the transaction that stores attempts: checks that these versions exist, which the steps' own transactions then
  /// need not read. Throws VersionConflict otherwise, at the commit at the latest.
  virtual void prepare_append(std::span<const StreamRest> /*streams*/) {}
  /// Whether an erasure may have changed the stream's events since that time.
  [[nodiscard]] virtual bool was_erased_since(const StreamName& /*stream*/, TimePoint /*time*/) { return false; }
  /// Where an event is, without its payload.
  struct Place {
    Event event;
    std::uint64_t position = 0;
    bool published = false;  ///< no longer in the outbox
  };
  /// Those of the events that were recorded here.
  [[nodiscard]] virtual std::vector<Place> find(std::span<const std::string> ids) = 0;
  /// A position in commit-safe reading order: opaque, starts at {}.
  struct Position {
    std::uint64_t transaction = 0;
    std::uint64_t position = 0;
    auto operator<=>(const Position&) const = default;
  };
  /// Events after `after`, in an order in which no event can appear later before one already read: events of
  /// transactions that may still have an older one running before them are held back.
  [[nodiscard]] virtual std::vector<std::pair<Position, Event>> read_all(Position after, std::size_t limit) = 0;
};

}  // namespace quadrille
