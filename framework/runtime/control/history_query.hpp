#pragma once

#include "ports/history_store.hpp"
#include "quadrille/control/v1/history.pb.h"

namespace quadrille::runtime {

[[nodiscard]] control::v1::HistoryPage::WireEvent to_wire(const Event& event);
/// Throws Error(park) if it is no event.
[[nodiscard]] Event from_wire(const control::v1::HistoryPage::WireEvent& wire);

/// Reads one page, small enough for a NATS reply. Throws Error(park) for an invalid query, or if `history` is null.
[[nodiscard]] control::v1::HistoryPage read_history(HistoryStore* history, const control::v1::HistoryQuery& query);

}  // namespace quadrille::runtime
