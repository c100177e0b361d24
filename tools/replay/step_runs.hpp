#pragma once

#include "contract/model.hpp"
#include "core/event.hpp"
#include "quadrille/casefile/v1/case.pb.h"
#include "quadrille/casefile/v1/report.pb.h"

#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace quadrille::replay {

/// One position in the debugger: a step with all its attempts for one trigger, or an operator action that belongs to no
/// step. The pointers refer to the case, the model and the reports from which it was made.
struct StepRun {
  std::string participant;
  std::string step;  ///< empty if it is unknown
  const contract::Step* declared = nullptr;
  std::string cause_id;
  std::string key;
  TimePoint at{};  ///< when its last attempt began
  std::vector<Event> events;
  std::vector<Event> supervision;                   ///< StepStuck, StepResumed and ActTaken
  const control::v1::StepRecord* record = nullptr;  ///< of the attempt that succeeded
  std::vector<const control::v1::StepRecord*> failures;
  const casefile::v1::Run* rerun = nullptr;
  /// Of its aggregate before and after it, if they are known.
  std::optional<std::pair<std::uint64_t, std::uint64_t>> versions;
};

/// Without the events of other sagas, which a case has for their streams' state.
[[nodiscard]] std::vector<Event> own_events(const casefile::v1::Case& one);

/// Joins the saga's events, in their causal order, with its step records and with the reports of reruns.
[[nodiscard]] std::vector<StepRun> step_runs(const casefile::v1::Case& one, const contract::Model& model,
                                             std::span<const casefile::v1::Report> reruns = {});

/// The event's payload, if it is of this type.
template <class Message>
[[nodiscard]] std::optional<Message> payload_as(const Event& event) {
  Message message;
  if (event.type != message.GetTypeName() || !message.ParseFromString(event.payload)) return std::nullopt;
  return message;
}

}  // namespace quadrille::replay
