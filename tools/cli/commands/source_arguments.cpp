#include "cli/commands/source_arguments.hpp"

#include "cli/commands/nats_arguments.hpp"
#include "cli/commands/project_defaults.hpp"
#include "core/time_text.hpp"

#include <cstdlib>
#include <memory>

namespace quadrille::tool {

void add_source(CLI::App& command, traffic::Source& source) {
  auto* group = command.add_option_group("Event source");
  group->add_option("--nats-url", source.nats.url,
                    "NATS URL, such as nats://127.0.0.1:4222; default if no source is given: QUADRILLE_NATS_URL, "
                    "or the project's running `quadrille dev`");
  group->add_option("--database-url", source.database_url,
                    "A participant's event store (libpq connection string; password in PGPASSWORD)");
  group->add_option("--file", source.file, "NDJSON file with one event per line")->check(CLI::ExistingFile);
  group->add_option("--archive", source.archive, "Archive from `quadrille archive create`")->check(CLI::ExistingFile);
  group->require_option(0, 1);
  runtime::add_nats_login(command, flags_of(source.nats));
  command.add_option("--from-sequence", source.first_sequence, "First sequence to read from the stream EVT")
      ->capture_default_str();
}

void add_rate(CLI::App& command, std::uint32_t& rate) {
  command.add_option("--rate", rate, "Work through at most this many events per second; default: no limit")
      ->check(CLI::PositiveNumber);
}

bool find_source(traffic::Source& source) {
  if (source.is_set()) return true;
  if (const auto* url = std::getenv("QUADRILLE_NATS_URL"); url != nullptr) source.nats.url = url;
  if (!source.is_set()) source.nats.url = project_nats_url();
  return source.is_set();
}

void need_source(traffic::Source& source) {
  if (!find_source(source))
    throw CLI::RequiredError("one of --nats-url (or QUADRILLE_NATS_URL), --database-url, --file and --archive");
}

std::vector<std::filesystem::path> inputs(const traffic::Source& source, std::vector<std::filesystem::path> contracts) {
  contracts.insert(contracts.end(), {source.file, source.archive});
  return contracts;
}

void add_window(CLI::App& command, archive::Window& window, const std::string& what) {
  const auto parse = [](const std::string& option, std::optional<TimePoint>& time) {
    return [option, &time](const std::string& text) {
      time = from_rfc3339(text);
      if (!time)
        throw CLI::ValidationError(
            option, "'" + text + "' is not an RFC 3339 time with Z or an offset, such as 2026-12-01T10:48:11Z");
    };
  };
  command
      .add_option_function<std::string>("--from", parse("--from", window.from),
                                        what + " at or after this time, RFC 3339 with Z or an offset")
      ->type_name("TIME");
  command.add_option_function<std::string>("--to", parse("--to", window.to), what + " before this time")
      ->type_name("TIME");
}

}  // namespace quadrille::tool
