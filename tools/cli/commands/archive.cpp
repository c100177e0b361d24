#include "replay/archive/archive.hpp"

#include "cli/commands/commands.hpp"
#include "cli/commands/contract_arguments.hpp"
#include "cli/commands/saga_reference.hpp"
#include "cli/commands/source_arguments.hpp"
#include "core/time_text.hpp"
#include "core/timestamp.hpp"
#include "replay/archive/scan.hpp"
#include "replay/archive/writer.hpp"
#include "replay/cases/descriptors.hpp"
#include "replay/traffic/ndjson.hpp"
#include "replay/traffic/sources.hpp"
#include "support/terminal/progress.hpp"

#include <nlohmann/json.hpp>

#include <chrono>
#include <iostream>
#include <memory>
#include <optional>
#include <stdexcept>

namespace quadrille::tool {
namespace {

using casefile::v1::ArchiveHeader;
using nlohmann::ordered_json;

TimePoint now() { return std::chrono::time_point_cast<TimePoint::duration>(std::chrono::system_clock::now()); }

ArchiveHeader header_for(const std::string& source) {
  ArchiveHeader header;
  *header.mutable_archived_at() = to_timestamp(now());
  header.set_archived_by("quadrille " QUADRILLE_VERSION);
  header.set_source(source);
  return header;
}

ordered_json as_json(const archive::Writer::Written& written) {
  return {{"events", written.events},
          {"sagas", written.sagas},
          {"streams", written.streams},
          {"bytes", written.bytes},
          {"unpacked", written.unpacked}};
}

std::string as_text(const archive::Writer::Written& written) {
  return std::to_string(written.events) + " events of " + std::to_string(written.sagas) + " sagas in " +
         std::to_string(written.streams) + " streams, " + std::to_string(written.bytes) + " bytes (unpacked " +
         std::to_string(written.unpacked) + ")";
}

struct CreateOptions {
  traffic::Source source;
  std::vector<std::filesystem::path> contracts;
  std::filesystem::path file;
  std::string format = "text";
  bool strict = false;
};

int create(const CreateOptions& options) {
  auto header = header_for(options.source.text());
  if (!options.contracts.empty() || !options.source.nats.url.empty()) {
    const auto contracts = contracts_for(options.contracts, options.source);
    if (report_faults(contracts)) return 2;
    *header.mutable_descriptors() = cases::descriptors_of(contracts);
  }
  archive::Writer writer(options.file, std::move(header));
  const auto count = read_counted(options.source, [&](const Event& event) { writer.add(event); });
  const auto written = writer.finish();
  if (options.format == "json") {
    auto json = as_json(written);
    json["file"] = options.file.string();
    json["left_out"] = count.unreadable;
    std::cout << json.dump(2) << "\n";
  } else {
    std::cout << options.file.string() << ": " << as_text(written) << "\n";
  }
  return count.is_copied(options.strict) ? 0 : 2;
}

void add_format(CLI::App& command, std::string& format) {
  command.add_option("--format", format, "text or json")->check(CLI::IsMember({"text", "json"}))->capture_default_str();
}

void add_create(CLI::App& archives, int& exit_code) {
  auto options = std::make_shared<CreateOptions>();
  auto* command = archives.add_subcommand(
      "create",
      "Write recorded events to a compressed archive.\n\n"
      "The archive holds the unchanged events as protobuf records in checksummed Zstandard frames, indexed\n"
      "by saga, stream and time. `zstd -d` unpacks it and `zstd -t` tests it.\n\n"
      "  quadrille archive create november.qarc --nats-url nats://127.0.0.1:4222 --to 2026-12-01T00:00:00Z\n"
      "  quadrille archive create payment.qarc --database-url postgresql://... --contracts contracts\n\n"
      "Nothing is redacted, so protect the file like the system that it came from.\n\n"
      "Exit code: 0 written, 2 the command failed or could read no message.");
  command->add_option("output", options->file, "File to write")->required();
  add_source(*command, options->source);
  add_rate(*command, options->source.rate);
  add_window(*command, options->source.window, "Only events recorded");
  command
      ->add_option("--contracts", options->contracts,
                   "Contracts to embed, which make the archive self-contained: folders of .proto files, a descriptor "
                   "set or nats://HOST; default: those deployed at --nats-url")
      ->envname("QUADRILLE_CONTRACTS");
  add_format(*command, options->format);
  command->add_flag("--strict", options->strict, strict_read_help);
  command->callback([options, &exit_code] {
    need_source(options->source);
    exit_code = create(*options);
  });
}

struct VerifyOptions {
  std::filesystem::path file;
  std::filesystem::path salvage;
  std::string format = "text";
};

int verify(const VerifyOptions& options) {
  std::optional<archive::Writer> saved;
  if (!options.salvage.empty()) {
    auto header = header_for(options.file.string());
    try {
      header = archive::Archive(options.file).header();
    } catch (const archive::BadArchive&) {
      header = archive::scan(options.file, {}).header.value_or(header);
    }
    saved.emplace(options.salvage, std::move(header));
  }
  terminal::Progress progress("events");
  std::uint64_t done = 0;
  const auto found = archive::scan(options.file, [&](const Event& event) {
    if (saved) saved->add(event);
    progress.at(++done);
  });
  std::optional<archive::Writer::Written> written;
  if (saved) written = saved->finish();
  if (options.format == "json") {
    ordered_json json{{"file", options.file.string()}, {"whole", found.faults.empty()},
                      {"bytes", found.bytes},          {"frames", found.frames},
                      {"events", found.events},        {"faults", ordered_json::array()}};
    for (const auto& fault : found.faults) json["faults"].push_back({{"offset", fault.offset}, {"what", fault.what}});
    if (written) json["saved"] = as_json(*written);
    std::cout << json.dump(2) << "\n";
  } else {
    std::cout << options.file.string() << ": "
              << (found.faults.empty() ? "whole" : std::to_string(found.faults.size()) + " faults") << ", "
              << found.events << " events in " << found.frames << " intact frames\n";
    for (const auto& fault : found.faults) std::cout << "  byte " << fault.offset << ": " << fault.what << "\n";
    if (written)
      std::cout << options.salvage.string() << ": " << as_text(*written) << "\n";
    else if (!found.faults.empty())
      std::cout << "the intact frames can be saved: quadrille archive verify " << options.file.string()
                << " --salvage NEW\n";
  }
  return found.faults.empty() ? 0 : 1;
}

void add_verify(CLI::App& archives, int& exit_code) {
  auto options = std::make_shared<VerifyOptions>();
  auto* command =
      archives.add_subcommand("verify",
                              "Verify all checksums, records and index entries of an archive.\n\n"
                              "Reports the byte offsets of damaged or missing data, and can salvage the rest.\n\n"
                              "  quadrille archive verify november.qarc\n"
                              "  quadrille archive verify broken.qarc --salvage rest.qarc\n\n"
                              "Exit code: 0 intact, 1 damaged, 2 unreadable.");
  command->add_option("file", options->file, "Archive")->required()->check(CLI::ExistingFile);
  command->add_option("--salvage", options->salvage, "Write all intact events to this new archive");
  add_format(*command, options->format);
  command->callback([options, &exit_code] { exit_code = verify(*options); });
}

int show(const std::filesystem::path& file, const std::string& format) {
  const archive::Archive archive(file);
  const auto& directory = archive.directory();
  const auto& header = archive.header();
  std::optional<std::int64_t> first;
  std::optional<std::int64_t> last;
  for (const auto& frame : directory.frame())
    if (frame.events() > 0) {
      first = std::min(first.value_or(frame.first_us()), frame.first_us());
      last = std::max(last.value_or(frame.last_us()), frame.last_us());
    }
  const auto time = [](const std::optional<std::int64_t>& micros) {
    return micros ? to_rfc3339(TimePoint(std::chrono::microseconds(*micros))) : std::string("none");
  };
  ordered_json json{{"file", file.string()},
                    {"events", directory.events()},
                    {"sagas", directory.sagas()},
                    {"streams", directory.streams()},
                    {"first", time(first)},
                    {"last", time(last)},
                    {"bytes", archive.bytes()},
                    {"frames", directory.frame_size()},
                    {"archived_at", to_rfc3339(to_time(header.archived_at()))},
                    {"archived_by", header.archived_by()},
                    {"source", header.source()},
                    {"contract_files", header.descriptors().file_size()}};
  if (format == "json") {
    std::cout << json.dump(2) << "\n";
    return 0;
  }
  constexpr std::size_t column = 16;
  for (const auto& [name, value] : json.items()) {
    auto label = name;
    label.resize(std::max(column, label.size()), ' ');
    std::cout << label << (value.is_string() ? value.get<std::string>() : value.dump()) << "\n";
  }
  return 0;
}

void add_show(CLI::App& archives, int& exit_code) {
  struct Options {
    std::filesystem::path file;
    std::string format = "text";
  };
  auto options = std::make_shared<Options>();
  auto* command =
      archives.add_subcommand("show", "Summarize an archive; reads only the index, so it is fast at any size");
  command->add_option("file", options->file, "Archive")->required()->check(CLI::ExistingFile);
  add_format(*command, options->format);
  command->callback([options, &exit_code] { exit_code = show(options->file, options->format); });
}

void add_read(CLI::App& archives, int& exit_code) {
  struct Options {
    std::filesystem::path file;
    std::string saga;
    std::string stream;
    archive::Window window;
  };
  auto options = std::make_shared<Options>();
  auto* command = archives.add_subcommand(
      "read",
      "Print the events of an archive as NDJSON.\n\n"
      "Other commands read this format with --file.\n\n"
      "  quadrille archive read november.qarc --saga 7f3c...\n"
      "  quadrille archive read november.qarc --from 2026-11-27T08:00:00Z > black-friday.ndjson\n\n"
      "Exit code: 0 events found, 1 none found, 2 the archive is damaged.");
  command->add_option("file", options->file, "Archive")->required()->check(CLI::ExistingFile);
  auto* saga =
      command->add_option("--saga", options->saga, "Only the saga with this business key, saga id or event id");
  command->add_option("--stream", options->stream, "Only this stream, <aggregate>-<key>")->excludes(saga);
  add_window(*command, options->window, "Only events recorded");
  command->callback([options, &exit_code] {
    const archive::Archive archive(options->file);
    exit_code = 1;
    const auto take = [&](const Event& event) {
      if (!options->window.has(event.recorded_at)) return;
      std::cout << traffic::to_ndjson(event) << "\n";
      exit_code = 0;
    };
    if (!options->saga.empty())
      for (const auto& event :
           archive.saga(newest_saga(options->saga, cases::SagaFinder({.archive = options->file}).find(options->saga))))
        take(event);
    else if (!options->stream.empty())
      for (const auto& event : archive.stream(StreamName::parse(options->stream))) take(event);
    else
      archive.read(options->window, take);
  });
}

}  // namespace

void add_archive(CLI::App& app, int& exit_code) {
  auto* archives = app.add_subcommand("archive", "Create, verify and read compressed, indexed event archives.");
  archives->require_subcommand(1);
  add_create(*archives, exit_code);
  add_verify(*archives, exit_code);
  add_show(*archives, exit_code);
  add_read(*archives, exit_code);
  add_archive_expire(*archives, exit_code);
}

}  // namespace quadrille::tool
