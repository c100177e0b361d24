#include "operations/deploy/retire.hpp"

#include "cli/commands/commands.hpp"
#include "cli/commands/nats_arguments.hpp"

#include <iostream>
#include <memory>

namespace quadrille::tool {
namespace {

struct RetireOptions {
  NatsArguments nats;
  std::string participant;
};

/// What is no name would be asked of the broker as another subject, whose answer helps nobody.
void check_name(const std::string& participant) {
  if (participant.empty() || participant.find_first_of(" \t\r\n.*>-") != std::string::npos)
    throw CLI::ValidationError(
        "participant",
        "'" + participant +
            "' is not a valid participant name: give the one in its contract, of letters, digits and underscores");
}

int run(const RetireOptions& options) {
  check_name(options.participant);
  const auto retired = deploy::retire(options.nats.settings(), options.participant);
  if (retired.consumers > 0 || retired.registered) {
    std::cout << options.participant << " is retired: " << retired.consumers << " consumers deleted\n";
    return 0;
  }
  std::cerr << "quadrille: the broker has no record of " << options.participant << "; is the name right?\n";
  return 1;
}

}  // namespace

void add_retire(CLI::App& app, int& exit_code) {
  auto options = std::make_shared<RetireOptions>();
  auto* command = app.add_subcommand(
      "retire",
      "Remove a permanently stopped participant from the broker.\n\n"
      "Deletes its consumers and notifies the tracker, which stops reporting it as silent. Its events and\n"
      "the history of its sagas remain. Stop all its instances first, and use the same permissions as for\n"
      "`deploy`.\n\n"
      "Its database keeps the consumers' start positions. To start again as the contract specifies, empty\n"
      "quadrille.beginnings as the database's owner before you deploy and start it.\n\n"
      "  QUADRILLE_NATS_URL=nats://deployer:...@host quadrille retire ratings\n\n"
      "Exit code: 0 retired, 1 unknown to the broker, 2 still running or permission denied.");
  command->add_option("participant", options->participant, "Participant name, as in the contract")->required();
  options->nats.add_to(*command);
  command->callback([options, &exit_code] { exit_code = run(*options); });
}

}  // namespace quadrille::tool
