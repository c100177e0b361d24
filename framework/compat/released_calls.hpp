#pragma once

#include "compat/calls_to_reverse.hpp"

namespace quadrille::runtime {

/// Adds Step::outside(), idempotency_key() and key_of_call(): framework/docs/reference/older-forms.md. They keep their
/// key names, find a changed request by its position, and ask the provider again if the step throws after an answer.
class ReleasedCalls final : public CallsToReverse {
 public:
  using CallsToReverse::CallsToReverse;

  /// The key of the call in progress, or else of the step's first call, which begins now if it has not yet.
  [[nodiscard]] std::string key();
  std::optional<std::string> outside(std::string_view request, const Function& function, bool replayable);
  [[nodiscard]] std::string key_of(std::string_view step);

  /// The compensation goes on to another event, whose calls `wanted` selects.
  void begin_part(std::function<bool(const CallRecord&)> wanted);
  void step_returned();
  /// `after_call`: the step has used no resource and no SQL since its last call.
  void step_threw(bool by_effect, bool after_call);

 private:
  using Request = std::optional<std::string>;
  /// Among the records that this run has not reached: one with the same request, one with the same basis, or the first.
  [[nodiscard]] Index closest_record(const Request& request) const;
  /// The record of an earlier attempt for the step's next call.
  [[nodiscard]] Index match(const Request& request);
  [[nodiscard]] std::size_t next_call(const Request& request);
  [[nodiscard]] std::size_t begin_new(const std::string& request);
  [[nodiscard]] std::uint32_t shared_positions();
  [[nodiscard]] bool may_ask_again(const CallRecord& call) const;
  /// The step gets this answer, so its later calls may depend on it.
  std::optional<std::string> learn(std::optional<std::string> answer);
  void end_bare_call(CallEvent event);
  [[nodiscard]] std::vector<CallRecord> past_calls_of(const contract::Step& step);

  std::uint64_t basis_ = run_.version;  ///< of the next call
  std::vector<std::size_t> made_;
  std::set<std::string> replaced_;   ///< names of records in whose position a new call was made
  std::set<std::string> displaced_;  ///< requests whose record another request has taken
  std::vector<CallRecord> unnamed_;  ///< further calls, whose keys key_of() could not return
  Index first_;
  Index bare_;  ///< begun by key(); the step may make the call itself
  CallStatus before_bare_ = not_applied;
};

}  // namespace quadrille::runtime
