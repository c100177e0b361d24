#pragma once

#include "quadrille/participant.hpp"
#include "runtime/config/settings.hpp"

#include <string>

namespace quadrille::recovery {

/// `PROGRAM restore-effects`, which `quadrille recover --program` runs. It reruns the steps in quadrille.unproven on
/// the state that they saw. If a step returns the restored events again, its holds, SQL and timers are committed. A
/// step that asks for its idempotency key is stopped before its outside call. Returns the exit code.
[[nodiscard]] int restore_effects_command(int argc, char** argv, Participant& participant, const std::string& name,
                                          runtime::SettingsScope scope);

}  // namespace quadrille::recovery
