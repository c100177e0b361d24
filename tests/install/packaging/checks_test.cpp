// The dependency check and the lint command, run on small source trees.
#include "support/program.hpp"

#include <gtest/gtest.h>

#include <fstream>

namespace quadrille {
namespace {

class SourceChecks : public ::testing::Test {
 protected:
  std::string write(const std::string& name, const std::string& text) {
    const auto file = folder_.path() / name;
    std::filesystem::create_directories(file.parent_path());
    std::ofstream(file) << text << "\n";
    return file;
  }

  Answer check_include(const std::string& folder, const std::string& header) {
    for (const auto* name : {"framework/postgres", "framework/runtime/timers", "tools/cli", "tests/support"})
      write(std::string(name) + "/a.hpp", "");
    const auto file = write(folder + "/b.cpp", "#include " + header);
    auto answer = run({root() / "tools/setup/checks/dependencies", folder_.path()});
    std::filesystem::remove(file);
    return answer;
  }

  Answer lint(const std::string& file) { return run({root() / "tools/lint", "--build", folder_.path(), file}); }

  static void expect_finding(const Answer& answer, const std::string& text) {
    EXPECT_EQ(answer.exit_code, 1) << answer.output;
    EXPECT_NE(answer.output.find(text), std::string::npos) << answer.output;
  }

  embedded::TemporaryFolder folder_;
};

TEST_F(SourceChecks, OnlyDownwardIncludesPass) {
  EXPECT_EQ(check_include("framework/app", "\"postgres/a.hpp\"").exit_code, 0);
  expect_finding(check_include("framework/runtime/steps", "\"runtime/timers/a.hpp\""), "not in a lower layer");
  expect_finding(check_include("framework/runtime/inbox", "\"../timers/a.hpp\""), "not in a lower layer");
  expect_finding(check_include("framework/app", "<cli/a.hpp>"), "not in a lower layer");
  expect_finding(check_include("tools/checker/rules", "\"cli/a.hpp\""), "b.cpp:1: tools/checker may not include");
  expect_finding(check_include("tools/cli", "\"support/a.hpp\""), "may not include tests");
  expect_finding(check_include("framework/runtime/steps", "\"postgres/a.hpp\""), "is an adapter");
  expect_finding(check_include("tools/unlisted", "<string>"), "has no layer");
}

TEST_F(SourceChecks, LintReportsOnlySelectedFilesOfAUnityBuild) {
  const auto* redundant = "inline bool same(int a) { return a == a; }";
  write("old.hpp", redundant);
  const auto source = write("new.cpp", "#include \"old.hpp\"");
  const auto unity = write("Unity/unity_0_cxx.cxx", "#include \"" + source + "\"");
  write("compile_commands.json", R"([{"directory": "/", "command": "c++ -o a.o -c a", "file": ")" + unity + "\"}]");
  const auto clean = lint(source);
  EXPECT_EQ(clean.exit_code, 0) << clean.output;

  write("new.cpp", redundant);
  expect_finding(lint(source), "misc-redundant-expression");
  expect_finding(lint(source), "misc-redundant-expression");  // a failure is not cached
  EXPECT_EQ(lint(write("unbuilt.cpp", "")).exit_code, 2);
}

TEST_F(SourceChecks, LintGivesAHeaderTheCommandOfTheTargetThatIncludesIt) {
  std::string entries;
  for (const std::string target : {"first", "second"}) {
    write(target + "/shop/a.hpp", "#include \"" + target + ".hpp\"");
    write(target + "/" + target + ".hpp", "");
    entries += R"(,{"directory": "/", "command": "c++ -I)" + (folder_.path() / target).string() +
               R"( -o a.o -c a", "file": ")" + write(target + ".cpp", "#include \"shop/a.hpp\"") + "\"}";
  }
  write("compile_commands.json", "[" + entries.substr(1) + "]");
  const auto answer = lint(folder_.path() / "second/shop/a.hpp");
  EXPECT_EQ(answer.exit_code, 0) << answer.output;
}

TEST_F(SourceChecks, LintRecognizesScriptsAndSkipsExemptFiles) {
  expect_finding(lint(write("script", "#!/bin/sh\ncat $1")), "SC2086");
  EXPECT_EQ(lint("tools/setup/lib/setup.sh").exit_code, 0);
}

}  // namespace
}  // namespace quadrille
