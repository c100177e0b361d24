#pragma once

#include "app/recovery/query.hpp"
#include "jetstream/stream_admin.hpp"
#include "operations/recover/recover.hpp"
#include "support/throttle/throttle.hpp"

#include <set>

namespace quadrille::recover {

using recovery::query;
using recovery::query_number;
using recovery::query_text;
using recovery::query_time;
using recovery::Texts;

struct Database {
  const contract::Participant& participant;
  std::string url;
  std::unique_ptr<Store> store;
};

/// The servers and archives that one recovery, erasure or expiry works on.
struct Deployment {
  Deployment(const contract::Model& contracts, const Options& given, std::ostream& output);

  /// The streams that have consumers, followed by `EVT` if it copies from them.
  [[nodiscard]] Texts streams() const;
  /// Passes the messages of a stream in batches, and shows progress. A missing stream has none.
  void read_stream(const std::string& name, const std::function<void(std::span<const Delivery>)>& take) const;
  /// Passes those of its messages that are events.
  void read_events(const std::string& name, const std::function<void(const Delivery&, Event&)>& take) const;
  /// Passes the valid events of all streams and archives. An event may come more than once.
  void read_copies(const std::function<void(const Event&)>& take) const;
  /// Waits as long as the rate demands after this many events.
  void pace(std::uint64_t events) const;
  void print(const std::string& line) const;
  /// For findings and repairs, which recur while a repair is verified.
  void print_once(const std::string& line) const;

  const contract::Model& model;
  const Options& options;
  std::ostream& out;
  const jetstream::StreamAdmin admin;
  const std::unique_ptr<Broker> broker;
  std::map<std::string, Database> databases;  ///< by participant
  Topology topology;                          ///< of all participants

 private:
  mutable std::set<std::string> printed_;
  mutable Throttle throttle_{options.rate};
};

}  // namespace quadrille::recover
