#pragma once

#include "replay/rerun/plan.hpp"

#include <set>

namespace quadrille::rerun {

/// How the events of a rerun differ from the recorded ones. The report, which outlives this object, passes that on to
/// the other participants.
class CarriedEvents {
 public:
  CarriedEvents(const casefile::v1::Case& one, casefile::v1::Report& report);

  /// Whether this event, or one of its causes, no longer happens.
  [[nodiscard]] bool is_dropped(std::string id) const;
  /// Takes `returned` in place of a run's `recorded` events. The nth event of a type keeps its id and time, and a new
  /// one gets the time `at`. Returns the events to append.
  std::vector<Event> replace(const runtime::Part& part, const std::vector<Event>& recorded, std::vector<Event> returned,
                             TimePoint at);

 private:
  casefile::v1::Report& report_;
  std::map<std::string, std::string> causes_;
  std::set<std::string> dropped_;
};

}  // namespace quadrille::rerun
