#pragma once

#include "runtime/steps/part.hpp"
#include "runtime/steps/unit_of_work.hpp"

namespace quadrille::runtime {

/// Marks a message of an external service. The value identifies it if the message has no id of its own.
inline constexpr const char* import_header = "Quadrille-Import";

/// Appends the message to the participant's copy of the external aggregate, and thereby to the outbox. Does nothing for
/// a duplicate or a type that no step consumes. Throws Error(park) for an unreadable message, and NotYet for a reply
/// that no saga waits for.
void import_event(const Part& part, Transaction& transaction, const Message& message, const Limits& limits,
                  TimePoint now);

/// The copy of an own event for an external service, if its contract has `publish_to`.
[[nodiscard]] std::optional<Message> exported(const Part& part, const Event& event);

}  // namespace quadrille::runtime
