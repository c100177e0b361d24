#pragma once

#include "graph/drawing.hpp"
#include "tracker/store/tables.hpp"

namespace quadrille::tracker {

struct StepLoad {
  std::int64_t waiting = 0;  ///< without the stuck sagas
  std::int64_t stuck = 0;
  TimePoint oldest;
};

/// The key under which an event is counted: its participant, and "TYPE CAUSE-TYPE". The cause tells apart the steps
/// that emit one type, and does so without the contracts, which may arrive later.
[[nodiscard]] PassedByKind::key_type traffic_key(const Trail& trail, const Event& event);

/// The saga's flow, with the number of events on each edge, and the waiting and stuck sagas at each step.
[[nodiscard]] graph::Drawing draw_traffic(const Choreography& choreography, const checker::SagaView& saga,
                                          const PassedByKind& passed, const std::map<std::string, StepLoad>& loads,
                                          TimePoint now);

/// The same flow with the path of one saga highlighted, and the steps at which it waits or is stuck.
[[nodiscard]] graph::Drawing draw_path(const Choreography& choreography, const checker::SagaView& saga,
                                       const Trail& trail, TimePoint now);

}  // namespace quadrille::tracker
