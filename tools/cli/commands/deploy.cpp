#include "checker/check.hpp"
#include "checker/load.hpp"
#include "checker/report.hpp"
#include "cli/commands/commands.hpp"
#include "cli/commands/layout_arguments.hpp"
#include "cli/commands/nats_arguments.hpp"
#include "contract/external.hpp"
#include "contract/topology.hpp"
#include "jetstream/jetstream_broker.hpp"
#include "operations/deploy/external_contracts.hpp"
#include "operations/deploy/misread_events.hpp"
#include "operations/deploy/repartition.hpp"
#include "operations/deploy/worker_process.hpp"
#include "quadrille/error.hpp"
#include "support/deployment/durables.hpp"

#include <algorithm>
#include <iostream>
#include <iterator>
#include <memory>
#include <sstream>
#include <stdexcept>

namespace quadrille::tool {
namespace {

struct DeployOptions {
  std::vector<std::filesystem::path> contracts;
  std::vector<std::filesystem::path> import_roots;
  jetstream::JetStreamSettings nats{
      .url = "nats://127.0.0.1:4222", .client_name = "deployer", .connect_timeout = std::chrono::seconds(5)};
  std::uint32_t replicas = Topology{}.replicas;
  std::string participant;
  std::uint64_t from_message = 0;
  Layout layout{0, 0};  ///< 0: as deployed
  bool is_project = false;
};

int run(const DeployOptions& options) {
  const checker::Contracts contracts(options.contracts, options.import_roots);
  if (!contracts.reading().faults.empty()) {
    std::cerr << checker::as_text(checker::check(contracts.reading()), false);
    return 1;
  }
  const bool sets_layout = options.layout != Layout{0, 0};
  if (sets_layout) deploy::continue_in_worker_process();  // before a connection starts threads
  const auto broker = jetstream::connect(options.nats);
  if (const auto fault = deploy::misread_events(options.nats, contracts); !fault.empty()) {
    std::cerr << "error QDR173: these contracts would misread stored events, because " << fault
              << "; restore that field, and give a new one another name and number\n";
    return 1;
  }
  Topology all{.replicas = options.replicas, .from_message = options.from_message, .begin_with_young_stream = true};
  // A participant in another language may lack `external: true`, and count on 16 consumers.
  const auto if_new = options.is_project || options.layout.partitions == 1 ? initial_layout : Layout{};
  all.layout = sets_layout ? deploy::layout_of(jetstream::ServerApi(options.nats)) : broker->layout_or(if_new);
  if (options.layout.partitions > 0) all.layout.partitions = options.layout.partitions;
  if (options.layout.streams > 0) all.layout.streams = options.layout.streams;
  if (all.layout.streams > 1 && options.layout.partitions == 1)
    throw std::runtime_error("one partition cannot be spread over several streams; use --partitions 16 or more");
  if (all.layout.streams > 1) all.layout.partitions = std::max(all.layout.partitions, lane_count);
  if (options.from_message > 0 && all.layout.streams > 1)
    throw std::runtime_error(
        "--from-message needs a single stream, because each stream numbers its own messages; use start_from: "
        "BEGINNING");
  std::ostringstream done;
  std::vector<ConsumerSpec> external;
  for (const auto& participant : contracts.reading().model.participants) {
    if (!options.participant.empty() && participant.name != options.participant) continue;
    auto consumers =
        contract::topology_of(participant, all.layout, std::bind_front(&Broker::filter_of, broker.get()), if_new)
            .consumers;
    if (participant.external && !consumers.empty() && consumers.front().reads_all_lanes())
      std::cerr << "warning: " << participant.name
                << " keeps its consumers for one partition; if its program opens 16, add --partitions 16\n";
    done << participant.name << ": stream " << all.stream << ", " << consumers.size()
         << " consumers match its contract\n";
    std::ranges::move(consumers, std::back_inserter(all.consumers));
    std::ranges::move(contract::external_consumers(contracts.reading().model, participant),
                      std::back_inserter(external));
  }
  if (done.view().empty() && !options.participant.empty())
    throw std::runtime_error("--participant " + options.participant + ": no contract given declares it");
  deploy::require_room(jetstream::ServerApi(options.nats), all);
  if (sets_layout)
    deploy::repartition(jetstream::ServerApi(options.nats), *broker, all, std::chrono::seconds(20),
                        [](const std::string& text) { std::cerr << text << "\n"; });
  broker->ensure(all);
  try {
    deploy::register_external(options.nats, contracts, options.participant);
  } catch (const Error& error) {  // the sagas run without it
    std::cerr << "warning: the external participants are not registered, so `status` and the tracker do not know them: "
              << error.what() << "\n";
  }
  for (const auto& consumer : external) static_cast<void>(broker->external_receiver(consumer));
  if (all.layout != Layout{}) std::cout << all.layout.text() << "\n";
  std::cout << done.view();
  return 0;
}

}  // namespace

void add_deploy(CLI::App& app, int& exit_code) {
  auto options = std::make_shared<DeployOptions>();
  auto* command = app.add_subcommand(
      "deploy",
      "Create the streams and consumers that the contracts need.\n\n"
      "Existing ones are compared with the contracts; differences are reported and not corrected. Run it as\n"
      "a user who may create streams, before starting services that may not.\n\n"
      "  quadrille deploy --project .\n"
      "  QUADRILLE_NATS_URL=nats://deployer:...@host quadrille deploy contracts\n"
      "  QUADRILLE_NATS_URL=nats://deployer:...@a,nats://deployer:...@b,nats://deployer:...@c \\\n"
      "    quadrille deploy contracts --replicas 3\n"
      "  quadrille deploy contracts --partitions 64 --streams 4    # also while participants run\n"
      "  quadrille deploy contracts/cinema --participant ratings_2 --from-message 1200000");
  command->add_option("contracts", options->contracts, "Folders or .proto files; default: the contracts of --project");
  command
      ->add_option("-I,--import-root", options->import_roots,
                   "Root folder for imports; default: detected from the parent folders")
      ->check(CLI::ExistingDirectory);
  runtime::add_nats_options(*command, flags_of(options->nats));
  command
      ->add_option("--replicas", options->replicas,
                   "Number of stream replicas in the cluster; must match the services' `replicas` setting")
      ->envname("QUADRILLE_REPLICAS")
      ->check(CLI::Range(1, 5))
      ->capture_default_str();
  auto* participant =
      command->add_option("--participant", options->participant, "Deploy only this participant's consumers");
  command
      ->add_option("--from-message", options->from_message,
                   "Start the participant's new consumers at this stream sequence, to rebuild a read model from there; "
                   "its contract must have start_from: NEW")
      ->check(CLI::PositiveNumber)
      ->needs(participant);
  add_layout_options(*command, options->layout, "as deployed, initially ");
  command->get_option("--partitions")
      ->description("Number of partitions; default: as deployed, initially 1 with --project and otherwise 16");
  command->callback([options, command, &exit_code] {
    if (options->contracts.empty()) throw CLI::RequiredError("--project or contracts");
    options->is_project = command->count("--project") > 0;
    exit_code = run(*options);
  });
}

}  // namespace quadrille::tool
