#pragma once

#include "core/scope.hpp"
#include "core/withdrawal.hpp"
#include "runtime/calls/call_decision.hpp"
#include "runtime/calls/call_journal.hpp"
#include "runtime/calls/provider_gate.hpp"
#include "runtime/steps/cause.hpp"
#include "runtime/steps/step_database.hpp"

namespace quadrille::runtime {

/// What makes the calls of a command that continues a saga differ from those of other such commands.
[[nodiscard]] std::string command_suffix(const std::string& idempotency_key);

/// The outside calls of one run of a step. It carries out what decide_call() decides, and stores the results.
class StepCalls {
 public:
  /// Everything outlives this object.
  struct Run {
    const Part& part;
    const contract::Step& step;
    const Cause& cause;
    const Scope& scope;  ///< of that cause
    StepDatabase& database;
    CallJournal& journal;
    TimePoint now{};
  };
  static constexpr std::size_t max_answer_bytes = 64U << 10U;
  using Function = std::function<std::optional<std::string>(std::string key)>;

  explicit StepCalls(const Run& run);

  [[nodiscard]] TimePoint step_time() const { return step_time_; }
  /// Precedes every outside call, also one that only reads.
  void prepare(std::string answer_type = {});
  std::optional<std::string> call(std::string_view request, const Function& function,
                                  const detail::CallTerms& terms = {});
  /// Within the function of a call or a read: runs `request`, unless the provider is away. Its temporary failures count
  /// towards an outage.
  void reach_provider(const std::string& provider, const std::function<void()>& request);
  /// Before a call that is never sent again: throws now if the provider is away. Once its start has committed, a crash
  /// would lose a call that has only waited.
  void admit_before_start(const std::string& provider, std::string_view request);
  void note_no_reversal() { unreversed_.clear(); }
  [[nodiscard]] bool is_within_call() const { return current_.has_value(); }
  /// Within a call's function: an earlier sending of this call may have been applied.
  [[nodiscard]] bool is_resend() const { return is_resend_; }
  /// How the function of a withdrawal has ended.
  enum class Withdrawn : std::uint8_t { done, refused, later };
  /// Runs `function`, whose calls say nothing about the step's own outcome. `retry` would try it again.
  void withdraw(const WaitingMessage& retry, const std::function<Withdrawn()>& function);
  /// The result of the wait has arrived, so its withdrawal is no longer listed.
  void close_withdrawal();
  /// The step ends with an error of the runtime, even if it catches that.
  [[nodiscard]] bool is_stopped() const { return stop_ != nullptr; }
  /// An earlier attempt has made a call whose outcome the step has yet to record.
  [[nodiscard]] bool has_open_call() const;
  /// As CallRecord::request has it.
  [[nodiscard]] static std::string stored_request(std::string_view request);

  void step_returned() const;
  /// Called while an exception is handled that has left a call or a read. It precedes step_threw().
  void call_threw();
  /// Called while the step's exception is handled. `by_effect`: a function of Step has thrown it.
  void step_threw(bool by_effect);
  /// A refusal may leave calls that nothing reverses, so they are listed. So is each failed call of a compensation
  /// that reports its work as done. Returns the keys of the successful calls that a refusal leaves.
  [[nodiscard]] std::vector<std::string> step_emits(std::span<const contract::EventType* const> events);

 private:
  using Thrown = CallRecord::Thrown;
  using Index = std::optional<std::size_t>;  ///< into records_

  [[nodiscard]] const std::string& job() const;
  /// What makes this run's calls differ from those of the step's other runs in the saga.
  [[nodiscard]] std::string trigger() const;
  [[nodiscard]] bool is_own(const CallRecord& call) const;
  [[nodiscard]] std::vector<KnownCall> own_calls() const;
  [[nodiscard]] bool has_caught_error() const;
  /// An error of the runtime or of the database says nothing about a provider.
  [[nodiscard]] bool has_own_error() const { return stop_ != nullptr || run_.database.has_failed(); }
  /// Before a saga's first effect, a participant that was away reads the messages that may have cancelled it.
  void wait_for_catch_up();
  /// Called while the exception of a call is handled. The step may catch it, and a retry then gets it again.
  void keep_error(std::size_t index);
  /// Called while the step's exception is handled, which is that error of a call.
  void note_uncaught_error(std::size_t index);
  /// Marks a query's answered calls as polls, which hold up no other step and which its next run may leave out.
  void mark_polls();
  /// The step makes a new call instead of those that an operator has dismissed.
  void forget_dismissed_requests();
  /// Whether a stored call with the name of a new one belongs to the past, so that the new one needs the next name.
  [[nodiscard]] bool is_used_up(const CallRecord& stored, const CallRecord& record) const;
  /// The retry of a withdrawal may no longer need a call of an earlier try. That does not park it.
  [[nodiscard]] std::set<std::size_t> reach_unneeded_calls();
  /// No further try follows. The refused call is listed for an operator, and others without an answer are forgotten.
  void end_calls_of_withdrawal(const std::set<std::size_t>& calls, Index refused);
  void list_after_caught_error(std::span<const contract::EventType* const> events);
  [[nodiscard]] bool is_plain_refusal(std::span<const contract::EventType* const> events) const;
  std::optional<std::string> note_answer(std::size_t index, std::optional<std::string> answer,
                                         const detail::CallTerms& terms);
  [[nodiscard]] CallRecord new_record(const std::string& request) const;
  /// Begins the call if it is new. CallDecision::call is an index into records_.
  [[nodiscard]] CallDecision decide(const std::string& request, ResendWindow resend_within);
  [[nodiscard]] std::size_t begin_call(const std::string& request);
  /// Commits the start of a new call, or takes up the one that an ended job has left. Nothing if its name is used up.
  [[nodiscard]] Index claim(CallRecord record);
  CallRecord commit(const CallRecord& record, bool reopens);
  void reach(std::size_t index);
  /// Commits that the call is sent. Returns its status before.
  CallStatus begin_sending(std::size_t index);
  std::optional<std::string> send(std::size_t index, CallStatus before, const Function& function,
                                  const detail::CallTerms& terms = {});
  [[noreturn]] void park(std::size_t index, CallDecision::Reason reason);
  /// Ends the step with this error, even if it catches it.
  [[noreturn]] void stop(const auto& error) { std::rethrow_exception(stop_ = std::make_exception_ptr(error)); }

  const Run run_;
  std::vector<CallRecord>& records_ = run_.journal.calls.records;
  const std::string step_name_ = run_.cause.withdraws ? withdrawal_of(run_.step.name) : run_.step.name;
  TimePoint step_time_ = run_.now;
  std::string answer_type_;
  Index current_;  ///< whose function runs
  Index claimed_;  ///< its start is committed already
  bool is_resend_ = false;
  bool was_uncaught_ = false;  ///< the unknown result of the current call has ended an earlier attempt
  std::map<std::size_t, std::exception_ptr> errors_;
  std::set<std::size_t> replayed_;
  std::exception_ptr stop_;
  std::vector<std::size_t> unreversed_;  ///< the answered calls that a refusal would leave applied
  ProviderGate providers_{run_.part.outages(), run_.step.name, job(), run_.now};
};

}  // namespace quadrille::runtime
