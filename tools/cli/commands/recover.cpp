#include "operations/recover/recover.hpp"

#include "cli/commands/commands.hpp"
#include "cli/commands/deployment_arguments.hpp"
#include "operations/deploy/external_contracts.hpp"
#include "quadrille/error.hpp"
#include "support/deployment/registry.hpp"

#include <iostream>

namespace quadrille::tool {
namespace {

struct RecoverOptions {
  DeploymentArguments deployment;
  std::vector<std::string> programs;
};

int run(const RecoverOptions& options) {
  auto deployment = options.deployment;
  for (const auto& program : options.programs) {
    const auto separator = program.find('=');
    if (separator == std::string::npos)
      throw CLI::ValidationError("--program", "expected PARTICIPANT=PATH, got " + program);
    deployment.options.programs[program.substr(0, separator)] = program.substr(separator + 1);
  }
  return deployment.run([](const checker::Contracts& contracts, const recover::Options& recovery) {
    const bool is_complete = recover::run(contracts.reading().model, recovery, std::cout);
    try {
      if (recovery.apply && deploy::read_external_registry(recovery.nats).empty())
        deploy::register_external(recovery.nats, contracts);
    } catch (const Error& error) {
      std::cerr << "warning: run `quadrille deploy` to register the external participants: " << error.what() << "\n";
    }
    return is_complete;
  });
}

}  // namespace

void add_recover(CLI::App& app, int& exit_code) {
  auto options = std::make_shared<RecoverOptions>();
  auto& recovery = options->deployment.options;
  auto* command = app.add_subcommand(
      "recover",
      "Find and repair lost events, streams and consumers.\n\n"
      "Compares the event stores with the streams and their consumers, and prints what is missing. With\n"
      "--apply it restores a database's lost events, recreates the topology, republishes events under their\n"
      "ids, retries messages parked for a missing version, and verifies the result. It is safe to interrupt\n"
      "and repeat. Run it as the owner of the streams and databases.\n\n"
      "  quadrille recover contracts --database-url dbname=order --database-url dbname=payment\n"
      "  quadrille recover contracts --database-url dbname=payment --apply --program payment=build/bin/webshop\n\n"
      "Exit code: 0 nothing is missing, 1 something is missing or needs review, 2 the command failed.");
  auto* apply = options->deployment.add_to(*command, "Repair");
  command
      ->add_option("--archive", recovery.archives,
                   "Archive with events that a restored database and the stream both lack")
      ->allow_extra_args(false)
      ->check(CLI::ExistingFile);
  command
      ->add_option("--program", options->programs,
                   "PARTICIPANT=PATH: run the restored steps again in this program, to rebuild their holds and SQL. "
                   "Use it only if "
                   "every outside call takes the step's idempotency key")
      ->allow_extra_args(false)
      ->needs(apply);
  command
      ->add_flag("--accept", recovery.accept,
                 "Confirm that the listed items are reviewed, so the participant may start")
      ->needs(apply);
  command->add_option("--replicas", recovery.replicas, "Number of stream replicas, if no stream is left")
      ->envname("QUADRILLE_REPLICAS")
      ->check(CLI::Range(1, 5))
      ->capture_default_str();
  command->callback([options, &exit_code] { exit_code = run(*options); });
}

}  // namespace quadrille::tool
