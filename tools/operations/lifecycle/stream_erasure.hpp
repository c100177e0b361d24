#pragma once

#include "operations/lifecycle/stored_sagas.hpp"

namespace quadrille::lifecycle {

/// Erases the values in an event. Returns false if it has none.
using EraseEvent = std::function<bool(Event&)>;

/// Returns the number of events in the streams that have values, and replaces them if the options ask for it.
///
/// The streams forbid deleting single messages, so a subject is purged up to the last message with a value. Before
/// that, everything to be purged is published again, without the values and under its id.
std::size_t erase_in_streams(const Deployment& deployment, const EraseEvent& erase);

}  // namespace quadrille::lifecycle
