#pragma once

#include "quadrille/error.hpp"
#include "quadrille/recordable.hpp"

#include <chrono>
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

/// @cond
namespace detail {

/// What the runtime, replay and the test kit implement behind the functions of Step. Steps need none of it.
class StepHooks {
 public:
  virtual ~StepHooks() = default;
  [[nodiscard]] virtual const std::string& saga_id() const = 0;
  [[nodiscard]] virtual std::string idempotency_key() const = 0;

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
  /// Implements key_of_call().
  [[nodiscard]] virtual std::string find_call_key(std::string_view step) const {
    return saga_id() + ":" + std::string(step) + ":do";
  }

  /// Implements Step::move_timer() and Step::cancel_timer().
  virtual void change_timer(std::string_view /*timer_step*/, std::optional<std::chrono::milliseconds> /*after*/) {
    throw Error(Disposition::stop, "this implementation of Step does not override change_timer()");
  }
};

}  // namespace detail
/// @endcond

}  // namespace quadrille
