#pragma once

#include "runtime/steps/folded.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace quadrille::runtime {

/// Carries a job's aggregates from the transaction that loads them to the worker, and from there to the commit. Each
/// of them takes the aggregates out, so two threads never share one.
class LoadedAggregates {
 public:
  using ByKey = std::map<std::string, Folded>;
  /// The events that the cached aggregates lack. The worker applies them, because that runs the service's code.
  struct NewEvents {
    std::vector<StreamRest> streams;
    std::map<StreamName, History> histories;
  };

  void load(ByKey cached, NewEvents new_events, TimePoint now) {
    aggregates_ = std::move(cached);
    new_events_ = std::move(new_events);
    read_at_ = now;
  }
  [[nodiscard]] NewEvents take_new_events() { return std::exchange(new_events_, {}); }
  [[nodiscard]] ByKey take() { return std::exchange(aggregates_, {}); }
  /// Keeps the aggregates with the events of a decision. They enter the cache if that commits.
  void keep(ByKey aggregates) { aggregates_ = std::move(aggregates); }
  void discard() { aggregates_.clear(); }

  /// Before a run, this is the time of the load. After a decision, it is when its oldest aggregate was read.
  [[nodiscard]] TimePoint read_at() const { return read_at_; }
  void note_decision_from(const ByKey& aggregates) {
    read_at_ = TimePoint::max();
    for (const auto& [key, aggregate] : aggregates) read_at_ = std::min(read_at_, aggregate.loaded_at);
  }

 private:
  ByKey aggregates_;
  NewEvents new_events_;
  TimePoint read_at_{};
};

}  // namespace quadrille::runtime
