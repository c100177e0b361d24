#pragma once

#include "core/clock.hpp"
#include "history/rules.hpp"

#include <google/protobuf/message.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace quadrille::runtime {

/// An event that an operator gives in place of a run of a step.
struct ResultByHand {
  std::string step;
  std::string event;  ///< its full name
  /// Sets the operator's fields in the event, and returns their names.
  std::function<std::set<std::string>(google::protobuf::Message&)> set_fields;
};

/// The reason that clients read after `quadrille saga cancel`.
inline constexpr const char* cancelled_by_operator = "cancelled by an operator";

/// What led to a run of a step.
struct Cause {
  std::string key;      ///< of the aggregate that decides
  std::string saga_id;  ///< empty for a command: its START event begins one
  std::string id;       ///< event, deadline; becomes the causation id
  std::uint32_t hops = 0;
  std::string traceparent;
  std::optional<TimePoint> recorded_at = {};  ///< of the event; empty where none started the step
  std::uint32_t attempt = 1;
  std::string subject{};             ///< on which the event arrived
  std::string caller_traceparent{};  ///< of the request that carried a command
  std::string request{};             ///< distinguishes the commands that continue one saga
  bool joined = false;               ///< the trigger already has all events of its join
  std::string command_key{};         ///< of an orchestrator's command; the same when it is sent again
  bool is_scenario = false;          ///< a unit test, whose triggers have neither a saga nor a history of their own
  bool withdraws = false;            ///< only the withdrawal of the step runs, for the pending event `id`
  bool is_paid = false;  ///< of a withdrawal: the success has arrived, so its call is refused without being sent
  /// Of a notice for a step with `continues` whose wait is no longer open. The notice is only read.
  std::optional<history::WaitState> ended_wait{};
  std::shared_ptr<const ResultByHand> by_hand{};  ///< for this step
  bool is_unclaimed = false;  ///< a notice that no saga has waited for in time, and that is only read
};

/// What a step led to.
struct StepResult {
  std::string saga_id;
  std::vector<std::string> recorded;  ///< ids of the events; empty when there was nothing new to say
};

}  // namespace quadrille::runtime
