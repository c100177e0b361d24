#pragma once

#include "core/event.hpp"
#include "core/withdrawal.hpp"
#include "quadrille/casefile/v1/case.pb.h"
#include "quadrille/casefile/v1/report.pb.h"
#include "replay/casefile/case_events.hpp"
#include "replay/rerun/recording.hpp"
#include "replay/rerun/supplied_answers.hpp"
#include "runtime/steps/part.hpp"
#include "runtime/work/unit_of_work.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace quadrille::rerun {

using casefile::same_moment;

[[nodiscard]] inline TimePoint time_of(const control::v1::StepRecord& record) {
  return TimePoint(std::chrono::microseconds(record.time_us()));
}

/// A step that ran, or had reason to, as far as the record tells.
struct PlannedRun {
  const runtime::PlannedStep* step = nullptr;
  casefile::v1::Run::Start start = casefile::v1::Run::EVENT;
  std::shared_ptr<google::protobuf::Message> trigger;
  runtime::Cause cause;
  Event heard;     ///< what started it; of a timer the event that armed it; of a command what it recorded first
  TimePoint at{};  ///< of what it recorded; where that is nothing, the earliest it can have run
  std::string recorded_error;
  std::string missing;  ///< what the record lacks to run it
  std::string note;
  const control::v1::StepRecord* record = nullptr;  ///< null if the case has none for this run
  int record_index = 0;                             ///< of `record` in the case
  bool pending = false;                             ///< the participant has not attempted it yet
  bool is_new = false;                              ///< it happens only in the rerun
  /// The index of the last attempt's record, if `record` is of a failed attempt and another step has won since.
  std::optional<int> skipped_attempt;
  std::vector<const control::v1::StepRecord*> failed_attempts;  ///< before `record`, oldest first
  std::set<std::string> unknown_fields;                         ///< of a command that was rebuilt from its event
  const control::v1::StepRecord::Skip* skipped = nullptr;       ///< set if the runtime never ran it

  /// A notice without an event is usually a repeated one, whose record lists writes that were discarded.
  [[nodiscard]] bool may_be_repeated_notice() const {
    return record != nullptr && record->event_id().empty() && !step->declared->finishes.empty();
  }

  /// Needs a failed attempt.
  [[nodiscard]] TimePoint first_attempt_at() const {
    auto first = TimePoint::max();
    for (const auto* attempt : failed_attempts) first = std::min(first, time_of(*attempt));
    return first;
  }

  /// As in its step record.
  [[nodiscard]] std::string name() const {
    return cause.withdraws ? withdrawal_of(step->declared->name) : step->declared->name;
  }
};

/// One transaction of the participant: a run with what it recorded, or events whose run the record does not explain.
struct Item {
  std::optional<PlannedRun> run;
  std::vector<Event> recorded;
  TimePoint at{};
};

/// What one participant did in a recorded saga, in an order in which it can have done it.
struct Plan {
  std::string saga_id;
  casefile::Past past;  ///< precedes the items
  std::vector<Item> items;
  TimePoint end{};  ///< of the record
  bool ended = false;
  std::string could_not;  ///< why it cannot be run; empty when it can
  /// The recorded runs that cannot be repeated, each with the reason.
  std::vector<std::pair<const control::v1::StepRecord*, std::string>> not_repeated;
  std::map<const control::v1::StepRecord*, int> record_indexes;  ///< in the case
  bool makes_up_answers = false;                                 ///< see Watch
  SuppliedAnswers answers;

  [[nodiscard]] std::uint32_t index_of(const Item& item) const {
    return static_cast<std::uint32_t>(&item - items.data());
  }
};

[[nodiscard]] PlannedRun timer_run(const runtime::PlannedStep& step, const Event& armed_by);
[[nodiscard]] Plan plan(const runtime::Part& part, const Recording& recording);

}  // namespace quadrille::rerun
