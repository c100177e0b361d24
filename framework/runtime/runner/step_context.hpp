#pragma once

#include "core/scope.hpp"
#include "ports/store.hpp"
#include "quadrille/step.hpp"
#include "runtime/steps/part.hpp"
#include "runtime/runner/step_runner.hpp"
#include "runtime/steps/timer_plan.hpp"

#include <cstdint>
#include <functional>
#include <set>
#include <string>

namespace quadrille::runtime {

/// The Step that a service author sees, over the open transaction.
class StepContext final : public Step {
 public:
  StepContext(const PlannedStep& step, StepRunner& runner);

  [[nodiscard]] const std::string& saga_id() const override { return saga_id_; }
  [[nodiscard]] const std::string& key() const override { return key_; }
  [[nodiscard]] std::chrono::system_clock::time_point now() const override { return runner_.calls().step_time(); }
  [[nodiscard]] std::chrono::system_clock::time_point trigger_time() const override {
    return runner_.context().cause.recorded_at.value_or(runner_.calls().step_time());
  }
  [[nodiscard]] AlreadyRecorded already_recorded() override;
  [[nodiscard]] bool hold(std::string_view resource, std::int64_t amount) override;
  std::int64_t release(std::string_view resource) override;
  std::int64_t settle(std::string_view resource) override;
  [[nodiscard]] bool add(std::string_view resource, std::int64_t delta) override;
  void deadline(std::string_view timer_step, std::chrono::milliseconds after) override;
  [[nodiscard]] Round round() const override { return round_; }
  void set_timer(std::string_view timer_step, std::optional<std::chrono::milliseconds> after) override;
  std::vector<Row> sql(std::string_view statement, std::span<const std::string> parameters) override;
  void write_sql(std::string_view statement, std::span<const std::string> parameters) override;
  [[nodiscard]] StepRunner& step_runner() const override { return runner_; }
  void run_call(detail::OutsideCall& call) const override { runner_.send(call); }
  void note_exchange() override;
  void on_undo(std::function<void()> undone) override;
  void undo_resources() override;

  [[nodiscard]] bool uses_sql() const { return uses_sql_; }
  [[nodiscard]] bool nothing_new() const { return nothing_new_; }
  [[nodiscard]] const TimerRequests& timer_requests() const { return timers_; }
  /// No step compensates a refusal, so it ends the holds of this run and returns what take() has taken.
  void undo_if_refused(const std::multiset<std::string>& events);

 private:
  /// A delay that the step sets counts from now(), which may be the time of an earlier attempt.
  [[nodiscard]] std::chrono::milliseconds from_this_attempt(std::chrono::milliseconds delay) const;
  using Use = ResourceUse::Kind;
  struct Change {
    Use kind = Use::add;
    std::string resource;
    std::int64_t amount = 0;  ///< the delta of an add, and otherwise what the saga held before
    bool done = false;
    bool is_exchange = false;  ///< by take() or give()
    std::vector<std::function<void()>> on_undo{};
    bool may_be_rolled_back = false;
  };
  void note(Change change);
  void undo(const Change& change);
  std::int64_t end_hold(Use kind, std::string_view resource);

  [[nodiscard]] StepDatabase& database() const { return runner_.database(); }

  [[nodiscard]] TimePoint hold_expiry() const;
  /// Replaces the saga's hold. False, with no hold left, if the amount is not free.
  bool resize_hold(std::string_view resource, std::int64_t amount) const;
  std::int64_t use_resource(Use kind, std::string_view resource, std::int64_t amount = 0) const;

  const Part& part_;
  const PlannedStep& step_;
  StepRunner& runner_;
  std::vector<Change> changes_;
  std::size_t first_savepoint_ = SIZE_MAX;  ///< the size of changes_ when the step set it
  bool uses_sql_ = false;
  std::string key_;
  std::string saga_id_;
  TimePoint now_;
  bool nothing_new_ = false;
  const Scope& scope_;
  Round round_;
  TimerRequests timers_;
  std::set<std::string, std::less<>> held_;  ///< the resources that this run has held
};

}  // namespace quadrille::runtime
