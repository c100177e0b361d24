#pragma once

#include "ports/pending_message.hpp"
#include "quadrille/error.hpp"

#include <chrono>
#include <memory>
#include <string>
#include <string_view>

namespace quadrille::runtime {

struct RecordedRun;

/// Why an attempt of a step failed.
struct Failure {
  enum class Kind {
    transient,   ///< Error(retry), or a timeout
    unexpected,  ///< an exception that is no Error; retried too
    permanent,   ///< Error(park)
    contention,  ///< another transaction was in the way
    busy,        ///< a lock or a connection was not available in time
    fatal,       ///< Error(stop)
    crashed,     ///< the process ended repeatedly while the step ran; only an operator retries it
    waiting,     ///< AwaitsCall or RetryAfter; not counted as an attempt
    left,        ///< NeedsOtherVersion; never parked
  };
  Kind kind = Kind::transient;
  std::string reason;
  ReasonClass reason_class = ReasonClass::technical;
  std::string step;                            ///< empty if no step had begun
  std::shared_ptr<RecordedRun> run = nullptr;  ///< set if a step threw, or its result was refused
  std::chrono::milliseconds delay{};           ///< of a wait; otherwise the least time until a retry
  // These become the members of WaitingMessage.
  WaitsFor waits_for = WaitsFor::retry;
  std::string awaited{};
  bool needs_settlement = false;
  bool is_due_to_provider = false;  ///< it is away, has failed for the moment, or has asked for a pause
  bool is_not_yet = false;          ///< the step has thrown NotYet

  /// The step has named the delay itself, with RetryAfter.
  [[nodiscard]] bool is_postponed() const { return kind == Kind::waiting && reason_class == ReasonClass::overload; }
  [[nodiscard]] bool hopeless() const { return kind == Kind::permanent || kind == Kind::crashed; }
};

/// An error of the runtime that knows what it means for a step's attempt.
class DescribedError : public Error {
 public:
  using Error::Error;
  [[nodiscard]] virtual Failure as_failure(const std::string& step) const = 0;
};

/// Describes the exception that is being handled, whatever its type.
[[nodiscard]] Failure current_failure(const std::string& step);

}  // namespace quadrille::runtime
