#pragma once

#include "ports/calls.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace quadrille::runtime {

using ResendWindow = std::chrono::milliseconds;  ///< negative: no limit

/// A call that the running step has made for its job, in this attempt or an earlier one.
struct KnownCall {
  const CallRecord* record = nullptr;
  bool is_reached = false;   ///< by this attempt
  bool is_left_out = false;  ///< see DiscardedRuns
};

struct CallRequest {
  std::string request;
  TimePoint now{};
  ResendWindow resend_within{};
  /// The call that was added to the journal after the decision `begin`.
  std::optional<std::size_t> begun{};
  bool is_claimed = false;  ///< this attempt has committed the start of that call
};

struct CallDecision {
  enum class Action : std::uint8_t {
    begin,          ///< add a record to the journal, and decide again
    send,           ///< under the record's key
    replay_answer,  ///< return the stored answer
    replay_error,   ///< throw the stored error, because a later call depends on it
    park,
  };
  enum class Reason : std::uint8_t { none, may_be_reversed, passed_over, compensated, window_ended };

  Action action = Action::begin;
  std::size_t call = 0;  ///< in the journal; with `park`, the call that an operator has to look at
  Reason reason = Reason::none;
  /// The request takes the place of the dismissed calls that the step has not reached, so none is made past it.
  bool replaces_dismissed = false;
};

/// Rules 1 to 4 of framework/docs/guides/outside-calls.md, as a pure function. The journal is in the order of its
/// calls.
[[nodiscard]] CallDecision decide_call(std::span<const KnownCall> journal, const CallRequest& request);

/// The first call that stands and follows `call`, among those that the attempt has or has not reached.
[[nodiscard]] std::optional<std::size_t> later_call(std::span<const KnownCall> journal, const CallRecord& call,
                                                    bool is_reached);

[[nodiscard]] bool may_resend(const CallRecord& call, ResendWindow window, TimePoint now);

}  // namespace quadrille::runtime
