#pragma once

#include "ports/store.hpp"

namespace quadrille::runtime {

/// The name of a retry with an edited payload starts with this. A colon and the changed fields follow.
inline constexpr std::string_view edited_retry_action = "retry-edited";
/// Marks a pending message whose payload an operator has changed.
inline constexpr const char* edited_header = "Quadrille-Edited";

/// Stores the new payload of `message` as a step record, and returns the action's name for the audit trail. The name is
/// published, so it contains no values.
[[nodiscard]] std::string record_edited_retry(Transaction& transaction, const std::string& participant,
                                              const WaitingMessage& message, const std::string& original);

}  // namespace quadrille::runtime
