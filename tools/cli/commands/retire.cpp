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
    throw CLI::ValidationError("participant", "'" + participant +
                                                  "' is no participant's name: give the one in its contract, of "
                                                  "letters, digits and underscores");
}

int run(const RetireOptions& options) {
  check_name(options.participant);
  const auto retired = deploy::retire(options.nats.settings(), options.participant);
  if (retired.consumers > 0 || retired.registered) {
    std::cout << options.participant << " is retired: " << retired.consumers << " consumers deleted\n";
    return 0;
  }
  std::cerr << "quadrille: the broker knew nothing of " << options.participant << "; is the name right?\n";
  return 1;
}

}  // namespace

void add_retire(CLI::App& app, int& exit_code) {
  auto options = std::make_shared<RetireOptions>();
  auto* command = app.add_subcommand(
      "retire",
      "Takes a participant that runs no more out of the broker, after its instances were stopped for good: deletes the "
      "consumers that\n"
      "were kept for it, and tells the tracker, which calls it silent no longer. What it has said stays, and sagas in "
      "which it took part\n"
      "are told as before. Run it as an identity that may, as `deploy`.\n\n"
      "Its database remembers where it had begun. To have it begin anew, as its contract says, empty "
      "quadrille.beginnings there, as the\n"
      "owner, before it is deployed and started again.\n\n"
      "  QUADRILLE_NATS_URL=nats://deployer:...@host quadrille retire ratings\n\n"
      "Exit code: 0 retired, 1 the broker knew nothing of it, 2 it still runs, or this user may not.");
  command->add_option("participant", options->participant, "Its name in the contract")->required();
  options->nats.add_to(*command);
  command->callback([options, &exit_code] { exit_code = run(*options); });
}

}  // namespace quadrille::tool
