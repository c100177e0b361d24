#pragma once

#include "replay/traffic/sources.hpp"

#include <CLI/CLI.hpp>

#include <filesystem>
#include <string>
#include <vector>

namespace quadrille::tool {

/// Where recorded events are, as commands that read them take it.
void add_source(CLI::App& command, traffic::Source& source);
/// `--rate`, for commands that work through all events.
void add_rate(CLI::App& command, std::uint32_t& rate);

/// Without a source, takes QUADRILLE_NATS_URL or the project's running system. False if there is neither.
[[nodiscard]] bool find_source(traffic::Source& source);
/// Throws CLI::RequiredError that names what may be given.
void need_source(traffic::Source& source);

/// The files that a command reads: recorded events, and contracts as they were given. No output may replace them.
[[nodiscard]] std::vector<std::filesystem::path> inputs(const traffic::Source& source,
                                                        std::vector<std::filesystem::path> contracts);

/// How much of a source a command has seen.
struct ReadCount {
  std::uint64_t events = 0;
  std::uint64_t unreadable = 0;

  [[nodiscard]] bool suffices(bool strict) const { return events > 0 && !(strict && unreadable > 0); }
  /// A copy gives no verdict, so that of a quiet period is complete too.
  [[nodiscard]] bool is_copied(bool strict) const { return suffices(strict) || (!strict && unreadable == 0); }
};
/// Says on standard error if `--from` reaches back to events that have left the stream.
void note_lost_events(const traffic::Source& source);
/// Reads the source with a progress display. Warns on standard error of unreadable messages and of an empty source.
[[nodiscard]] ReadCount read_counted(const traffic::Source& source, const std::function<void(const Event&)>& take);
inline constexpr const char* strict_read_help = "Exit with 2 if a message of the source is not a readable event";

/// For Option::transform(): accepts an RFC 3339 time, and replaces an age such as 10m with one.
[[nodiscard]] std::string absolute_time(const std::string& text);

/// `--from` and `--to`; `what` was recorded, or began. The window outlives the command.
void add_window(CLI::App& command, archive::Window& window, const std::string& what);

}  // namespace quadrille::tool
