#pragma once

#include "runtime/calls/step_calls.hpp"
#include "runtime/steps/saga_facts.hpp"
#include "runtime/steps/tentative_database.hpp"

namespace quadrille::runtime {

/// Applies history::Rules to one run of a step. Generated code asks before it calls the author's function. A function
/// with the older signature runs without asking, so its result is judged afterwards.
class StepAdmission final : public detail::Admission {
 public:
  /// The arguments outlive this object, and `known` does not change before the step's events are recorded.
  StepAdmission(const Part& part, const contract::Step& step, const Cause& cause, SagaFacts& known,
                StepDatabase& database, StepCalls& calls);

  [[nodiscard]] Verdict verdict() override;
  [[nodiscard]] bool is_out_of_turn() override;
  [[nodiscard]] std::vector<std::string> events() override;
  void select(std::size_t index) override;
  [[nodiscard]] bool undoes_calls();
  /// Stops a call that may have taken its values, such as an amount of 0, from an event that does not exist.
  void check_call();

  /// For the step's own effects.
  [[nodiscard]] StepDatabase& database() { return effects_; }
  /// Discards the effects that must not commit with these events. Returns why the events must not either, if so.
  [[nodiscard]] std::string review(std::span<google::protobuf::Message* const> emitted);
  /// The scope of the step's events.
  [[nodiscard]] Scope marked(Scope scope) const;

 private:
  void add_facts_of_other_aggregates();

  const Part& part_;
  const contract::Step& step_;
  const Cause& cause_;
  SagaFacts& known_;
  StepDatabase& database_;
  StepCalls& calls_;
  TentativeDatabase effects_{database_};
  const Scope scope_;
  SagaFacts::Facts gathered_;  ///< backs facts_ if `known` does not
  std::span<const history::Fact> facts_;
  history::Ruling ruling_;
  bool has_asked_ = false;
  bool only_calls_ = false;
  bool has_only_trigger_ = false;  ///< the code takes neither the state nor the undone events
};

}  // namespace quadrille::runtime
