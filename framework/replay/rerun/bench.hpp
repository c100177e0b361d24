#pragma once

#include "ports/store.hpp"
#include "quadrille/casefile/v1/report.pb.h"
#include "replay/rerun/plan.hpp"
#include "replay/rerun/watched.hpp"

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace quadrille::rerun {

/// Time of the record.
class RecordedClock final : public Clock {
 public:
  [[nodiscard]] TimePoint now() const override { return now_; }
  void set(TimePoint now) { now_ = now; }

 private:
  TimePoint now_{};
};

/// What a step did in one run.
struct Did {
  std::vector<Event> said;
  std::string error;   ///< what it threw; empty when it decided
  bool later = false;  ///< the error is one after which the runtime hands it the same again
  Watch watch;
  std::vector<TimerChange> timer_changes;
};

/// What the record says about a run.
[[nodiscard]] Watch watch_for(const runtime::Part& part, const PlannedRun& planned, const std::vector<Event>& recorded);

/// The participant's steps over a store. Used by one thread.
class Bench {
 public:
  Bench(const runtime::Part& part, WatchedParticipant& participant)
      : part_(part), participant_(participant), own_store_(participant.empty_store(clock_)), store_(own_store_.get()) {}
  /// The store outlives it.
  Bench(const runtime::Part& part, WatchedParticipant& participant, Store& store)
      : part_(part), participant_(participant), store_(&store) {}

  /// What becomes of what a run did.
  enum class Keep {
    silent,    ///< its holds where it said nothing; else it is as if it had not run
    recorded,  ///< its holds, and instead of what it said the events of the record
  };
  /// `recorded`: what the record says the step said; empty where it says nothing.
  Did run(const PlannedRun& planned, const std::vector<Event>& recorded, TimePoint at, Keep keep);
  void append(const std::vector<Event>& events, TimePoint at);
  /// Whether the first of the events is the next version of its stream.
  [[nodiscard]] bool continues(const std::vector<Event>& events);

  /// A step has run on the aggregate, though not through run().
  void note_key(const std::string& key) { keys_.insert(key); }
  /// The aggregates with events and the counted resources, as they are now.
  void describe(casefile::v1::Report& report);

 private:
  const runtime::Part& part_;
  WatchedParticipant& participant_;
  RecordedClock clock_;
  const std::unique_ptr<Store> own_store_;
  Store* const store_;
  std::set<std::string> keys_;
};

}  // namespace quadrille::rerun
