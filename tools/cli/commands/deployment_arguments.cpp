#include "cli/commands/deployment_arguments.hpp"

#include "cli/commands/contract_arguments.hpp"
#include "cli/commands/production.hpp"
#include "cli/commands/source_arguments.hpp"
#include "migrate/provision.hpp"
#include "postgres/conninfo.hpp"

namespace quadrille::tool {
namespace {

/// A single URL that names no database is the owner's login for all databases of the project, as with `migrate`.
std::vector<std::string> project_databases(const Production& production, const contract::Model& model,
                                           const std::vector<std::string>& given) {
  const auto login = given.empty() ? "" : given.front();
  if (const auto keywords = postgres::keywords_of(login);
      given.size() > 1 || keywords.contains("dbname") || keywords.contains("service"))
    return given;
  std::vector<std::string> urls;
  for (const auto& participant : model.participants) {
    if (participant.external) continue;
    const auto url = production.settings_of(participant.name)["database-url"];
    if (url.empty()) throw std::runtime_error("add database-url to " + production.file_of(participant.name).string());
    urls.push_back(migrate::owner_url(url, login));
  }
  return urls;
}

}  // namespace

CLI::Option* DeploymentArguments::add_to(CLI::App& command, const std::string& applies) {
  parsed = &command;
  command.add_option("contracts", contracts, "Folders or .proto files")->required();
  command
      .add_option("-I,--import-root", import_roots,
                  "Root folder for imports; default: detected from the parent folders")
      ->check(CLI::ExistingDirectory);
  command
      .add_option("--database-url", options.database_urls,
                  "A participant's database; repeat it for each. With --project, only the owner's login. Pass "
                  "passwords in PGPASSFILE or PGPASSWORD")
      ->envname("QUADRILLE_DATABASE_URL")
      ->allow_extra_args(false);
  auto* apply = command.add_flag("--apply", options.apply, applies + "; without it nothing is changed");
  add_rate(command, options.rate);
  nats.add_to(command);
  return apply;
}

int DeploymentArguments::run(const std::function<bool(const checker::Contracts&, recover::Options&)>& work) const {
  const auto* project = parsed->get_option("--project");
  if (options.database_urls.empty() && project->empty()) throw CLI::RequiredError("--database-url");
  auto complete = options;
  complete.nats = nats.settings();
  const checker::Contracts loaded(contracts, import_roots);
  if (report_faults(loaded)) return 2;
  if (!project->empty())
    complete.database_urls =
        project_databases(Production(project->as<std::string>()), loaded.reading().model, options.database_urls);
  complete.types = &loaded.pool();
  return work(loaded, complete) ? 0 : 1;
}

}  // namespace quadrille::tool
