#pragma once

#include "core/scope.hpp"
#include "ports/store.hpp"
#include "quadrille/step.hpp"
#include "runtime/calls/released_calls.hpp"
#include "runtime/steps/part.hpp"
#include "runtime/steps/step_admission.hpp"
#include "runtime/steps/step_database.hpp"
#include "runtime/steps/timer_plan.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

namespace quadrille::runtime {

/// The Step that a service author sees, over the open transaction.
class StepContext final : public Step {
 public:
  StepContext(const Part& part, const PlannedStep& step, StepAdmission& admission, const Cause& cause, TimePoint now,
              ReleasedCalls& calls);

  [[nodiscard]] const std::string& saga_id() const override { return saga_id_; }
  [[nodiscard]] const std::string& key() const override { return key_; }
  [[nodiscard]] std::chrono::system_clock::time_point now() const override { return calls_.step_time(); }
  [[nodiscard]] std::string idempotency_key() const override { return calls_.key(); }
  std::optional<std::string> call_outside(std::string_view request, const std::function<std::string(std::string)>& call,
                                          bool can_derive) override;
  void prepare_call(detail::CallKind kind, const std::string& answer_type) override { next_call_ = {kind, answer_type}; }
  void require_answers() const override { calls_.require_answers(); }
  void call_unrecorded(const std::function<void(std::string)>& call) override;
  [[nodiscard]] std::vector<RecordedCall> find_calls(std::string_view step) const override {
    return calls_.calls_of(step);
  }
  [[nodiscard]] std::string find_call_key(std::string_view step) const override { return calls_.key_of(step); }
  [[nodiscard]] AlreadyRecorded already_recorded() override;
  [[nodiscard]] bool hold(std::string_view resource, std::int64_t amount) override;
  std::int64_t release(std::string_view resource) override;
  std::int64_t settle(std::string_view resource) override;
  [[nodiscard]] bool add(std::string_view resource, std::int64_t delta) override;
  void deadline(std::string_view timer_step, std::chrono::milliseconds after) override;
  [[nodiscard]] Round round() const override { return round_; }
  void change_timer(std::string_view timer_step, std::optional<std::chrono::milliseconds> after) override;
  std::vector<Row> sql(std::string_view statement, std::span<const std::string> parameters) override;
  [[nodiscard]] StepAdmission& admission() const override { return admission_; }
  [[nodiscard]] bool undoes_calls() override { return admission_.undoes_calls(); }
  void note_exchange(std::function<void()> undone) override;

  [[nodiscard]] bool uses_sql() const { return uses_sql_; }
  [[nodiscard]] bool nothing_new() const { return nothing_new_; }
  [[nodiscard]] const TimerRequests& timer_requests() const { return timers_; }
  /// No step compensates a refusal, so it ends the holds of this run and returns what take() has taken. Returns true if
  /// the step has refused and keeps something that add() has taken.
  bool undo_if_refused(const std::multiset<std::string>& events);

 private:
  /// A delay that the step sets counts from now(), which may be the time of an earlier attempt.
  [[nodiscard]] std::chrono::milliseconds from_this_attempt(std::chrono::milliseconds delay) const;
  struct Change {
    std::string resource;
    std::int64_t delta = 0;
    bool done = false;
    bool is_exchange = false;  ///< by take() or give()
    std::function<void()> undone{};
    bool may_be_rolled_back = false;
  };
  [[nodiscard]] bool is_refusal(const std::multiset<std::string>& events) const;
  void undo_exchanges();

  /// It may be held anew.
  void forget(std::string_view resource);

  [[nodiscard]] TimePoint hold_expiry() const;
  /// Replaces the saga's hold. False, with no hold left, if the amount is not free.
  bool resize_hold(Quantities& quantities, std::string_view resource, std::int64_t amount) const;

  const Part& part_;
  const PlannedStep& step_;
  StepAdmission& admission_;
  StepDatabase& database_;
  std::vector<Change> changes_;
  std::size_t first_savepoint_ = SIZE_MAX;  ///< the size of changes_ when the step set it
  bool uses_sql_ = false;
  std::string key_;
  std::string saga_id_;
  TimePoint now_;
  bool nothing_new_ = false;
  Scope scope_;
  Round round_;
  ReleasedCalls& calls_;
  std::pair<detail::CallKind, std::string> next_call_{};
  TimerRequests timers_;
  std::map<std::string, std::int64_t, std::less<>> held_;  ///< the resources of this run, with the amount held before
};

}  // namespace quadrille::runtime
