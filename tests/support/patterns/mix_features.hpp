#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <string>

namespace patterns {

/// A feature counts for a saga when it has taken effect there: a timeout has fired, a loop has gone round, and so on.
enum class Feature : std::uint8_t {
  timeout,
  cancel,
  wait,
  waiting_pivot,
  wait_timer,
  loop,
  fan_out,
  join,
  shared,
  orchestration,
  resources,
  execute,
  query,
  no_call,
  one_call,
  two_calls,
  keys,
  no_keys,
  at_most_once,
  rate_limit,
  outage,
  lost_answer,
  early_notice,
  late_notice,
  repeated_notice,
  missing_notice,
  paid_after_failure,
  own_wait,
  reminder,
  step_limit,
  two_instances,
  restart
};

inline constexpr std::array feature_names{"timeout",
                                          "cancel",
                                          "or_waits",
                                          "waiting pivot",
                                          "wait's timer",
                                          "loop",
                                          "fan-out",
                                          "join",
                                          "shared aggregate",
                                          "orchestration",
                                          "counted resources",
                                          "execute",
                                          "query",
                                          "no call",
                                          "one call",
                                          "two calls",
                                          "keys",
                                          "no keys",
                                          "at most once",
                                          "429",
                                          "outage",
                                          "lost answer",
                                          "early notice",
                                          "late notice",
                                          "repeated notice",
                                          "missing notice",
                                          "paid after a failure",
                                          "hand-written wait",
                                          "reminder",
                                          "step limit",
                                          "two instances",
                                          "restart"};
static_assert(feature_names.size() == static_cast<std::size_t>(Feature::restart) + 1);

using FeaturesByOrder = std::map<std::string, std::set<Feature>>;

}  // namespace patterns
