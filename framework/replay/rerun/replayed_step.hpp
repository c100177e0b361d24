#pragma once

#include "replay/rerun/watched.hpp"
#include "runtime/records/effect_step.hpp"
#include "runtime/runner/step_runner.hpp"

namespace quadrille::rerun {

/// Answers a step's calls and statements from the recording or a scratch database, or stops the step. `inner` must not
/// reach any real system.
class ReplayedStep final : public runtime::EffectStep {
 public:
  ReplayedStep(Step& inner, Watch& watch, OwnTables& tables) : EffectStep(inner), watch_(watch), tables_(tables) {}

  [[nodiscard]] std::chrono::system_clock::time_point now() const override {
    return EffectStep::now() + watch_.time_offset;
  }
  [[nodiscard]] std::chrono::system_clock::time_point trigger_time() const override;
  void run_call(detail::OutsideCall& call) const override {
    call_ = &call;
    EffectStep::run_call(call);
  }

 private:
  using Execute = std::function<void()>;
  void perform(Effect& effect, const Execute& execute) const override;
  /// Each of these returns the recorded effect whose result the step gets, or null after `execute` has given one.
  const Effect* answer_call(Effect& call, const Effect* recorded, const Execute& execute) const;
  const Effect* answer_sql(const Effect& sql, const Effect* recorded, const Execute& execute) const;
  const Effect* answer_resource(const Effect& use, const Effect* recorded, const Execute& execute) const;
  /// Whether the step's own changes so far could turn this recorded take or hold.
  [[nodiscard]] bool meets_other_balance(const Effect& take) const;
  void use_supplied_answer(const std::string& answer, Effect& call) const;
  void run_changed_query(const Effect& query, const Effect* recorded, const Execute& execute) const;
  /// Notes it if the run takes back the change of a resource that it has just performed. `recorded` may be null.
  void watch_undoing(const Effect* recorded) const;
  /// Replaces the recorded result if the program's judge or options now give its response another meaning.
  void judge_again(Effect& effect) const;
  [[nodiscard]] runtime::StepRunner& runner() const { return static_cast<runtime::StepRunner&>(step_runner()); }
  [[nodiscard]] bool has_result(const Effect* recorded) const;

  Watch& watch_;
  OwnTables& tables_;
  mutable const detail::OutsideCall* call_ = nullptr;  ///< valid while that call is performed
};

}  // namespace quadrille::rerun
