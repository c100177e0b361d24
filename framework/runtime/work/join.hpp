#pragma once

#include "core/scope.hpp"
#include "runtime/steps/cause.hpp"
#include "runtime/steps/part.hpp"
#include "runtime/steps/step_database.hpp"

namespace quadrille::runtime {

/// Collects the events of a step that joins with ALL, per saga and aggregate. Other steps pass through.
class Join {
 public:
  Join(const PlannedStep& step, StepDatabase& database) : step_(step), database_(database) {}

  /// `trigger` has one event. If others are missing, stores it and returns null. Otherwise returns the step's whole
  /// input, and gives `cause` and `cause_scope` the scope after the join.
  [[nodiscard]] const google::protobuf::Message* arrive(const google::protobuf::Message& trigger, Cause& cause,
                                                        Scope& cause_scope);
  /// The step's input if it has several events, or else null.
  [[nodiscard]] MessagePtr take_whole() { return std::move(whole_); }

 private:
  using Arrival = SagaRecords::Arrival;
  using Arrivals = std::optional<std::vector<Arrival>>;
  struct Place {
    std::size_t expected = 0;  ///< events
    std::string scope;         ///< tells the joins of one step and aggregate apart, such as those of several items
  };

  /// The stored events, if this one is the last that the join lacks.
  [[nodiscard]] Arrivals others_if_complete(const Place& place, const Arrival& arrival) const;
  /// Stores the event, or empties a complete join. The step runs again if the join has changed since `seen` was read.
  void write_at_commit(const Place& place, const Arrival& arrival, const Cause& cause, const Arrivals& seen) const;

  const PlannedStep& step_;
  StepDatabase& database_;
  std::string id_;
  MessagePtr whole_;
};

}  // namespace quadrille::runtime
