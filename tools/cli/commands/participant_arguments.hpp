#pragma once

#include "cli/commands/nats_arguments.hpp"
#include "quadrille/control/v1/control.pb.h"

#include <string>
#include <vector>

namespace quadrille::tool {

/// Which participant a command asks, and whether over NATS or in its database.
struct ParticipantArguments {
  NatsArguments nats;
  std::string database_url;
  std::string participant;

  /// With `may_be_all`, --participant is optional.
  void add_to(CLI::App& command, bool may_be_all);
  /// The given participant, or else all that are registered.
  [[nodiscard]] std::vector<std::string> participants() const;
  /// Throws asking::Silent.
  [[nodiscard]] control::v1::Answer ask(const control::v1::Ask& question) const;
};

/// Prints the failure of an answer. Returns 1 if the thing does not exist or is blocked, and otherwise 2. `listing` is
/// the line that says where to look it up.
int report_failure(const control::v1::Answer& answer, const std::string& listing);

}  // namespace quadrille::tool
