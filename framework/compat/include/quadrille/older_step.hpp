#pragma once

#include "quadrille/detail/step_runtime.hpp"
#include "quadrille/error.hpp"

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

/// Marks an older form. Compile with -DQUADRILLE_WARN_DEPRECATED to get a warning for each use.
#ifdef QUADRILLE_WARN_DEPRECATED
#define QUADRILLE_REPLACED_BY(what) [[deprecated("replaced by " what)]]
#else
#define QUADRILLE_REPLACED_BY(what)
#endif
/// The older forms use each other without a warning.
#define QUADRILLE_BEGIN_OLDER_CODE \
  _Pragma("GCC diagnostic push") _Pragma("GCC diagnostic ignored \"-Wdeprecated-declarations\"")
#define QUADRILLE_END_OLDER_CODE _Pragma("GCC diagnostic pop")

namespace quadrille {

/// An outside call that a step has made: see Step::calls().
struct RecordedCall {
  std::string key;      ///< the idempotency key that the provider was given
  std::string request;  ///< its first 1,024 bytes
  /// Empty if no answer is stored. The provider may have applied the call all the same.
  std::optional<std::string> answer;

  /// The answer as the type that the call returned.
  template <Recordable Answer>
  [[nodiscard]] std::optional<Answer> answer_as() const {
    return answer ? std::optional(detail::decode_answer<Answer>(*answer)) : std::nullopt;
  }
};

/// An outside call that the provider has answered: see Step::standing_calls().
struct StandingCall {
  std::string key;      ///< the idempotency key that the provider was given
  std::string request;  ///< its first 1,024 bytes
  std::string answer;   ///< as it is if the call returned a string; empty if it returned nothing

  /// The answer as the type that the call returned.
  template <Recordable Answer>
  [[nodiscard]] Answer answer_as() const {
    return detail::decode_answer<Answer>(answer);
  }
};

/// @cond
namespace detail {

/// Which function of Step makes an outside call.
enum class CallKind : std::uint8_t { outside, call, read };

/// A program's own Step that forwards admission() to the runtime's Step obeys the contract's rules.
struct Admission {
  Runner* runner = nullptr;
};

}  // namespace detail

namespace detail::compat {

/// What the older forms need of one run of a step. The runtime creates it at their first use.
class OlderFunctions {
 public:
  virtual ~OlderFunctions() = default;
  [[nodiscard]] virtual std::string idempotency_key() = 0;
  /// Without an answer type, the answer is not recorded.
  virtual std::optional<std::string> outside(std::string_view request, const std::optional<std::string>& answer_type,
                                             const OutsideCall::Function& function) = 0;
  [[nodiscard]] virtual std::vector<RecordedCall> calls(std::string_view step) = 0;
  /// Throws if a call that calls() has returned without an answer may have been applied.
  virtual void require_answers() = 0;
  [[nodiscard]] virtual std::string key_of_call(std::string_view step) = 0;

  /// For a compensation without an event to undo: whether a call of its step stands. If so, the run's changes to the
  /// database are discarded, because that step has committed none.
  [[nodiscard]] virtual bool undoes_calls() = 0;
  /// Runs such a compensation. It ends at its first own call, unless it has asked for the calls of its step.
  virtual void run_early(const std::function<void()>& code, bool has_own_state) = 0;
  virtual void asks_for_calls() = 0;
  /// Calls `code` for each event to undo, or with an empty event in an early run.
  virtual Outcome undo_each(const StepEntry& entry, const google::protobuf::Message& trigger,
                            const std::function<Outcome(const google::protobuf::Message&)>& code) = 0;
  /// Whether a function that takes no state is skipped.
  [[nodiscard]] virtual bool is_out_of_turn() = 0;
};

QUADRILLE_BEGIN_OLDER_CODE
/// The functions of Step that only programs for earlier releases use: framework/docs/reference/older-forms.md.
///
/// Such a program may also implement Step itself, for a test. The defaults here lead to the functions that it
/// overrides.
class OlderStep : protected StepRuntime {
 public:
  ~OlderStep() override = default;
  [[nodiscard]] virtual const std::string& saga_id() const = 0;

