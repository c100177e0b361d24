#pragma once

#include "ports/store.hpp"
#include "runtime/steps/part.hpp"

#include <functional>

namespace quadrille::runtime {

/// A saga as one aggregate of this participant has recorded it.
struct SagaResult {
  bool known = false;               ///< the aggregate has an event of the saga
  std::string state = "RUNNING";    ///< or what `end` says: COMPLETED, CANCELLED, STUCK. Clients know no other value.
  std::string verdict = "RUNNING";  ///< history::State, which may also be COMPENSATING, before or after the end
  MessagePtr end;                   ///< the first event with an END role
};

/// `events` are the saga's events on the participant's streams for one key.
[[nodiscard]] SagaResult result_of(const Part& part, const std::vector<Event>& events);

/// Polls until the saga ends, the timeout passes or `give_up` returns true. Any instance may record the end.
[[nodiscard]] SagaResult await_result(const Part& part, Store& store, const std::string& key,
                                      const std::string& saga_id, std::chrono::milliseconds timeout,
                                      const std::function<bool()>& give_up);

}  // namespace quadrille::runtime
