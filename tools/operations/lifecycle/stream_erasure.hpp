#pragma once

#include "operations/lifecycle/stored_sagas.hpp"

namespace quadrille::lifecycle {

/// Erases the values in an event. Returns false if it has none.
using EraseEvent = std::function<bool(Event&)>;

/// Returns the number of events in the streams that have values, and replaces them if the options ask for it.
///
/// The streams forbid deleting single messages, so the subjects of an aggregate's kind and partition are purged.
/// Before that, everything to be purged is published again, in order, without the values and under its id.
std::size_t erase_in_streams(const Deployment& deployment, const EraseEvent& erase);

}  // namespace quadrille::lifecycle
