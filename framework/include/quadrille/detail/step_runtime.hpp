#pragma once

#include "quadrille/copy_by_name.hpp"
#include "quadrille/key_retention.hpp"
#include "quadrille/meaning.hpp"
#include "quadrille/recordable.hpp"

#include <google/protobuf/message.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

/// @cond
/// The interface between the public headers and the runtime. Programs do not use it.
namespace quadrille {
class Step;

namespace detail {

using Outcome = std::unique_ptr<google::protobuf::Message>;

/// One row of a participant's table of steps.
struct StepEntry {
  const google::protobuf::Message* outcome = nullptr;  ///< a prototype of the rpc's output
  const google::protobuf::Message* undone = nullptr;   ///< a prototype of the event that a compensation can take
  bool has_own_state = false;
  /// The fields that a compensation with nothing to undo does not copy from its trigger.
  std::vector<std::string_view> left_empty{};
  std::string_view reason{};  ///< the contract's option, for a step without code
};

/// The first event of each of the outcome's groups, with the trigger's fields of the same name and type. An event of
/// `left_open` is chosen only if its group has no other.
inline Outcome first_outcome(const StepEntry& entry, const google::protobuf::Message& trigger, bool is_event,
                             const std::vector<std::string>& left_open) {
  using google::protobuf::FieldDescriptor;
  const auto skips = [&](const FieldDescriptor& source, const FieldDescriptor& target) {
    return !same_type(source, target) || std::ranges::contains(entry.left_empty, std::string(target.name()));
  };
  Outcome outcome(entry.outcome->New());
  const auto& type = *outcome->GetDescriptor();
  if (is_event) copy_with_member(trigger, *outcome, skips);
  const auto& reflection = *outcome->GetReflection();
  for (int i = 0; !is_event && i < type.field_count(); ++i) {
    const auto* field = type.field(i);
    const auto* choice = field->real_containing_oneof();
    // Nothing is the only member without fields. An event takes its place, so that the saga goes on.
    const auto* chosen = choice == nullptr ? nullptr : reflection.GetOneofFieldDescriptor(*outcome, choice);
    if (!field->is_repeated() && (chosen == nullptr || chosen->message_type()->field_count() == 0 ||
                                  std::ranges::contains(left_open, chosen->message_type()->name())))
      copy_with_member(trigger, *reflection.MutableMessage(outcome.get(), field), skips);
  }
  return outcome;
}

/// The parameters that a step's function has besides the Step.
enum class Signature : std::uint8_t { trigger_and_state, trigger, undone_and_trigger, undone };

struct StepCode {
  /// Calls the step's function with that signature. The outcome of a function that returns void is null. Empty
  /// for a step without code.
  std::function<Outcome(Signature, const google::protobuf::Message* undone)> call{};
  /// Calls the compensation with this index in the contract, with a signature that takes the undone event.
  std::function<Outcome(int step_index, Signature, const google::protobuf::Message& trigger,
                        const google::protobuf::Message& undone)>
      undo{};
  /// Calls the function that withdraws what the step with this index waits for.
  std::function<void(int step_index, const google::protobuf::Message& pending)> withdraw{};
  /// Calls the function that reads the step's command. Empty if the step cannot have one.
  std::function<Meaning()> read{};
};

enum class LogLevel : std::uint8_t { debug, info, warn, error };

/// Step::undo_sql() sends this statement, so that it is recorded and replayed like any other.
inline constexpr std::string_view undo_sql_statement = "ROLLBACK TO quadrille_sql";

/// One run of a step.
class Runner {
 public:
  virtual ~Runner() = default;
  /// Applies the contract's rules, and calls the step's code if they allow it.
  virtual Outcome run(const StepEntry& entry, const google::protobuf::Message& trigger, Step& step,
                      const StepCode& code) = 0;
  /// The participant's class does not override the function that was just called.
  virtual void note_no_code() = 0;
  /// Precedes Step::call(), also in a replay.
  virtual void before_call() = 0;
  [[nodiscard]] virtual bool runs_command() const = 0;
  [[nodiscard]] virtual const Meaning& meaning() const = 0;
  virtual void note_no_reversal() = 0;
  [[nodiscard]] virtual bool has_used_sql() const = 0;
  virtual void keep_changes() = 0;
  /// The reason that the step's cancel command or an operator has given, or else `usual`.
  [[nodiscard]] virtual std::string cancel_reason(const google::protobuf::Message& trigger,
                                                  std::string_view usual) const = 0;
  virtual void log(LogLevel level, std::string_view text) const = 0;
};

/// How the journal treats the result of a call.
struct CallTerms {
  KeyRetention keeps_keys = never;
  /// The call is never sent twice. This is its answer if its result is unknown.
  std::optional<std::string_view> answer_if_lost{};
  bool has_earlier_result = false;                            ///< its function repeats that, and sends nothing
  bool keeps_any_size = false;                                ///< the caller limits the size of the answer
  std::function<bool(std::string_view answer)> is_decline{};  ///< may be empty
};

/// An HTTP response, as far as a rerun needs it to judge it again.
struct CallResponse {
  int status = 0;
  std::string body{};
  std::vector<std::string> headers{};  ///< NAME: VALUE
  bool is_resend = false;
  std::string meaning{};  ///< such as "declined"
};

/// A request to another system, on its way through recording, replay and the test kit.
struct OutsideCall {
  using Function = std::function<std::string(std::string key)>;
  std::string_view request{};
  bool is_read = false;
  std::string_view provider{};  ///< if set, a temporary failure may be an outage of that provider
  CallTerms terms{};
  std::string answer_type{};
  Function function{};  ///< returns the encoded answer

