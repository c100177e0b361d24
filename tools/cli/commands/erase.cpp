#include "operations/lifecycle/erase.hpp"

#include "cli/commands/commands.hpp"
#include "cli/commands/deployment_arguments.hpp"
#include "cli/commands/person.hpp"

#include <iostream>

namespace quadrille::tool {

void add_erase(CLI::App& app, int& exit_code) {
  struct Arguments {
    DeploymentArguments deployment;
    lifecycle::ErasureRequest request;
    Person person;
  };
  auto arguments = std::make_shared<Arguments>();
  auto* command = app.add_subcommand(
      "erase",
      "Erase a person's direct personal data.\n\n"
      "Finds the person's sagas by a field that is marked INDIRECT, and removes their DIRECT values from the\n"
      "databases, the stream and the tracker. It refuses while one of these sagas is in flight, and is safe to\n"
      "interrupt and repeat. Run it as the owner of the streams and of all databases, while the participants run.\n\n"
      "  quadrille erase contracts --reference account=ada --database-url dbname=order --database-url "
      "dbname=payment\n"
      "  quadrille erase contracts --reference account=ada --database-url ... --apply --why \"request 4711\"\n\n"
      "Exit code: 0 erased (or nothing prevents it), 1 refused, incomplete or nobody found, 2 the command failed.");
  arguments->deployment.add_to(*command, "Erase");
  command
      ->add_option("--reference", arguments->request.references,
                   "FIELD=VALUE that identifies a person; repeat it for others")
      ->allow_extra_args(false)
      ->required();
  command
      ->add_option("--archive", arguments->deployment.options.archives,
                   "Also search and rewrite this archive, or all archives in this folder; repeat it for others")
      ->allow_extra_args(false)
      ->check(CLI::ExistingPath);
  auto* sagas = command
                    ->add_option("--saga", arguments->request.sagas,
                                 "Id or key of a listed saga whose values are this person's; repeat it for others")
                    ->allow_extra_args(false);
  command->add_flag("--no-saga", arguments->request.no_saga, "None of the sagas that are still listed is this person's")
      ->excludes(sagas);
  arguments->person.add_to(*command);
  command->callback([arguments, &exit_code] {
    if (arguments->deployment.options.apply) arguments->person.check();
    exit_code = arguments->deployment.run([&](const checker::Contracts& contracts, const recover::Options& options) {
      return lifecycle::erase(contracts.reading().model, options, arguments->request,
                              {arguments->person.name(), arguments->person.why}, std::cout);
    });
  });
}

}  // namespace quadrille::tool
