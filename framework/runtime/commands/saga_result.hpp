#pragma once

#include "ports/store.hpp"
#include "quadrille/v1/orchestration.pb.h"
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

/// The transition in an orchestrator's event, if it leaves the saga compensating.
[[nodiscard]] std::optional<v1::SagaMove> compensating_move(const google::protobuf::Message& event);

/// Passes the saga's events on the participant's streams for `key` to `is_enough`, at first and whenever there are
/// more. It polls until that or `give_up` returns true, or the timeout passes. Any instance may record the events.
void poll_saga(const Part& part, Store& store, const std::string& key, const std::string& saga_id,
               std::chrono::milliseconds timeout, const std::function<bool()>& give_up,
               const std::function<bool(const std::vector<Event>&)>& is_enough);

/// Polls until the saga ends.
[[nodiscard]] SagaResult await_result(const Part& part, Store& store, const std::string& key,
                                      const std::string& saga_id, std::chrono::milliseconds timeout,
                                      const std::function<bool()>& give_up);

}  // namespace quadrille::runtime
