#pragma once

#include "runtime/calls/step_calls.hpp"
#include "runtime/steps/saga_facts.hpp"

namespace quadrille::runtime {

/// Gathers the facts about one run of a step, and asks history::Rules about it.
class StepAdmission {
 public:
  enum class Verdict : std::uint8_t { run, forbidden, nothing_to_undo };

  StepAdmission(const StepCalls::Run& run, SagaFacts& known);

  /// `trigger` is the input of the step.
  void note_trigger(const google::protobuf::Message& trigger);
  [[nodiscard]] Verdict verdict();
  /// A second start on one aggregate, or a command for which no saga waits. A step that takes its state decides itself.
  [[nodiscard]] bool is_out_of_turn();
  /// The serialized events that a compensation undoes, or the one that a timer step without code copies.
  [[nodiscard]] std::vector<std::string> events();
  /// Parks a compensation that has found nothing to undo, if a call of its step stands or an event was not read.
  void check_nothing_remains() const;
  /// Parks a compensation that has run without the means to tell which of its steps were done.
  void check_partial_undo() const;

  [[nodiscard]] const history::Ruling& ruling() const { return ruling_; }
  [[nodiscard]] std::span<const history::Fact> facts() const { return facts_; }
  /// Unlike verdict(), this reads nothing, and is false in a Scenario.
  [[nodiscard]] bool is_forbidden() const { return !cause_.is_scenario && is_ruled_out(); }
  /// The scope of the step's events.
  [[nodiscard]] Scope marked(Scope scope) const;

 private:
  void add_facts_of_other_aggregates();
  /// `facts` are those of the steps that this compensation undoes on other aggregates, and one of them is still to
  /// come.
  [[nodiscard]] bool lacks_distant_run(std::span<const history::Fact> facts) const;
  /// The aggregate has already started the saga that this step would start.
  [[nodiscard]] bool repeats_start();
  [[nodiscard]] bool is_ruled_out() const;

  const Part& part_;
  const contract::Step& step_;
  const Cause& cause_;
  SagaFacts& known_;
  StepDatabase& database_;
  const Scope& scope_;
  SagaFacts::Facts gathered_;  ///< backs facts_ if `known` does not
  std::span<const history::Fact> facts_;
  history::Ruling ruling_;
  bool has_asked_ = false;
  bool has_only_trigger_ = false;  ///< the code takes neither the state nor the undone events
};

}  // namespace quadrille::runtime
