#include "migrate/migrate.hpp"

#include "cli/commands/commands.hpp"
#include "cli/commands/contract_arguments.hpp"
#include "cli/commands/production.hpp"
#include "core/secret_file.hpp"
#include "migrate/log_tailing.hpp"
#include "migrate/privileges.hpp"
#include "migrate/provision.hpp"

#include <cstdlib>
#include <iostream>
#include <map>
#include <memory>

namespace quadrille::tool {
namespace {

struct MigrateOptions {
  std::string database_url;
  std::filesystem::path folder = migrate::default_folder();
  std::filesystem::path project;
  std::string participant;
  bool dry_run = false;
  bool role_only = false;
  std::string service_role;
  std::filesystem::path password_file;
  bool log_tailing = false;
  bool drop_log_tailing = false;
};

std::string read_password(const std::filesystem::path& file) {
  return read_secret_file("--service-password-file", file);
}

void run(const MigrateOptions& options) {
  if (options.role_only) {
    migrate::make_login_role(options.database_url, options.service_role, read_password(options.password_file));
    std::cout << "role " << options.service_role << " may log in\n";
    return;
  }
  const auto migrations = migrate::find(options.folder, options.participant);
  if (options.project.empty() && !options.participant.empty() &&
      !migrations.back().name.starts_with(options.participant + "/"))
    std::cerr << options.participant << " has no migrations of its own in " << options.folder.string()
              << " (--migrations)\n";
  if (!options.participant.empty()) migrate::check_owner(options.database_url, options.participant, false);
  const auto names = migrate::apply(options.database_url, migrations, options.dry_run, options.participant.empty(),
                                    [](const std::string& line) { std::cout << line << "\n"
                                                                            << std::flush; });
  for (const auto& name : names) std::cout << (options.dry_run ? "would apply " : "applied ") << name << "\n";
  if (names.empty()) std::cout << "up to date\n";
  if (options.dry_run) return;
  if (!options.participant.empty()) migrate::check_owner(options.database_url, options.participant, true);
  if (!options.service_role.empty())
    for (const auto& privilege : migrate::restore_privileges(options.database_url, migrations))
      std::cout << "restored " << privilege << "\n";
  if (!options.password_file.empty()) {
    migrate::grant_service_role(options.database_url, options.service_role, read_password(options.password_file));
    std::cout << "role " << options.service_role << " may log in and is a member of quadrille_service\n";
  } else if (!options.service_role.empty() && (!options.log_tailing || !options.project.empty())) {
    migrate::admit_service_role(options.database_url, options.service_role);
    std::cout << "role " << options.service_role << " is a member of quadrille_service\n";
  }
  if (options.log_tailing)
    for (const auto& done : migrate::prepare_log_tailing(options.database_url, options.service_role))
      std::cout << done << "\n";
  if (options.drop_log_tailing)
    for (const auto& done : migrate::drop_log_tailing(options.database_url)) std::cout << done << "\n";
}

/// Here `database_url` is the administrator's login, and the project's settings files name the databases.
void migrate_project(const MigrateOptions& options, bool has_folder) {
  const Production production(options.project);
  const auto contracts = ContractArguments{.paths = {production.root() / "contracts"}}.load();
  if (report_faults(contracts)) throw std::runtime_error("correct the contracts first");
  std::map<std::string, std::string> databases;
  const auto select = [&](const std::string& name) {
    if (!options.participant.empty() && name != options.participant) return;
    databases[name] = production.settings_of(name)["database-url"];
    if (databases[name].empty()) throw std::runtime_error("add database-url to " + production.file_of(name).string());
  };
  for (const auto& participant : contracts.reading().model.participants)
    if (!participant.external || (is_directory(production.root() / "migrations" / participant.name) &&
                                  exists(production.file_of(participant.name)) &&
                                  production.settings_of(participant.name).contains("database-url")))
      select(participant.name);
  select("tracker");
  if (databases.empty()) throw std::runtime_error("--participant " + options.participant + ": no contract declares it");
  for (const auto& [name, url] : databases) {
    std::cout << name << ":" << std::endl;
    const auto database = options.dry_run ? migrate::Provisioned{migrate::owner_url(url, options.database_url), ""}
                                          : migrate::provision(url, options.database_url, name == "tracker");
    if (name == "tracker") {
      std::cout << "creates its tables when it starts\n";
      continue;
    }
    auto one = options;
    one.participant = name;
    one.database_url = database.owner_url;
    one.service_role = database.service_role;
    if (!has_folder) one.folder = production.root() / "migrations";
    run(one);
  }
}

}  // namespace

void add_migrate(CLI::App& app, int&) {
  auto options = std::make_shared<MigrateOptions>();
  auto* command = app.add_subcommand(
      "migrate",
      "Migrate a participant's database to the latest schema.\n\n"
      "Applies the migrations in framework/ and the participant's own. Migrations are forward-only and\n"
      "checksummed; each runs in its own transaction under a lock. Run it before starting the programs, as\n"
      "the database's owner. Creating service roles needs CREATEROLE.\n\n"
      "  quadrille migrate --project . --database-url user=admin\n"
      "  QUADRILLE_DATABASE_URL=postgresql://owner@host/payment quadrille migrate --participant payment\n"
      "  QUADRILLE_DATABASE_URL=postgresql://postgres@host/payment quadrille migrate --log-tailing --service-role "
      "payment");
  command
      ->add_option("--database-url", options->database_url,
                   "libpq connection string. Pass passwords by environment, because other users can see flags")
      ->envname("QUADRILLE_DATABASE_URL");
  command
      ->add_option("--migrations", options->folder,
                   "Folder with one subfolder per participant; a framework/ subfolder overrides the installed one")
      ->envname("QUADRILLE_MIGRATIONS")
      ->capture_default_str()
      ->check(CLI::ExistingDirectory);
  command->add_option("--participant", options->participant,
                      "The database's participant; also applies its own migrations");
  command->add_flag("--dry-run", options->dry_run, "List the pending migrations without applying them");
  auto* role = command->add_option("--service-role", options->service_role,
                                   "Also grant or restore the privileges of the service's login role; creates the role "
                                   "if --service-password-file is given");
  command
      ->add_option("--service-password-file", options->password_file,
                   "File with the service role's password in its first line")
      ->check(CLI::ExistingFile)
      ->needs(role);
  command
      ->add_flag("--role-only", options->role_only,
                 "Only set the password of --service-role, and change no schema. Meant for the tracker, which owns its "
                 "database and creates its tables. Connect to another database, in which the role owns nothing")
      ->needs(role);
  auto* tailing =
      command->add_flag("--log-tailing", options->log_tailing,
                        "Also create the publication and replication slot for log tailing, and grant replication to "
                        "--service-role if given. Then start the service with --relay log-tailing");
  command
      ->add_flag("--drop-log-tailing", options->drop_log_tailing,
                 "Drop the publication and the slot, which retains WAL while no relay reads it. Switch the service to "
                 "polling first")
      ->excludes(tailing);
  command
      ->add_option("--project", options->project,
                   "Migrate all databases that this project's production/ names. --database-url then holds only the "
                   "login of their owner, who creates missing databases and roles")
      ->check(CLI::ExistingDirectory)
      ->excludes(role);
  command->callback([options, command] {
    if (!options->project.empty()) return migrate_project(*options, command->count("--migrations") > 0);
    if (command->count("--database-url") == 0) throw CLI::RequiredError("--database-url");
    if (options->role_only && options->password_file.empty())
      throw CLI::ValidationError("--role-only", "needs --service-password-file");
    run(*options);
  });
}

}  // namespace quadrille::tool