  /// If the function throws, it may leave the provider's response here for the step record.
  std::optional<std::string> answer{};

  // Only a Provider sets the rest.
  bool requires_json = false;              ///< of a successful answer
  std::optional<CallResponse> response{};  ///< the one that `function` has received
  /// Treats a recorded response as `function` treats a new one: sets its meaning, and returns the answer or throws.
  std::function<std::string(CallResponse&)> interpret{};
  bool has_judge = false;
};

/// What the runtime, replay and the test kit implement behind the templates of Step.
class StepRuntime {
 public:
  virtual ~StepRuntime() = default;
  [[nodiscard]] virtual Runner& step_runner() const = 0;
  virtual void run_call(OutsideCall& call) const = 0;
  /// Step::execute() with text parameters.
  virtual void write_sql(std::string_view statement, std::span<const std::string> parameters) = 0;
  /// The last add() belongs to take() or give().
  virtual void note_exchange() = 0;
  /// `undone` runs if the last add(), hold(), release() or settle() is undone.
  virtual void on_undo(std::function<void()> undone) = 0;
  /// The part of Step::undo_changes() that concerns counted resources.
  virtual void undo_resources() = 0;
  /// Moves the saga's timers of that step, or cancels them if there is no delay.
  virtual void set_timer(std::string_view timer_step, std::optional<std::chrono::milliseconds> after) = 0;
};

/// Runs a call whose function returns a typed answer. `send` gets the answer's type and the encoding function, and
/// returns the encoded answer. The result is empty if there is none.
template <class Function, class Send>
auto typed_call(const Function& function, const Send& send) {
  using Answer = decltype(function(std::string()));
  static_assert(std::is_void_v<Answer> || Recordable<Answer>,
                "an outside call returns nothing, a std::string, a number, a bool or a Protobuf message");
  if constexpr (std::is_void_v<Answer>) {
    return typed_call([&](std::string key) { return function(std::move(key)), std::string(); }, send);
  } else if constexpr (Recordable<Answer>) {
    std::optional<Answer> answer;
    const std::optional<std::string> bytes = send(answer_type<Answer>(), [&](std::string key) {
      return encode_answer(answer.emplace(function(std::move(key))));
    });
    if (!answer && bytes) answer = decode_answer<Answer>(*bytes);
    return answer;
  }
}

template <class Rep, class Period>
constexpr std::chrono::milliseconds bounded_delay(std::chrono::duration<Rep, Period> delay) {
  constexpr std::chrono::milliseconds longest = std::chrono::days(36'500);
  const std::chrono::duration<double, std::milli> exact = delay;
  if (exact > longest || exact < -longest) return exact > longest ? longest : -longest;
  return std::chrono::duration_cast<std::chrono::milliseconds>(delay);
}

}  // namespace detail
}  // namespace quadrille
/// @endcond
