#pragma once

#include "runtime/common/import_headers.hpp"
#include "runtime/steps/part.hpp"
#include "runtime/work/unit_of_work.hpp"

namespace quadrille::runtime {

/// Appends the message to the participant's copy of the external aggregate, and thereby to the outbox. Does nothing for
/// a duplicate. False if no step consumes its type. Throws Error(park) for an unreadable message, and NotYet for a
/// reply that no saga waits for.
[[nodiscard]] bool import_event(const Part& part, Transaction& transaction, const Message& message,
                                const Limits& limits, TimePoint now);

/// Adds the key and the waiting saga to the headers of a rejected message, as far as they can be found.
void label_import(const Part& part, Transaction& transaction, Message& message);

/// False for a failure of the database.
[[nodiscard]] bool is_fault_of_message(const Error& error);

}  // namespace quadrille::runtime
