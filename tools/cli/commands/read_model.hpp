#pragma once

#include "cli/commands/nats_arguments.hpp"

#include <string>

namespace quadrille::tool {

/// Shows how far a participant is with what it hears, until there is nothing more: so one sees a read model being made
/// anew. The exit code: 1 where something it heard is stuck. Throws where nobody says that it runs, or NATS is away.
[[nodiscard]] int follow_read_model(const NatsArguments& nats, const std::string& participant);

}  // namespace quadrille::tool