  /// The key of the step's first outside call, or of the call in progress.
  QUADRILLE_REPLACED_BY("the key that step.call passes to its function")
  [[nodiscard]] virtual std::string idempotency_key() const {
    before_own_call();
    std::string key;
    OutsideCall call{.effect = "idempotency_key"};
    call.older = [&](OlderFunctions* older) {
      if (older == nullptr) not_overridden("idempotency_key");
      key = older->idempotency_key();
    };
    run_call(call);
    return key;
  }

  /// Its keys are longer than those of Step::call(), it finds a changed request by its position, and it asks the
  /// provider again if the step throws after the answer.
  template <class Call>
  QUADRILLE_REPLACED_BY("step.call")
  [[nodiscard]] auto outside(std::string_view request, const Call& call) -> decltype(call(std::string())) {
    return static_cast<decltype(call(std::string()))>(recorded_call(request, call, false).value());
  }

  /// Like the other overload, for any type of answer. If the answer was not recorded, replay calls `recorded` to derive
  /// it from the Outcome that the step returned at the time.
  template <class Outcome, class Call, class Recorded>
  QUADRILLE_REPLACED_BY("step.call")
  [[nodiscard]] auto outside(const Call& call, const Recorded& recorded) -> decltype(call(std::string())) {
    if constexpr (Recordable<decltype(call(std::string()))>) {
      if (auto answer = recorded_call({}, call, true)) return std::move(*answer);
    }
    if (const auto* outcome = recorded_outcome()) return recorded(dynamic_cast<const Outcome&>(*outcome));
    return unrecorded_call(call);
  }

  /// The answered calls that a step of this participant, by its rpc name, has made for this saga and aggregate, oldest
  /// first. The step's compensation gets those that it has not reversed yet. The running step goes no further while
  /// the answer to one is missing.
  QUADRILLE_REPLACED_BY("the provider's id in the event that the compensation undoes")
  [[nodiscard]] std::vector<StandingCall> standing_calls(std::string_view step) const {
    std::vector<StandingCall> standing;
    for (auto& made : calls(step))
      if (made.answer) standing.push_back({std::move(made.key), std::move(made.request), std::move(*made.answer)});
    require_answers();
    return standing;
  }

  /// Like standing_calls(), but also returns calls without an answer. It waits only while one is resent.
  QUADRILLE_REPLACED_BY("the provider's id in the event that the compensation undoes")
  [[nodiscard]] std::vector<RecordedCall> calls(std::string_view step) const {
    if (auto* older = older_functions(*this)) older->asks_for_calls();
    return find_calls(step);
  }

  /// Returns the encoded answer. Returns nothing only if the caller `can_derive` the answer from recorded_outcome().
  virtual std::optional<std::string> call_outside(std::string_view request, const OutsideCall::Function& call,
                                                  bool can_derive) {
    const auto [kind, type] = std::exchange(prepared_, {});
    if (kind == CallKind::outside || step_runner() == nullptr) return send_outside(request, type, call, can_derive);
    OutsideCall exact{.request = request, .is_read = kind == CallKind::read, .answer_type = type, .function = call};
    if (!exact.is_read) before_own_call();
    run_call(exact);
    return std::move(exact.answer);
  }
  /// Describes the call_outside() that follows.
  virtual void prepare_call(CallKind kind, const std::string& answer_type) { prepared_ = {kind, answer_type}; }
  [[nodiscard]] virtual Admission& admission() const { return admission_ = {step_runner()}; }
  /// For a call whose answer cannot be encoded.
  virtual void call_unrecorded(const std::function<void(std::string)>& function) {
    OutsideCall call{.effect = "idempotency_key"};
    call.older = [&](OlderFunctions* older) {
      if (older == nullptr) return function(idempotency_key());
      older->outside({}, std::nullopt, [&](std::string key) { return function(std::move(key)), std::string(); });
    };
    run_call(call);
  }
  /// In a replay: what the step returned at the time, if that is recorded. Otherwise nullptr.
  [[nodiscard]] virtual const google::protobuf::Message* recorded_outcome() const { return nullptr; }
  [[nodiscard]] virtual std::vector<RecordedCall> find_calls(std::string_view step) const {
    OutsideCall call{.effect = "calls", .request = step};
    call.older = [&](OlderFunctions* older) {
      for (auto& made :
           older == nullptr ? std::vector<RecordedCall>{{find_call_key(step), {}, {}}} : older->calls(step))
        call.rows.push_back({std::move(made.key), std::move(made.request), std::move(made.answer)});
    };
    run_call(call);
    std::vector<RecordedCall> found;
    for (const auto& row : call.rows) found.push_back({row.at(0).value_or(""), row.at(1).value_or(""), row.at(2)});
    return found;
  }
  virtual void require_answers() const {
    if (auto* older = older_functions(*this)) older->require_answers();
  }
  void note_exchange(std::function<void()> /*undone*/) override {}
  [[nodiscard]] virtual std::string find_call_key(std::string_view step) const {
    auto* older = older_functions(*this);
    return older == nullptr ? saga_id() + ":" + std::string(step) + ":do" : older->key_of_call(step);
  }
  /// Whether a compensation with nothing to undo runs for the calls of its step. A replay answers from its record.
  [[nodiscard]] virtual bool undoes_calls() {
    auto* older = older_functions(*this);
    return older != nullptr && older->undoes_calls();
  }
  virtual void change_timer(std::string_view timer_step, std::optional<std::chrono::milliseconds> after) {
    if (step_runner() == nullptr) not_overridden("change_timer");
    set_timer(timer_step, after);
  }

