#pragma once

#include "quadrille/error.hpp"
#include "quadrille/recordable.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace google::protobuf {
class Message;
}  // namespace google::protobuf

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

/// What the contract's rules say about the running step. The defaults allow everything.
class Admission {
 public:
  virtual ~Admission() = default;
  enum class Verdict : std::uint8_t { run, forbidden, nothing_to_undo };
  [[nodiscard]] virtual Verdict verdict() { return Verdict::run; }
  /// A second start on one aggregate, or a command for which no saga waits. A step that takes its state decides itself.
  [[nodiscard]] virtual bool is_out_of_turn() { return false; }
  /// The serialized events that a compensation undoes, or the one that a timer step without code copies.
  [[nodiscard]] virtual std::vector<std::string> events() { return {}; }
  /// From now on, Step::calls() returns only the calls that belong to this one of events().
  virtual void select(std::size_t /*index*/) {}

  /// Ends a compensation that runs only for the calls of its step, but makes a call of its own without asking for them.
  struct IgnoresCalls {};
  bool must_ask_for_calls = false;
};

/// Which function of Step makes an outside call.
enum class CallKind : std::uint8_t { outside, call, read };

/// What the runtime, replay and the test kit implement behind the functions of Step. Steps need none of it.
class StepHooks {
 public:
  virtual ~StepHooks() = default;
  [[nodiscard]] virtual const std::string& saga_id() const = 0;
  [[nodiscard]] virtual std::string idempotency_key() const = 0;

  /// Describes the call_outside() that follows.
  virtual void prepare_call(CallKind /*kind*/, const std::string& /*answer_type*/) {}
  /// Returns the encoded answer. Returns nothing only if the caller `can_derive` the answer from recorded_outcome().
  virtual std::optional<std::string> call_outside([[maybe_unused]] std::string_view request,
                                                  const std::function<std::string(std::string)>& call,
                                                  bool can_derive) {
    if (can_derive && recorded_outcome() != nullptr) return std::nullopt;
    return call(idempotency_key());
  }
  /// For a call whose answer cannot be encoded.
  virtual void call_unrecorded(const std::function<void(std::string)>& call) { call(idempotency_key()); }
  /// In a replay: what the step returned at the time, if that is recorded. Otherwise nullptr.
  [[nodiscard]] virtual const google::protobuf::Message* recorded_outcome() const { return nullptr; }

  /// Implements Step::calls().
  [[nodiscard]] virtual std::vector<RecordedCall> find_calls(std::string_view step) const {
    return {{find_call_key(step), {}, {}}};
  }
  /// Throws if a call that the last find_calls() has returned without an answer may have been applied.
  virtual void require_answers() const {}
  /// Implements key_of_call().
  [[nodiscard]] virtual std::string find_call_key(std::string_view step) const {
    return saga_id() + ":" + std::string(step) + ":do";
  }

  [[nodiscard]] virtual Admission& admission() const {
    static thread_local Admission everything;
    return everything;
  }
  /// For a compensation without an event to undo: whether a call of its step stands. If so, the run's changes to the
  /// database are discarded, because that step has committed none.
  [[nodiscard]] virtual bool undoes_calls() { return false; }
  /// The last add() belongs to Step::take() or Step::give(). `undone` may be empty.
  virtual void note_exchange(std::function<void()> /*undone*/) {}

  /// Implements Step::move_timer() and Step::cancel_timer().
  virtual void change_timer(std::string_view /*timer_step*/, std::optional<std::chrono::milliseconds> /*after*/) {
    throw Error(Disposition::stop, "this implementation of Step does not override change_timer()");
  }
};

}  // namespace detail
/// @endcond

}  // namespace quadrille
