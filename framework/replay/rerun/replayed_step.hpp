#pragma once

#include "replay/rerun/watched.hpp"
#include "runtime/steps/effect_step.hpp"

namespace quadrille::rerun {

/// Answers a step's calls from its step record. Calls without a recorded answer go to `inner`, which must not reach
/// any real system.
class ReplayedStep final : public runtime::EffectStep {
 public:
  ReplayedStep(Step& inner, Watch& watch, EffectComparison& comparison)
      : EffectStep(inner), watch_(watch), comparison_(comparison) {}

  [[nodiscard]] const google::protobuf::Message* recorded_outcome() const override;

 private:
  void perform(Effect& effect, const std::function<void()>& execute) const override;

  Watch& watch_;
  EffectComparison& comparison_;
};

}  // namespace quadrille::rerun