  /// Null if a program implements the Step.
  static OlderFunctions* older_functions(const OlderStep& step) {
    auto* runner = step.admission().runner;
    return runner == nullptr ? nullptr : &runner->older();
  }

 protected:
  [[nodiscard]] Runner* step_runner() const override { return nullptr; }
  void run_call(OutsideCall& call) const override {
    if (call.older) return call.older(nullptr);
    auto& self = const_cast<OlderStep&>(*this);
    self.prepare_call(call.is_read ? CallKind::read : CallKind::call, call.answer_type);
    call.answer = self.call_outside(call.request.value_or(""), call.function, false);
  }
  void set_timer(std::string_view timer_step, std::optional<std::chrono::milliseconds> after) override {
    change_timer(timer_step, after);
  }

 private:
  [[noreturn]] static void not_overridden(const std::string& function) {
    throw Error(Disposition::stop, "this implementation of Step does not override " + function + "()");
  }

  void before_own_call() const {
    if (auto* runner = admission().runner) runner->before_call();
  }

  std::optional<std::string> send_outside(std::string_view request, const std::string& answer_type,
                                          const OutsideCall::Function& function, bool can_derive) {
    OutsideCall call{.request = request};
    call.is_optional = [&] { return can_derive && recorded_outcome() != nullptr; };
    call.older = [&](OlderFunctions* older) {
      if (older != nullptr)
        call.answer = older->outside(request, answer_type, function);
      else if (!call.is_optional())
        call.answer = function(idempotency_key());
    };
    run_call(call);
    return std::move(call.answer);
  }

  template <class Call>
  auto recorded_call(std::string_view request, const Call& call, bool can_derive) {
    before_own_call();
    return typed_call(call, [&](const std::string& type, const OutsideCall::Function& function) {
      if (step_runner() == nullptr) prepare_call(CallKind::outside, type);
      return step_runner() == nullptr ? call_outside(request, function, can_derive)
                                      : send_outside(request, type, function, can_derive);
    });
  }

  template <class Call>
  auto unrecorded_call(const Call& call) -> decltype(call(std::string())) {
    using Answer = decltype(call(std::string()));
    before_own_call();
    if constexpr (std::is_void_v<Answer>) {
      call_unrecorded([&](std::string call_key) { call(std::move(call_key)); });
    } else if constexpr (std::is_move_constructible_v<Answer>) {
      struct Held {
        Answer answer;
      };
      std::optional<Held> held;
      call_unrecorded([&](std::string call_key) { held.emplace(Held{call(std::move(call_key))}); });
      return std::forward<Answer>(held.value().answer);
    } else {
      return call(idempotency_key());
    }
  }

  std::pair<CallKind, std::string> prepared_;
  mutable Admission admission_;
};
QUADRILLE_END_OLDER_CODE

}  // namespace detail::compat
/// @endcond
}  // namespace quadrille
