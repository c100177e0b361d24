#pragma once

#include "contract/model.hpp"
#include "replay/cases/saga_rerun.hpp"

namespace quadrille::cases {

/// What a run does with an aggregate, a counted resource or the tables of its participant.
enum class Use : std::uint8_t {
  granted_take,
  refused_take,
  give,
  query,
  write,
  new_statement,  ///< the recording lacks it, so it has not met the rows of other sagas
  own_aggregate,
  shared_aggregate,
};

/// One use of something that other sagas may use too.
struct Touch {
  /// Its first line is for the user, such as `the resource stock of shipping`. A second line has an aggregate's key.
  /// All tables of a participant are one subject, because views, triggers and constraints connect them.
  std::string subject;
  Use use = Use::write;
  TimePoint at;  ///< when its run begins
  /// It happens at some time between these two.
  TimePoint earliest;
  TimePoint latest;
  bool is_off_schedule = false;  ///< the recording no longer tells its order among the touches of other sagas

  [[nodiscard]] std::string name() const { return subject.substr(0, subject.find('\n')); }
};

/// From `earliest` on, a use of the subject may have another result than the rerun has given it.
struct Influence {
  std::string subject;
  Use on = Use::write;
  TimePoint at;  ///< when the run begins that causes it
  TimePoint earliest;
};

/// How a saga can affect the others, and they it. Changed events are not in here, because SharedStreams carries them.
struct Footprint {
  std::vector<Touch> touches;
  std::vector<Influence> influences;
  TimePoint differs_from = TimePoint::max();  ///< when the first run begins that may differ
  bool changes_pace = false;                  ///< a step has other calls, statements or timers than recorded
  bool changes_sql = false;
};

[[nodiscard]] Footprint footprint_of(const SagaRerun& rerun, const contract::Model& model);

}  // namespace quadrille::cases
