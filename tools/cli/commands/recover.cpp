#include "operations/recover/recover.hpp"

#include "cli/commands/commands.hpp"
#include "cli/commands/contract_arguments.hpp"
#include "cli/commands/nats_arguments.hpp"

#include <iostream>

namespace quadrille::tool {
namespace {

struct RecoverOptions {
  std::vector<std::filesystem::path> contracts;
  std::vector<std::filesystem::path> import_roots;
  NatsArguments nats;
  std::vector<std::string> programs;
  recover::Options recovery;
};

int run(const RecoverOptions& options) {
  auto recovery = options.recovery;
  recovery.nats = options.nats.settings();
  for (const auto& program : options.programs) {
    const auto separator = program.find('=');
    if (separator == std::string::npos)
      throw CLI::ValidationError("--program", "expected PARTICIPANT=PATH, got " + program);
    recovery.programs[program.substr(0, separator)] = program.substr(separator + 1);
  }
  const checker::Contracts contracts(options.contracts, options.import_roots);
  if (report_faults(contracts)) return 2;
  recovery.types = &contracts.pool();
  return recover::run(contracts.reading().model, recovery, std::cout) ? 0 : 1;
}

}  // namespace

void add_recover(CLI::App& app, int& exit_code) {
  auto options = std::make_shared<RecoverOptions>();
  auto& recovery = options->recovery;
  auto* command = app.add_subcommand(
      "recover",
      "Find and repair lost events, streams and consumers.\n\n"
      "Compares the event stores with the streams and their consumers, and prints what is missing. With\n"
      "--apply it restores a database's lost events, recreates the topology, republishes events under their\n"
      "ids, retries messages parked for a missing version, and verifies the result. It is safe to interrupt\n"
      "and repeat. Run it as the owner of the streams and databases.\n\n"
      "  quadrille recover contracts/shop --database-url dbname=order --database-url dbname=payment\n"
      "  quadrille recover contracts/shop --database-url dbname=payment --apply --program payment=shop-payment\n\n"
      "Exit code: 0 nothing is missing, 1 something is missing or needs review, 2 the command failed.");
  command->add_option("contracts", options->contracts, "Folders or .proto files")->required();
  command
      ->add_option("-I,--import-root", options->import_roots,
                   "Root folder for imports; default: detected from the parent folders")
      ->check(CLI::ExistingDirectory);
  command
      ->add_option("--database-url", recovery.database_urls,
                   "A participant's database; repeat it for each. Pass passwords in PGPASSFILE or PGPASSWORD")
      ->envname("QUADRILLE_DATABASE_URL")
      ->allow_extra_args(false)
      ->required();
  auto* apply = command->add_flag("--apply", recovery.apply, "Repair; without it nothing is changed");
  command
      ->add_option("--archive", recovery.archives,
                   "Archive with events that a restored database and the stream both lack")
      ->allow_extra_args(false)
      ->check(CLI::ExistingFile);
  command
      ->add_option(
          "--program", options->programs,
          "PARTICIPANT=PATH: rerun the restored steps in this program to rebuild their holds and SQL. Use it only if "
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
  options->nats.add_to(*command);
  command->callback([options, &exit_code] { exit_code = run(*options); });
}

}  // namespace quadrille::tool
