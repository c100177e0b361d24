#include "cli/commands/case_program.hpp"

#include "cli/commands/project_defaults.hpp"
#include "replay/casefile/case_file.hpp"
#include "support/temporary/output_file.hpp"

#include <algorithm>

namespace quadrille::tool {

using casefile::v1::Case;

void ProgramOptions::add_to(CLI::App& command) {
  command
      .add_option(
          "--participant", participants,
          "Participant and program to run, such as payment=build/bin/webshop; repeat for each participant. "
          "In a project, the name is enough, and the default is all participants")
      ->type_name("NAME=PROGRAM");
  command
      .add_option("--timeout", timeouts,
                  "Delay of a timer step in the recorded system, if it differed from the contract, such as Expire=3s. "
                  "With several programs, add the participant: order.Expire=3s")
      ->delimiter(',')
      ->type_name("STEP=TIME");
}

namespace {

/// Those of a participant: what names none is everybody's.
std::vector<std::string> timeouts_of(const std::string& participant, const std::vector<std::string>& timeouts) {
  std::vector<std::string> own;
  for (const auto& timeout : timeouts) {
    const auto dot = timeout.substr(0, timeout.find('=')).find('.');
    if (dot == std::string::npos)
      own.push_back(timeout);
    else if (timeout.substr(0, dot) == participant)
      own.push_back(timeout.substr(dot + 1));
  }
  return own;
}

cases::Program named_program(const std::string& text) {
  if (text.find('=') == std::string::npos)
    for (const auto& program : project_programs())
      if (program.participant == text) return program;
  return cases::Program::parse(text);
}

}  // namespace

std::vector<cases::Program> ProgramOptions::programs() const {
  auto all = participants.empty() ? project_programs() : std::vector<cases::Program>();
  for (const auto& participant : participants) {
    const auto& program = all.emplace_back(named_program(participant));
    if (std::ranges::count(all, program.participant, &cases::Program::participant) > 1)
      throw CLI::ValidationError("--participant", "'" + participant + "': " + program.participant +
                                                      " has a program already; name each participant once");
  }
  if (all.empty()) throw CLI::RequiredError("Outside of a project that is built, --participant");
  for (auto& program : all) program.timeouts = timeouts_of(program.participant, timeouts);
  return all;
}

std::vector<cases::Program> ProgramOptions::programs_for(const std::vector<Case>& sagas) const {
  auto all = programs();
  if (!participants.empty()) return all;
  std::erase_if(all, [&](const cases::Program& program) {
    return std::ranges::none_of(sagas, [&](const Case& one) { return cases::takes_part(one, program.participant); });
  });
  if (all.empty()) throw std::runtime_error("no participant of this project has run in the saga; name one with --participant");
  return all;
}

void FuzzArguments::add_to(CLI::App& command) {
  auto* fuzz =
      command
          .add_option(
              "--fuzz", tries,
              "Number of runs with reordered, duplicated, lost and redelivered, or delayed messages, which pass "
              "through the version check and inbox. Reports the smallest set of faults that changes the saga's outcome")
          ->type_name("N");
  command.add_option("--seed", seed, "Random seed for --fuzz; the same seed gives the same faults")
      ->capture_default_str()
      ->needs(fuzz);
  command
      .add_option("--tolerate", tolerate,
                  "Event types, without package, that are optional in a fuzzed run, such as PaymentRefunded")
      ->type_name("EVENT,...")
      ->needs(fuzz);
  command.add_option("--latest", latest, "Maximum delay that --fuzz adds to a delivery; default: 1m")
      ->type_name("TIME")
      ->needs(fuzz);
  command.add_option("--save", save, "Write the smallest case that --fuzz found to this file, for `case run`")
      ->needs(fuzz);
}

std::vector<std::string> FuzzArguments::options() const {
  if (tries == 0) return {};
  std::vector<std::string> options{"--fuzz", std::to_string(tries), "--seed", std::to_string(seed)};
  if (!tolerate.empty()) options.insert(options.end(), {"--tolerate", tolerate});
  if (!latest.empty()) options.insert(options.end(), {"--latest", latest});
  return options;
}

bool FuzzArguments::save_smallest(const std::vector<Case>& all, const std::vector<casefile::v1::Report>& reports,
                                  const std::vector<std::filesystem::path>& files) const {
  if (save.empty()) return false;
  for (std::size_t i = 0; i < reports.size(); ++i) {
    if (reports[i].fuzz().diverged() == 0) continue;
    auto one = all[i];
    *one.mutable_header()->mutable_variation() = reports[i].fuzz().smallest();
    OutputFile output(save, files, Readers::owner);
    casefile::write(one, output.stream());
    output.finish();
    return true;
  }
  return false;
}

}  // namespace quadrille::tool
