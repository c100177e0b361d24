#include "cli/commands/deployment_arguments.hpp"

#include "cli/commands/contract_arguments.hpp"
#include "cli/commands/source_arguments.hpp"

namespace quadrille::tool {

CLI::Option* DeploymentArguments::add_to(CLI::App& command, const std::string& applies) {
  command.add_option("contracts", contracts, "Folders or .proto files")->required();
  command
      .add_option("-I,--import-root", import_roots,
                  "Root folder for imports; default: detected from the parent folders")
      ->check(CLI::ExistingDirectory);
  command
      .add_option("--database-url", options.database_urls,
                  "A participant's database; repeat it for each. Pass passwords in PGPASSFILE or PGPASSWORD")
      ->envname("QUADRILLE_DATABASE_URL")
      ->allow_extra_args(false)
      ->required();
  auto* apply = command.add_flag("--apply", options.apply, applies + "; without it nothing is changed");
  add_rate(command, options.rate);
  nats.add_to(command);
  return apply;
}

int DeploymentArguments::run(const std::function<bool(const checker::Contracts&, recover::Options&)>& work) const {
  auto complete = options;
  complete.nats = nats.settings();
  const checker::Contracts loaded(contracts, import_roots);
  if (report_faults(loaded)) return 2;
  complete.types = &loaded.pool();
  return work(loaded, complete) ? 0 : 1;
}

}  // namespace quadrille::tool
