#pragma once

#include "contract/model.hpp"
#include "ports/store.hpp"
#include "quadrille/v1/supervision_events.pb.h"

/// Brings the call records of a backup in line with the steps that have committed since.
namespace quadrille::recover {

/// A command or timer has recorded `event`. Ends its calls that were open in the backup, so that it does not run again,
/// and stores the response of a command.
void end_restored_calls(const contract::Step& step, const Event& event, Transaction& transaction);

/// The operators' retries among the restored events that gave a call a new key, which the backup does not know.
[[nodiscard]] std::vector<v1::ActTaken> retries_of_refused_calls(const std::string& participant,
                                                                 std::span<const Event> restored,
                                                                 Transaction& transaction);

}  // namespace quadrille::recover
