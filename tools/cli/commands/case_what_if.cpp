#include "cli/commands/case_options.hpp"
#include "cli/commands/case_program.hpp"
#include "cli/commands/saga_contracts.hpp"
#include "cli/commands/source_arguments.hpp"
#include "core/time_text.hpp"
#include "core/timestamp.hpp"
#include "history/supervision.hpp"
#include "replay/casefile/case_events.hpp"
#include "replay/cases/collect.hpp"
#include "replay/cases/ending_tally.hpp"
#include "replay/cases/tally.hpp"
#include "support/terminal/progress.hpp"
#include "support/terminal/table.hpp"

#include <algorithm>
#include <iostream>
#include <memory>
#include <optional>
#include <stdexcept>
#include <utility>

namespace quadrille::tool {
namespace {

struct WhatIfOptions {
  ProgramOptions program;
  std::vector<std::filesystem::path> files;
  traffic::Source source;
  archive::Window began;
  std::string format = "text";
  std::optional<std::size_t> show;
  bool strict = false;

  [[nodiscard]] bool is_json() const { return format == "json"; }
  [[nodiscard]] std::size_t full_reports() const { return show.value_or(is_json() ? 3 : 0); }
  [[nodiscard]] std::size_t keys_per_group() const { return std::max<std::size_t>(10, show.value_or(0)); }
};

/// A folder stands for the case files in it.
void read_named_cases(const std::vector<std::filesystem::path>& paths, const traffic::Source& source,
                      const std::function<void(const casefile::v1::Case&)>& take) {
  for (const auto& path : paths) {
    if (!std::filesystem::is_directory(path)) {
      if (names_case_file(path))
        for_each_case(path.string(), take);
      else
        std::ranges::for_each(cases_of(path, source, false), take);
      continue;
    }
    std::vector<std::filesystem::path> files;
    for (const auto& entry : std::filesystem::directory_iterator(path))
      if (entry.path().extension() == ".case") files.push_back(entry.path());
    if (files.empty()) throw std::runtime_error(path.string() + " has no file named *.case");
    std::ranges::sort(files);
    for (const auto& file : files) for_each_case(file.string(), take);
  }
}

std::optional<TimePoint> start_of_saga(const casefile::v1::Case& one) {
  for (const auto& event : one.event())
    if (event.saga_id() == one.header().saga_id()) return to_time(event.recorded_at());
  return std::nullopt;
}

/// A run that has recorded events has left a step record, unless that has expired.
bool lacks_step_records(const cases::SagaRerun& rerun) {
  const auto& saga = rerun.saga;
  std::set<std::string> with_record;
  for (const auto& record : saga.header().step_record())
    with_record.insert(record.event_id().begin(), record.event_id().end());
  std::set<std::string> rerun_participants;
  for (const auto& [program, report] : rerun.reports) rerun_participants.insert(report.participant());
  return std::ranges::any_of(casefile::events_of(saga), [&](const Event& event) {
    if (event.saga_id != saga.header().saga_id() || history::is_supervision(event)) return false;
    return rerun_participants.contains(event.source) && !with_record.contains(event.id);
  });
}

/// One run of the command.
class WhatIfRun {
 public:
  explicit WhatIfRun(const WhatIfOptions& options)
      : options_(options),
        programs_(options.program.programs()),
        contracts_(options.source),
        forecaster_(programs_, [this](const casefile::v1::Case& one) { return contracts_.find(one); }) {
    for (const auto& program : programs_) tallies_.emplace_back(program.participant, options.full_reports());
  }

  /// Returns the exit code.
  int run() {
    if (options_.files.empty())
      read_source();
    else
      read_files();
    rerun_batch();
    refuse_empty_tallies();
    print(std::move(forecaster_).finish());
    if (std::ranges::none_of(tallies_, &cases::Tally::had_work))
      throw std::runtime_error("case what-if: no participant finished a step in these sagas, so nothing was compared");
    return exit_code();
  }

 private:
  void read_source() {
    std::optional<terminal::Progress> progress;
    std::uint64_t done = 0;
    unread_ = cases::collect_all(options_.source, options_.began, [&](cases::SagaWithPast one, std::uint64_t sagas) {
      if (!progress) progress.emplace("sagas", options_.began.is_open() ? sagas : 0);
      add(std::move(one));
      progress->at(++done);
    });
    // With a time range, the event stores have been read too.
    omits_older_sagas_ = options_.began.is_open() && traffic::has_lost_events(options_.source);
  }

  void read_files() {
    read_named_cases(options_.files, options_.source, [&](const casefile::v1::Case& one) {
      const auto start = start_of_saga(one);
      if (options_.began.is_open() || (start && options_.began.has(*start))) add({one});
    });
  }

  void add(cases::SagaWithPast one) {
    if (const auto start = start_of_saga(one.saga)) {
      first_start_ = std::min(first_start_, *start);
      last_start_ = std::max(last_start_, *start);
    }
    batch_.add(std::move(one));
    if (batch_.is_full()) rerun_batch();
  }

  void rerun_batch() {
    for (auto& rerun : forecaster_.add(batch_.take())) {
      for (auto& [program, report] : rerun.reports) {
        if (report.could_not().empty()) report.set_could_not(cases::why_incomplete(report));
        tallies_[program].add(rerun.saga, report);
      }
      if (lacks_step_records(rerun)) ++without_records_;
    }
  }

