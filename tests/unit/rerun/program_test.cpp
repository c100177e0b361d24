// Both sides of `PROGRAM case run`: the command in a program, and the tool that starts it.
#include "replay/cases/program.hpp"

#include "quadrille/rerun.hpp"
#include "replay/casefile/case_file.hpp"
#include "replay/cases/debugger.hpp"
#include "replay/rerun/case_command.hpp"
#include "support/program.hpp"
#include "unit/rerun/parsed.hpp"
#include "unit/rerun/scripted_bazaar.hpp"

#include <fstream>

namespace bazaar::scripted {
namespace {

namespace cases = quadrille::cases;
using quadrille::parsed;
using quadrille::embedded::TemporaryFolder;

std::string write_script(const std::filesystem::path& file, const std::string& commands) {
  std::ofstream(file) << "#!/bin/bash\n" << commands << "\n";
  permissions(file, std::filesystem::perms::owner_all);
  return file;
}

class CaseCommand : public ScriptedBazaar {
 protected:
  void save(const std::vector<Case>& all) const {
    std::ofstream file(file_, std::ios::binary);
    for (const auto& one : all) quadrille::casefile::write(one, file);
  }

  quadrille::Answer case_run(std::vector<std::string> arguments) {
    const std::string report = folder_.path() / "report";
    arguments.insert(arguments.begin(), {"shipping", "case", "run", file_, "--report-file", report});
    std::vector<char*> pointers;
    for (auto& argument : arguments) pointers.push_back(argument.data());
    const int code =
        quadrille::rerun::case_command(static_cast<int>(pointers.size()), pointers.data(), shipping_, "shipping", {});
    return {code, quadrille::content(report)};
  }

  const TemporaryFolder folder_;
  const std::string file_ = folder_.path() / "sagas.case";
};

TEST_F(CaseCommand, ReportsEachCaseAndExitsWithTheWorstResult) {
  const auto changed = record_ship({give(1)}, {});
  const auto same = record();
  save({changed, same});
  const auto all = quadrille::rerun::run(shipping_, file_);
  ASSERT_EQ(all.size(), 2U);
  EXPECT_EQ(all[1].saga_id, same.header().saga_id());
  EXPECT_FALSE(all[0].same);
  EXPECT_TRUE(all[1].same);
  const auto answer = case_run({});
  EXPECT_EQ(answer.exit_code, 1);
  EXPECT_EQ(answer.output, all[0].text + all[1].text);
  save({same});
  EXPECT_EQ(case_run({}).exit_code, 0);
  for (const auto* wrong :
       {"--timeout=3s", "--timeout=Expire=soon", "--timeout=Unknown=3s", "--latest=0s", "--latest=soon"})
    EXPECT_EQ(case_run({wrong}).exit_code, 2) << wrong;
}

TEST_F(CaseCommand, ReportsTheClassAndTheEffectsOnlyForATest) {
  auto one = record_ship({give(1)}, {give(1), fail()});
  const auto reported = [&] {
    save({one});
    const auto report = quadrille::casefile::from_json(case_run({"--format=json"}).output);
    const auto& run = report.run().at(0);
    return report.service_class() + "|" + std::to_string(run.effect_size());
  };
  EXPECT_EQ(reported(), "|0");
  one.mutable_header()->set_for_test(true);
  EXPECT_EQ(reported(), "bazaar::scripted::ScriptedShipping|1");
}

TEST(CaseReport, OfAProgramOfAnotherReleaseIsRefused) {
  EXPECT_THAT([] { return quadrille::casefile::from_json(R"({"saga_id": "s", "reads_step_records": true})"); },
              ::testing::ThrowsMessage<std::runtime_error>(::testing::HasSubstr("with the release of this tool")));
}

TEST(StartedProgram, IsUnderstoodAndBlamedIfItFails) {
  const TemporaryFolder folder;
  const auto answer = [&](const std::string& commands) -> std::string {
    const auto path = write_script(folder.path() / "p", commands);
    try {
      const auto reports =
          cases::run({"pay", path, {"Expire=3s"}, {"--fuzz=2"}}, {parsed<Case>("header { saga_id: 's' }")});
      return outline(reports.at(0));
    } catch (const std::runtime_error& error) {
      const std::string what = error.what();
      return what.substr(what.find(path) + path.size(), what.find(';') - what.find(path) - path.size());
    }
  };
  const auto reports = [](const std::string& members) { return "echo '{" + members + "}' >$QUADRILLE_REPORT_FILE"; };
  EXPECT_EQ(answer(reports(R"("participant": "'$QUADRILLE_PARTICIPANT'", "could_not": "'"$1 $2 ${*:4}"'")")),
            "case run --format json --timeout Expire=3s --fuzz=2");
  EXPECT_EQ(answer(reports(R"("participant": "ship")")), ": that is the program of ship");
  EXPECT_EQ(answer(": >$QUADRILLE_REPORT_FILE; exit 3"), " reported on 0 of 1 cases, exit code 3");
  EXPECT_EQ(answer("exit 143"), " crashed in saga s: Terminated");
  for (const auto* text : {"pay", "=p", "pay="}) EXPECT_THROW(cases::Program::parse(text), std::runtime_error) << text;
}

TEST(StartedProgram, NamesItsParticipants) {
  std::vector<std::string> names;
  Case one;
  *one.mutable_header()->mutable_descriptors() = cases::descriptors_of(*Buy::descriptor()->file());
  for (const auto& program : cases::programs_in(quadrille::binaries() / "purchase", one))
    if (program.only_if_involved) names.push_back(program.participant);
  EXPECT_THAT(names, ::testing::ElementsAre("order", "payment", "shipping"));
  EXPECT_TRUE(cases::takes_part(parsed<Case>("header { step_record { participant: 'pay' } }"), "pay"));
}

// run_gdb() changes the environment and the signals of its process.
TEST(StartedProgramDeathTest, UnderGdbStopsAtTheStep) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const auto debug = [](std::size_t sagas, const std::string& step) {
    const auto code = [&] {
      const TemporaryFolder folder;
      write_script(folder.path() / "gdb",
                   R"sh(echo "$QUADRILLE_PARTICIPANT: $(printf '%.24s|' "${@:5}")" >&2; exit 7)sh");
      setenv("PATH", folder.path().c_str(), 1);  // NOLINT(concurrency-mt-unsafe)
      const auto run =
          parsed<quadrille::casefile::v1::Run>("cause_id: 'e' trigger { json: 'text' } step: '" + step + "'");
      return cases::run_gdb({"pay", "program", {}, {}}, std::vector<Case>(sagas), step.empty() ? nullptr : &run);
    }();
    std::exit(code);  // NOLINT(concurrency-mt-unsafe)
  };
  const auto exited = ::testing::ExitedWithCode(7);
  const std::string program = "--args[|]program[|]case[|]run[|]/proc/self/fd/[0-9]+[|]";
  EXPECT_EXIT(debug(1, ""), exited, "^pay: run[|]" + program + "\n");
  EXPECT_EXIT(debug(1, "FinishCharge"), exited,
              "^trigger: text\npay: run[|]-ex[|]tbreak finish_charge[|].*catch throw.*" + program +
                  "--break-at[|]FinishCharge:e[|]\n");
  EXPECT_EXIT(debug(2, "Ship"), exited, "[|]break ship[|]");
}

}  // namespace
}  // namespace bazaar::scripted
