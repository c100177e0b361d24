#include "cli/commands/case_options.hpp"
#include "cli/commands/commands.hpp"
#include "cli/commands/contract_arguments.hpp"
#include "cli/commands/project_defaults.hpp"
#include "cli/commands/saga_reference.hpp"
#include "cli/commands/source_arguments.hpp"
#include "core/trace_context.hpp"
#include "history/standing.hpp"
#include "quadrille/v1/supervision_events.pb.h"
#include "replay/casefile/case_events.hpp"
#include "replay/casefile/report_text.hpp"
#include "replay/cases/collect.hpp"
#include "replay/cases/debugger.hpp"
#include "replay/cases/descriptors.hpp"
#include "replay/cases/program.hpp"
#include "replay/cases/tally.hpp"
#include "replay/timeline.hpp"
#include "support/terminal/table.hpp"

#include <iostream>
#include <utility>

namespace quadrille::tool {
namespace {

struct DebugOptions {
  traffic::Source source;
  std::string id;
  std::string case_file;
  std::string program;
  std::string step;
  bool gdb = false;
};

casefile::v1::Case case_to_debug(DebugOptions options) {
  if (options.case_file.empty() && names_case_file(options.id)) {
    auto all = cases_of(options.id, {}, false);
    if (all.size() == 1) return std::move(all.front());
    throw std::runtime_error(options.id + " holds " + std::to_string(all.size()) +
                             " sagas; run `quadrille debug ID --case " + options.id + "`");
  }
  if (options.case_file.empty()) {
    if (!find_source(options.source)) options.source.nats.url = "nats://127.0.0.1:4222";
    cases::SagaFinder finder(options.source);
    auto one = cases::collect(finder, resolve_saga(finder, options.id));
    try {
      if (!one.event().empty()) cases::describe(one, contracts_for({}, options.source));
    } catch (const std::exception& error) {
      std::cerr << "quadrille: the saga is not checked against its contract: " << terminal::printable(error.what())
                << "\n";
    }
    return one;
  }
  casefile::v1::Case found;
  for_each_case(options.case_file, [&](const casefile::v1::Case& one) {
    for (const auto& event : one.event())
      if (event.saga_id() == one.header().saga_id() &&
          (event.saga_id() == options.id || event.id() == options.id || event.key() == options.id))
        found = one;
  });
  return found;
}

std::string violations_text(const casefile::v1::Case& one, const std::vector<Event>& events) {
  const auto pool = cases::pool_of(one);
  std::vector<const google::protobuf::FileDescriptor*> files;
  for (const auto& file : one.header().descriptors().file()) files.push_back(pool->FindFileByName(file.name()));
  const auto reading = contract::read(files);
  if (!reading.faults.empty()) return {};
  const history::Declared declared(reading.model);
  std::string text;
  for (const auto& part : history::standings(&declared, events, TimePoint{}))
    for (const auto& found : part.violations)
      text += "broken rule " + std::string(found.code) + ": " + found.what + "\n";
  return text;
}

/// Errors and operator actions. Step records also know the errors of steps that are still being retried.
std::string incidents_text(const casefile::v1::Case& one, const std::vector<Event>& events) {
  std::map<std::string, std::string> errors;
  std::string actions;
  for (const auto& record : one.header().step_record())
    if (!record.error().empty())
      errors[record.participant() + "." + record.step() + record.unobserved_step()] = record.error();
  for (const auto& event : one.event()) {
    if (v1::StepStuck stuck; event.type() == stuck.GetTypeName() && stuck.ParseFromString(event.payload()))
      errors[stuck.participant() + "." + stuck.step()] = stuck.last_error();
    if (v1::ActTaken action; event.type() == action.GetTypeName() && action.ParseFromString(event.payload()))
      actions += "action by " + action.who() + ": " + action.act() + " (" + action.why() + ")\n";
  }
  auto text = violations_text(one, events);
  for (const auto& [step, error] : errors)
    text.append("error in ").append(step).append(": ").append(error).append("\n");
  return (text.empty() ? "no error was recorded\n" : text) + actions;
}

void print_history(const casefile::v1::Case& one) {
  auto events = casefile::events_of(one);
  std::erase_if(events, [&](const Event& event) { return event.saga_id != one.header().saga_id(); });
  const auto trace = trace_id(events.at(0).traceparent);
  std::cout << terminal::printable_lines("saga " + one.header().saga_id() + (trace.empty() ? "" : ", trace " + trace) +
                                         "\n" + replay::as_text(replay::timeline(events)) + "\n" +
                                         incidents_text(one, events))
            << std::flush;
}

bool needs_attention(const casefile::v1::Run& step) {
  return !step.error().empty() || step.verdict() == casefile::v1::DIFFERENT;
}

casefile::v1::Report rerun_for_debugging(const DebugOptions& options, const cases::Program& program,
                                         const casefile::v1::Case& one) {
  try {
    auto report = cases::run(program, {one}).front();
    report.clear_standing();  // payloads may hold personal data
    std::cout << "\n" << terminal::printable_lines(casefile::as_text(report)) << std::flush;
    return report;
  } catch (const std::runtime_error& error) {
    if (!options.gdb) throw;
    std::cerr << terminal::printable(error.what()) << "\n";
    cases::exec_gdb(program, one, nullptr);  // gdb stops at the crash
  }
}

int debug_with(const DebugOptions& options, const std::vector<cases::Program>& programs,
               const casefile::v1::Case& one) {
  int exit_code = 0;
  std::string steps;
  for (const auto& program : programs) {
    const auto report = rerun_for_debugging(options, program, one);
    if (!report.could_not().empty()) return 2;
    if (report.run().empty() && programs.size() == 1)
      throw std::runtime_error(report.participant() + " has no step in this saga; pass another --program");
    if (const auto why = cases::why_incomplete(one, report); !why.empty()) throw std::runtime_error(why);
    if (casefile::has_findings(report) || std::ranges::any_of(report.run(), needs_attention)) exit_code = 1;
    for (const auto& step : report.run()) {
      if (options.gdb && (options.step.empty() ? needs_attention(step) : step.step() == options.step))
        cases::exec_gdb(program, one, &step);
      steps += " " + step.step();
    }
  }
  if (!options.gdb) return exit_code;
  throw std::runtime_error((options.step.empty() ? "no step fails or differs" : options.step + " did not run") +
                           "; choose where to stop with --step, one of:" + steps);
}

/// Scripts call `debug ID` for the timeline, so a rerun that nobody has asked for does not change the exit code.
int debug_in_project(const DebugOptions& options, const casefile::v1::Case& one) {
  try {
    auto programs = project_programs();
    std::erase_if(programs, [&](const auto& program) { return !cases::takes_part(one, program.participant); });
    if (options.gdb && programs.empty())
      throw std::runtime_error("--gdb requires --program outside of a project that is built");
    const int exit_code = debug_with(options, programs, one);
    return options.gdb ? exit_code : 0;
  } catch (const std::runtime_error& error) {
    if (options.gdb) throw;
    std::cerr << "quadrille: " << terminal::printable(error.what()) << "\n";
    return 0;
  }
}

}  // namespace

void add_debug(CLI::App& app, int& exit_code) {
  auto options = std::make_shared<DebugOptions>();
  auto* command = app.add_subcommand(
      "debug",
      "Find a saga, show its timeline and errors, and rerun it.\n\n"
      "The rerun answers holds, SQL and outside calls from the recording, and changes nothing.\n\n"
      "  quadrille debug order-42\n"
      "  quadrille debug order-42 --program build/bin/webshop\n"
      "  quadrille debug order-42 --program build/bin/webshop --gdb\n\n"
      "Exit code: 1 a step of --program fails or differs, 2 the saga was not found or not run, otherwise 0.\n"
      "Without --program or --gdb, the rerun does not affect it.");
  command->add_option("id", options->id, std::string(saga_reference_help) + ", or a case file")->required();
  command->add_option("--program", options->program, "Program to rerun the saga with; default: the project's")
      ->type_name("PATH");
  auto* gdb = command->add_flag("--gdb", options->gdb, "Stop in gdb at the first step that fails or differs");
  command->add_option("--step", options->step, "Stop at this step instead, such as Charge")->needs(gdb);
  command->add_option("--case", options->case_file, "Read the saga from this case file")->check(CLI::ExistingFile);
  add_source(*command, options->source);
  command->callback([options, &exit_code] {
    const auto one = case_to_debug(*options);
    if (one.event().empty())
      throw std::runtime_error("no saga has the business key, saga id or event id '" + options->id +
                               "'; check the id and the event source");
    print_history(one);
    exit_code = options->program.empty() ? debug_in_project(*options, one)
                                         : debug_with(*options, cases::programs_in(options->program, one), one);
  });
}

}  // namespace quadrille::tool