  void refuse_empty_tallies() const {
    if (!std::ranges::contains(tallies_, 0U, &cases::Tally::sagas)) return;
    if (omits_older_sagas_) std::cerr << older_sagas_hint;
    throw std::runtime_error("case what-if: no saga " +
                             std::string(options_.began.is_open() ? "was found" : "started in that time") +
                             ", so nothing was compared");
  }

  [[nodiscard]] std::string coverage_text() const {
    const auto second = [](TimePoint time) { return to_rfc3339(time).substr(0, 19) + "Z"; };
    std::string text;
    if (first_start_ <= last_start_)
      text += "Covered: sagas that started from " + second(first_start_) + " to " + second(last_start_) +
              ". Requests that were refused without starting a saga are not.\n";
    if (omits_older_sagas_) text += older_sagas_hint;
    if (without_records_ > 0)
      text += "Step records are missing in " + cases::sagas_text(without_records_) +
              ". A participant keeps them for the time in its --step-records, and archives have none.\n";
    return text;
  }

  /// Other commands take these lines as a file of keys, so everything else goes to standard error.
  void print_keys(const std::vector<cases::Forecast>& forecasts) const {
    std::set<std::string> printed;
    std::size_t unknown = 0;
    for (const auto& forecast : forecasts) {
      if (forecast.first_difference.empty())
        unknown += forecast.may_have_changed ? 1 : 0;
      else if (printed.insert(forecast.key).second)
        std::cout << terminal::printable(forecast.key) << "\n";
    }
    if (unknown > 0)
      std::cerr << "Not listed, because a rerun cannot tell whether a step differs: " << cases::sagas_text(unknown)
                << ". Leave out --format to see why.\n";
    if (omits_older_sagas_) std::cerr << older_sagas_hint;
  }

  void print(const std::vector<cases::Forecast>& forecasts) const {
    if (options_.format == "keys") return print_keys(forecasts);
    std::multimap<std::size_t, const cases::Tally*> causes_first;
    for (const auto& tally : tallies_) causes_first.emplace(tally.distance_from_cause(), &tally);
    if (options_.is_json()) {
      for (const auto& [distance, tally] : causes_first) std::cout << tally->as_json();
      if (omits_older_sagas_) std::cerr << older_sagas_hint;
      return;
    }
    cases::EndingTally endings(options_.keys_per_group());
    for (const auto& forecast : forecasts) endings.add(forecast);
    auto text = endings.as_text() + coverage_text();
    for (const auto& [distance, tally] : causes_first) text += "\n" + tally->as_text();
    std::cout << terminal::printable_lines(text);
  }

  [[nodiscard]] int exit_code() const {
    const bool is_complete = unread_ == 0 && std::ranges::all_of(tallies_, &cases::Tally::is_fully_checked);
    if (options_.strict && !is_complete) return 2;
    if (std::ranges::any_of(tallies_, &cases::Tally::is_partial)) return 2;
    return std::ranges::any_of(tallies_, &cases::Tally::has_findings) ? 1 : 0;
  }

  static constexpr const char* older_sagas_hint =
      "Older sagas have left the stream. Add a time such as --from 90d to read them from the event stores.\n";

  const WhatIfOptions& options_;
  const std::vector<cases::Program> programs_;
  SagaContracts contracts_;
  cases::Forecaster forecaster_;
  std::vector<cases::Tally> tallies_;  ///< by program
  cases::SagaBatch batch_;
  std::uint64_t unread_ = 0;  ///< messages that are no events
  TimePoint first_start_ = TimePoint::max();
  TimePoint last_start_ = TimePoint::min();
  bool omits_older_sagas_ = false;
  std::size_t without_records_ = 0;
};

}  // namespace

void add_case_what_if(CLI::App& cases, int& exit_code) {
  auto options = std::make_shared<WhatIfOptions>();
  auto* command = cases.add_subcommand(
      "what-if",
      "Rerun many recorded sagas through the current programs, and list those that would end differently.\n\n"
      "Without arguments, it takes the sagas that are still in the stream. --from also reads older ones from the\n"
      "event stores.\n\n"
      "  quadrille case what-if\n"
      "  quadrille case what-if --from 90d\n"
      "  quadrille case what-if --format keys > affected.txt\n"
      "  quadrille case what-if cases/ --participant payment=build/bin/webshop\n"
      "  quadrille case what-if --archive november.qarc --from 2026-11-27T00:00:00Z --to 2026-11-28T00:00:00Z\n\n"
      "Exit code: 0 no changes, 1 changes found, 2 a saga could not be run or checked.");
  command->add_option("files", options->files, "Case files, folders of *.case, business keys or saga ids");
  add_source(*command, options->source);
  add_rate(*command, options->source.rate);
  add_window(*command, options->began, "Only sagas started");
  options->program.add_to(*command);
  command->add_flag("--strict", options->strict, strict_rerun_help);
  command->add_option_function<std::size_t>(
      "--show", [options](std::size_t count) { options->show = count; },
      "Number of changed sagas to show in full; default: none in text, 3 in JSON");
  command->add_option("--format", options->format, "text, json, or keys: the key of each saga that differs on a line")
      ->check(CLI::IsMember({"text", "json", "keys"}))
      ->capture_default_str();
  command->callback([options, &exit_code] {
    if (options->files.empty() && !find_source(options->source))
      throw CLI::ValidationError("case what-if",
                                 "needs case files, or one of --nats-url, --database-url, --archive and --file");
    exit_code = WhatIfRun(*options).run();
  });
}

}  // namespace quadrille::tool
