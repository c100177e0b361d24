#include "operations/lifecycle/expire.hpp"

#include "cli/commands/commands.hpp"
#include "cli/commands/deployment_arguments.hpp"
#include "core/timestamp.hpp"
#include "replay/cases/descriptors.hpp"
#include "replay/cases/expired_events.hpp"

#include <iostream>

namespace quadrille::tool {

void add_archive_expire(CLI::App& archives, int& exit_code) {
  struct Arguments {
    DeploymentArguments deployment;
    int days = 0;
    std::filesystem::path folder;
  };
  constexpr int century = 36'500;
  auto arguments = std::make_shared<Arguments>();
  auto* command = archives.add_subcommand(
      "expire",
      "Move old aggregates from the databases to archives.\n\n"
      "An aggregate leaves when all its sagas ended more than --days ago. Each archive is read back before\n"
      "anything is deleted. The aggregate's snapshots, correlation values and applied versions go with it, as\n"
      "do the join arrivals and call records of its sagas. It is safe to interrupt and repeat. Run it daily, as\n"
      "the owner of the streams and of all databases, while the participants run.\n\n"
      "  quadrille archive expire contracts --days 90 --folder archives --database-url dbname=order --database-url "
      "...\n\n"
      "Exit code: 0 success, 2 the command failed.");
  arguments->deployment.add_to(*command, "Archive and delete");
  command->add_option("--days", arguments->days, "Retention time; more than twice the stream's max_age")
      ->check(CLI::Range(static_cast<int>(lifecycle::Retention::shortest.count()), century))
      ->required();
  command->add_option("--folder", arguments->folder, "Folder for the new archives")->required();
  command->callback([arguments, &exit_code] {
    exit_code = arguments->deployment.run([&](const checker::Contracts& contracts, const recover::Options& options) {
      lifecycle::Retention retention{std::chrono::days(arguments->days), arguments->folder, {}};
      *retention.header.mutable_archived_at() = to_timestamp(SystemClock().now());
      retention.header.set_archived_by("quadrille " QUADRILLE_VERSION);
      retention.header.set_source(cases::ExpiredEvents::archive_source);
      *retention.header.mutable_descriptors() = cases::descriptors_of(contracts);
      lifecycle::expire(contracts.reading().model, options, retention, std::cout);
      return true;
    });
  });
}

}  // namespace quadrille::tool
