#pragma once

#include "quadrille/control/v1/history.pb.h"
#include "quadrille/step.hpp"
#include "runtime/steps/part.hpp"

namespace quadrille::runtime {

/// A Step decorator that describes each call as an Effect and passes it to perform(). Recording and replay both derive
/// from it, so a new function of Step needs one override, here.
class EffectStep : public Step {
 public:
  using Effect = control::v1::Effect;

  explicit EffectStep(Step& inner) : inner_(inner) {}

  [[nodiscard]] const std::string& saga_id() const override { return inner_.saga_id(); }
  [[nodiscard]] const std::string& key() const override { return inner_.key(); }
  [[nodiscard]] std::chrono::system_clock::time_point now() const override { return inner_.now(); }
  [[nodiscard]] std::chrono::system_clock::time_point trigger_time() const override { return inner_.trigger_time(); }
  [[nodiscard]] Round round() const override { return inner_.round(); }
  [[nodiscard]] AlreadyRecorded already_recorded() override { return inner_.already_recorded(); }
  [[nodiscard]] detail::Runner& step_runner() const override { return runtime_of(inner_).step_runner(); }
  void note_exchange() override { runtime_of(inner_).note_exchange(); }
  void on_undo(std::function<void()> undone) override { runtime_of(inner_).on_undo(std::move(undone)); }
  void undo_resources() override { runtime_of(inner_).undo_resources(); }

  void run_call(detail::OutsideCall& call) const override;
  [[nodiscard]] bool hold(std::string_view resource, std::int64_t amount) override;
  std::int64_t release(std::string_view resource) override;
  std::int64_t settle(std::string_view resource) override;
  [[nodiscard]] bool add(std::string_view resource, std::int64_t delta) override;
  void deadline(std::string_view timer_step, std::chrono::milliseconds after) override;
  void set_timer(std::string_view timer_step, std::optional<std::chrono::milliseconds> after) override;
  std::vector<Row> sql(std::string_view statement, std::span<const std::string> parameters) override;
  void write_sql(std::string_view statement, std::span<const std::string> parameters) override;

 protected:
  [[nodiscard]] Step& inner() const { return inner_; }
  /// Gives `effect` its result. `execute` does that by calling the decorated step.
  virtual void perform(Effect& effect, const std::function<void()>& execute) const = 0;

 private:
  /// The same for an effect on the step's tables or counted resources.
  void perform_change(Effect& effect, const std::function<void()>& execute) const;
  std::int64_t perform_numeric(Effect effect, const std::function<std::int64_t()>& execute) const;

  Step& inner_;
};

/// The response that a Provider has recorded in this effect, without its meaning.
[[nodiscard]] detail::CallResponse response_in(const control::v1::Effect& effect);

/// The timers that the contract arms when `step` records such events. Uses the contract's delays, because an override
/// by
/// --timeout belongs to the deployment and not to the program.
[[nodiscard]] std::vector<control::v1::Effect> timer_effects(const Part& part, const PlannedStep& step,
                                                             const std::vector<std::string>& recorded_types);

}  // namespace quadrille::runtime
