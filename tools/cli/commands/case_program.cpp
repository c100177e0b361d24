#include "cli/commands/case_program.hpp"

#include "cli/commands/project_defaults.hpp"
#include "migrate/migrate.hpp"
#include "replay/casefile/case_file.hpp"
#include "support/temporary/output_file.hpp"

#include <algorithm>

namespace quadrille::tool {

using casefile::v1::Case;

void ScratchOptions::add_to(CLI::App& command) {
  command.add_option("--store", store, "memory, or postgres to run the steps' SQL on a temporary server")
      ->check(CLI::IsMember({"memory", "postgres"}))
      ->capture_default_str();
  command
      .add_option("--migrations", given_migrations,
                  "Folder with one subfolder per participant, for --store postgres; default: the project's")
      ->envname("QUADRILLE_MIGRATIONS");
}

std::filesystem::path ScratchOptions::migrations() const {
  if (!given_migrations.empty()) return given_migrations;
  const auto services = project_test_folder();
  const auto own = (services / ".." / "migrations").lexically_normal();
  return !services.empty() && is_directory(own) ? own : migrate::default_folder();
}

void ScratchOptions::provide(std::vector<cases::Program>& programs) const {
  if (store != "postgres") return;
  if (!is_directory(migrations())) throw CLI::ValidationError("--migrations", migrations().string() + " is no folder");
  if (!server) server = std::make_shared<cases::ScratchServer>(migrations());
  for (auto& program : programs) {
    if (program.participant.empty()) program.participant = cases::run(program, {Case()}).front().participant();
    program.environment["QUADRILLE_SCRATCH_DATABASE"] = server->new_database(program.participant);
    program.has_scratch = true;
  }
}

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
  command
      .add_option("--answer", answers,
                  "Answer to a call that the recording lacks, such as 'bank POST /refunds=200 {}'. CALL@KEY names one "
                  "saga. The answer 'recorded' is that of the call that a changed one replaces")
      ->allow_extra_args(false)
      ->type_name("CALL=ANSWER");
  scratch.add_to(command);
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
  for (auto& program : all) {
    program.timeouts = timeouts_of(program.participant, timeouts);
    for (const auto& answer : answers) program.answers.push_back(cases::parse_answer(answer));
  }
  scratch.provide(all);
  return all;
}

std::vector<cases::Program> ProgramOptions::programs_for(const std::vector<Case>& sagas) const {
  auto all = programs();
  if (!participants.empty()) return all;
  bool is_involved = false;
  for (auto& program : all) {
    program.only_if_involved = true;
    for (const auto& one : sagas) is_involved |= cases::takes_part(one, program.participant);
  }
  if (!is_involved) throw std::runtime_error("no participant of this project has run in the saga; name one with --participant");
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

void FuzzArguments::save_smallest(Case one, const casefile::v1::Report& report,
                                  const std::vector<std::filesystem::path>& files) const {
  if (save.empty()) return;
  *one.mutable_header()->mutable_variation() = report.fuzz().smallest();
  OutputFile output(save, files, Readers::owner);
  casefile::write(one, output.stream());
  output.finish();
}

}  // namespace quadrille::tool
