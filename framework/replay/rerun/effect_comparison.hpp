#pragma once

#include "quadrille/control/v1/history.pb.h"

#include <set>
#include <string>
#include <vector>

namespace quadrille::rerun {

/// Compares the effects of a rerun with those in a step record, which must outlive it.
class EffectComparison {
 public:
  using Effect = control::v1::Effect;

  explicit EffectComparison(const control::v1::StepRecord& record);

  /// The first unused recorded effect with the same function and arguments. Null, and a difference, if there is none.
  const Effect* match(const Effect& call);

  /// The recorded call or query that a changed one replaces: the next unused one of its kind. May be null.
  const Effect* counterpart(const Effect& changed);
  /// The recorded effects that the step has not repeated so far, in their order.
  [[nodiscard]] const std::vector<const Effect*>& unused() const { return unused_; }
  /// How many calls and statements of the step are not in the record.
  [[nodiscard]] std::ptrdiff_t new_requests() const;
  [[nodiscard]] bool omits_requests() const;
  void note_unchecked(std::string what) { unchecked_.insert(std::move(what)); }

  /// The step has taken back its repetition of this recorded change of a resource.
  void note_undone(const Effect& recorded) { undone_.insert(&recorded); }
  /// A line for each repeated change of a resource that only one of the two runs has taken back.
  [[nodiscard]] std::vector<std::string> differences_in_undoing() const;

  /// The answer to a hold or take that the record lacks: it is refused only if the original step met a refusal.
  [[nodiscard]] bool assume_refusal(const Effect& call, bool has_failed);

  /// The resource of the first such answer that is only a guess. Empty if there is none.
  [[nodiscard]] const std::string& guessed_resource() const { return guessed_resource_; }

  /// `ran_to_end`: replay did not stop the step, so recorded effects that it did not repeat count too.
  [[nodiscard]] std::vector<std::string> differences(bool ran_to_end) const;
  [[nodiscard]] const std::set<std::string>& unchecked() const { return unchecked_; }
  /// Whether the original step's code has done anything.
  [[nodiscard]] bool has_effects() const {
    return record_->effect_size() > 0 && record_->effect(0).function() != "timer";
  }

  /// Whether the original step ended with the exception of this effect.
  [[nodiscard]] bool ended_step(const Effect& recorded) const;

 private:
  /// The call has just been matched, and only lowers the amount of a recorded take that was granted.
  [[nodiscard]] bool takes_less_than_granted(const Effect& call) const;

  const control::v1::StepRecord* record_;
  std::vector<const Effect*> unused_;
  std::set<const Effect*> replaced_;
  std::set<const Effect*> undone_;
  std::vector<Effect> added_;
  std::string reordered_;
  std::string guessed_resource_;
  std::set<std::string> unchecked_;
};

}  // namespace quadrille::rerun
