#pragma once

#include "history/instances.hpp"

namespace quadrille::history {

/// Why a saga is undone.
struct Cancellation {
  std::string event_id;  ///< of the event that has the reason
  std::string by;        ///< "a timeout", "the command CancelOrder" or "PaymentDeclined from payment.Charge"
  bool by_timer = false;
};

/// Follows the causes of the saga's end back to a refusal, a timer or a later command. Before the end, the latest
/// refusal counts. `events` are those that the instance has taken.
[[nodiscard]] std::optional<Cancellation> cancellation_of(const Graph& graph, const Instance& instance,
                                                          const std::vector<Event>& events);

}  // namespace quadrille::history
