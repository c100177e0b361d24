#pragma once

#include "ports/store.hpp"

namespace quadrille::recovery {

/// Reads the events that a store had when the scan was created.
class EventScan {
 public:
  /// With `published_only`, leaves out the events that are in the outbox now.
  EventScan(Store& store, bool published_only);

  [[nodiscard]] std::uint64_t last_position() const { return last_; }
  /// Passes the events after a position that were recorded since a time, in batches and in position order. Throws
  /// Error(retry) if an open transaction holds some back.
  void read(std::uint64_t after, TimePoint since, const std::function<void(std::vector<Event>&)>& take) const;

 private:
  [[nodiscard]] std::uint64_t skip_older(std::uint64_t after, TimePoint time) const;

  Store& store_;
  std::uint64_t last_;
  std::set<std::uint64_t> unpublished_;
};

/// The stream that holds an event under this layout.
[[nodiscard]] std::string stream_for(const Layout& layout, const std::string& key);
/// Events recorded before this time may have expired from a stream with this `max_age`.
[[nodiscard]] TimePoint retention_start(Store& store, std::chrono::seconds max_age);

/// Publishes events again under their ids, each aggregate in order. Throws Error(retry) unless the broker confirms all.
/// `replaced` has, by event id, the number of earlier messages of the event that the caller is going to purge.
void republish(Broker& broker, const Layout& layout, const std::vector<Event>& events,
               const std::map<std::string, std::uint64_t>& replaced = {});

/// That number; zero for any other message.
[[nodiscard]] std::uint64_t replaced_by(const Message& message);

}  // namespace quadrille::recovery
