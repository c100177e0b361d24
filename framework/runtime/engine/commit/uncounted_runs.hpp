#pragma once

#include "ports/store.hpp"
#include "runtime/steps/tally.hpp"

#include <mutex>
#include <vector>

namespace quadrille::runtime {

/// The runs of commands in their callers' transactions. A caller may still roll back, so each is counted only once its
/// event can be read. Thread-safe.
class UncountedRuns {
 public:
  void add(const Event& event, Tally tally);
  /// Counts the runs that have committed, and forgets those that no longer can. Throws what the store throws.
  void count_committed(Store& store, const telemetry::Metrics& metrics, TimePoint now);

 private:
  struct Run {
    StreamRest before;
    std::string event_id;
    TimePoint at;
    Tally tally;
  };

  std::mutex mutex_;
  std::vector<Run> runs_;
};

}  // namespace quadrille::runtime
