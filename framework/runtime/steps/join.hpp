#pragma once

#include "runtime/steps/cause.hpp"
#include "runtime/steps/part.hpp"
#include "runtime/steps/step_database.hpp"

namespace quadrille::runtime {

/// Collects the events of a step that joins with ALL, per saga and aggregate. Other steps pass through.
class Join {
 public:
  Join(const PlannedStep& step, StepDatabase& database) : step_(step), database_(database) {}

  /// `trigger` has one event. If others are missing, stores it and returns null. Otherwise returns the step's whole
  /// input, and gives `cause` the scope after the join.
  [[nodiscard]] const google::protobuf::Message* arrive(const google::protobuf::Message& trigger, Cause& cause);
  /// The step's input if it has several events, or else null.
  [[nodiscard]] MessagePtr take_whole() { return std::move(whole_); }

 private:
  const PlannedStep& step_;
  StepDatabase& database_;
  std::string id_;
  MessagePtr whole_;
};

}  // namespace quadrille::runtime
