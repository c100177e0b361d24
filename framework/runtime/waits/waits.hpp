#pragma once

#include "runtime/steps/cause.hpp"
#include "runtime/steps/part.hpp"
#include "runtime/steps/step_database.hpp"

namespace quadrille::runtime {

/// A saga's wait for the input of a step with `continues`. It is derived from the aggregate's events.
struct Wait {
  enum class State {
    unknown,  ///< no awaited event is recorded
    open,
    paused,    ///< a rival step has begun another round, which can open the wait again
    answered,  ///< the step has run
    over,      ///< a rival step has run, or the saga has ended
  };
  State state = State::unknown;
  Cause cause;           ///< continues the saga of the newest awaited event
  std::string ended_by;  ///< short name of the event
  bool has_succeeded = false;
  TimePoint opened_at{};

  [[nodiscard]] bool may_still_open() const { return state == State::unknown || state == State::paused; }
};

/// The aggregate for `value`, the content of the input's key field; empty for an unknown correlation value.
[[nodiscard]] std::optional<std::string> waiting_aggregate(const PlannedStep& step, Transaction& transaction,
                                                           const std::string& value);

/// `first_page` is what the caller has read of the aggregate's events.
[[nodiscard]] Wait find_wait(const Part& part, const PlannedStep& step, Transaction& transaction,
                             const std::string& key, const std::string& value,
                             const History& first_page = {.has_more = true});

/// Binds the correlation values of a new event to its aggregate. Throws Error(park) for an invalid or taken value.
/// `may_be_empty`: the step has lost the answer that would have had the value, so only a timer ends the wait.
void store_correlations(const Part& part, StepDatabase& database, const google::protobuf::Message& event,
                        const std::string& key, bool may_be_empty);

}  // namespace quadrille::runtime
