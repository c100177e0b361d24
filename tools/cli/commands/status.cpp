#include "cli/commands/commands.hpp"
#include "cli/commands/nats_arguments.hpp"
#include "operations/admin/broker_health.hpp"
#include "operations/admin/survey.hpp"
#include "support/terminal/watch.hpp"

#include <chrono>
#include <memory>

namespace quadrille::tool {
namespace {

struct StatusOptions {
  NatsArguments nats;
  std::string format;
  bool watch = false;
  admin::Limits limits;
};

int run(const StatusOptions& options) {
  const auto broker = jetstream::connect(options.nats.settings());
  return terminal::show(options.watch, [&]() -> terminal::Look {
    const auto now = SystemClock().now();
    auto [has_jetstream, problems] = admin::broker_health(options.nats.settings());
    const auto all = admin::survey(*broker, options.nats.settings(),
                                   has_jetstream ? admin::members(options.nats.settings()) : std::vector<admin::Member>());
    if (has_jetstream || !all.empty())  // otherwise it is unknown who is registered
      for (auto& problem : admin::problems(all, options.limits, now)) problems.push_back(std::move(problem));
    return {terminal::as_table(options.format) ? admin::as_table(all, problems, now)
                                               : admin::as_json(all, problems, now).dump(options.watch ? -1 : 2) + "\n",
            problems.empty() ? 0 : 1};
  });
}

}  // namespace

void add_status(CLI::App& app, int& exit_code) {
  auto options = std::make_shared<StatusOptions>();
  auto* command = app.add_subcommand(
      "status",
      "Show the health of all running participants.\n\n"
      "Queries each instance over NATS for readiness, version, contract, partitions, outbox, replication\n"
      "slot, lag and stuck messages. A registered participant that does not respond is SILENT. A running\n"
      "tracker is listed too.\n\n"
      "  quadrille status --watch\n"
      "  quadrille status --format json --max-lag 100 || send-alert\n\n"
      "Exit code: 0 healthy, 1 unhealthy (SILENT, not ready, stuck or over a limit), 2 the request failed.");
  options->nats.add_to(*command);
  command->add_option("--format", options->format, "table or json; default: table on a terminal, json otherwise")
      ->check(CLI::IsMember({"table", "json"}));
  command->add_flag("--watch", options->watch, "Refresh every two seconds until interrupted");
  command->add_option("--max-lag", options->limits.lag, "Maximum consumer lag of a participant, in messages")
      ->capture_default_str();
  command
      ->add_option_function<std::int64_t>(
          "--max-outbox-age",
          [options](std::int64_t seconds) { options->limits.outbox_age = std::chrono::seconds(seconds); },
          "Maximum age of an event in an outbox, in seconds")
      ->check(CLI::NonNegativeNumber)
      ->default_str("60");
  command->callback([options, &exit_code] { exit_code = run(*options); });
}

}  // namespace quadrille::tool
