#include "cli/commands/commands.hpp"
#include "cli/commands/nats_arguments.hpp"
#include "cli/commands/source_arguments.hpp"
#include "core/redact.hpp"
#include "core/uuid.hpp"
#include "jetstream/jetstream_broker.hpp"
#include "jetstream/stream_follower.hpp"
#include "jetstream/tool_settings.hpp"
#include "quadrille/error.hpp"
#include "replay/republish/republisher.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <atomic>
#include <cctype>
#include <iostream>
#include <memory>
#include <stdexcept>
#include <string_view>

namespace quadrille::tool {
namespace {

struct RepublishOptions {
  traffic::Source source;
  jetstream::JetStreamSettings target;
  std::string prefix;
  bool live = false;
  bool strict = false;
  std::string pace = "recorded";
  std::string ids = "keep";
  std::string format = "text";
};

/// What lives below these is somebody's.
void refuse_foreign(const std::string& prefix) {
  const auto legal = [](unsigned char c) { return std::isalnum(c) != 0 || c == '-' || c == '_' || c == '.'; };
  auto first = prefix.substr(0, prefix.find('.'));
  constexpr std::string_view inboxes = "_INBOX";  // each participant hears its answers below one of its own
  if (first.starts_with(inboxes)) first = inboxes;
  constexpr std::array<std::string_view, 3> taken{"evt", "quadrille", inboxes};
  if (prefix.empty() || !std::ranges::all_of(prefix, legal) || prefix.starts_with('.') || prefix.ends_with('.') ||
      prefix.find("..") != std::string::npos)
    throw CLI::ValidationError("--prefix",
                               "'" + prefix + "' is not words of letters, digits, - and _ with dots between");
  if (std::ranges::find(taken, first) != taken.end())
    throw CLI::ValidationError("--prefix", "'" + prefix + "': the prefix " + first +
                                               " is reserved for live traffic; use another prefix, such as scratch");
}

/// The stream below a prefix: SCRATCH_friday for friday.
std::string stream_of(const std::string& prefix) {
  std::string name = "SCRATCH_" + prefix;
  std::ranges::replace(name, '.', '_');
  return name;
}

bool confirmed(const RepublishOptions& options) {
  const auto server = without_password(options.target.url);
  std::cerr << "This publishes recorded events into the live subjects evt.> of " << server
            << ".\nParticipants there will handle them as new events. Type " << server
            << " to continue: " << std::flush;
  std::string typed;
  std::getline(std::cin, typed);
  return typed == server;
}

/// The server to publish to, called as its option is.
template <class Work>
auto at_target(const Work& work) {
  try {
    return work();
  } catch (const Error& error) {
    throw Error(error.disposition(), std::string("--target: ") + error.what());
  }
}

int republish_events(const RepublishOptions& options, const republish::Pace& pace) {
  auto settings = jetstream::settings_of_tool(options.target);
  std::atomic<std::uint64_t> there_already{0};
  settings.duplicate = [&] { ++there_already; };
  if (options.live) {
    if (!confirmed(options)) {
      std::cerr << "quadrille: not confirmed, nothing was published\n";
      return 2;
    }
    static_cast<void>(
        at_target([&] { return jetstream::StreamFollower(settings, "EVT", "evt.>").look(); }));  // there has to be one
  }
  const auto broker = at_target([&] { return jetstream::connect(settings); });
  const auto stream = options.live ? std::string("EVT") : stream_of(options.prefix);
  if (!options.live) {
    Topology topology;
    topology.stream = stream;
    topology.subjects = {options.prefix + ".>"};
    topology.registry.clear();
    broker->ensure(topology);
  }
  republish::Republisher republisher(*broker,
                                     {options.live ? std::string() : options.prefix,
                                      options.ids == "renew" ? std::optional(new_uuid()) : std::nullopt, pace});
  const auto start = std::chrono::steady_clock::now();
  const auto count = read_counted(options.source, [&](const Event& event) { republisher.add(event); });
  const auto published = republisher.finish();
  const int exit_code = count.is_copied(options.strict) ? 0 : 2;
  const double seconds = std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count();
  if (options.format == "json") {
    std::cout << nlohmann::ordered_json{{"published", published},
                                        {"there_already", there_already.load()},
                                        {"left_out", count.unreadable},
                                        {"seconds", seconds},
                                        {"stream", stream},
                                        {"subjects", options.live ? "evt.>" : options.prefix + ".evt.>"}}
                     .dump(2)
              << "\n";
    return exit_code;
  }
  std::cout << published << " events published to " << (options.live ? "evt.>" : options.prefix + ".evt.>")
            << " (stream " << stream << ") of " << without_password(options.target.url) << "\n";
  if (there_already > 0)
    std::cout << there_already << " of them were duplicates by id; --ids renew publishes them again\n";
  return exit_code;
}

}  // namespace

void add_republish(CLI::App& app, int& exit_code) {
  auto options = std::make_shared<RepublishOptions>();
  auto* command = app.add_subcommand(
      "republish",
      "Publish recorded events again.\n\n"
      "Events go below a subject prefix, which live subscribers do not receive, or to another server. They\n"
      "are sent at the recorded pace, faster, or at full speed, in stream order and causal order. The\n"
      "stream SCRATCH_<prefix> is created if needed and kept; delete it with `nats stream rm`.\n\n"
      "  quadrille republish --archive november.qarc --target nats://127.0.0.1:4222 --prefix friday --pace x10\n"
      "  quadrille republish --nats-url nats://prod:4222 --target nats://127.0.0.1:4333 --prefix copy --pace max\n\n"
      "--live publishes to the original subjects, so participants handle the events. You must confirm it by\n"
      "typing the server's address.\n\n"
      "Exit code: 0 published, 2 the command failed or could read no message.");
  add_source(*command, options->source);
  add_window(*command, options->source.window, "Only events recorded");
  command
      ->add_option("--target", options->target.url,
                   "NATS URL to publish to. Pass passwords by environment, because other users can see flags")
      ->envname("QUADRILLE_TARGET")
      ->required()
      ->type_name("URL");
  runtime::add_nats_login(*command, flags_of(options->target), "target");
  auto* prefix = command->add_option("--prefix", options->prefix, "Subject prefix: <prefix>.evt.<partition>...");
  command->add_flag("--live", options->live, "Publish to the live subjects evt.>, after confirmation")
      ->excludes(prefix);
  command->add_option("--pace", options->pace, "recorded, x10 for ten times as fast, or max")->capture_default_str();
  command
      ->add_option("--ids", options->ids,
                   "keep: use the recorded event, causation and saga ids, so that inboxes drop known events; renew: "
                   "use new ids with the same relationships. Streams and versions never change")
      ->check(CLI::IsMember({"keep", "renew"}))
      ->capture_default_str();
  command->add_option("--format", options->format, "text or json")
      ->check(CLI::IsMember({"text", "json"}))
      ->capture_default_str();
  command->add_flag("--strict", options->strict, strict_read_help);
  command->callback([options, &exit_code] {
    need_source(options->source);
    if (options->live == !options->prefix.empty())
      throw CLI::ValidationError("republish", "needs --prefix WORD, or --live for the live subjects");
    if (!options->live) refuse_foreign(options->prefix);
    const auto pace = republish::Pace::parse(options->pace);
    if (!pace)
      throw CLI::ValidationError("--pace",
                                 "'" + options->pace + "' is not recorded, max, or x and a number such as x10");
    exit_code = republish_events(*options, *pace);
  });
}

}  // namespace quadrille::tool
