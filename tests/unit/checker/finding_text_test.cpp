// All that a finding says, and how JUnit readers get it.
#include "checker/check.hpp"
#include "checker/load.hpp"
#include "checker/report.hpp"
#include "checker/rule_book.hpp"
#include "unit/checker/golden.hpp"

#include <gmock/gmock.h>

namespace quadrille::checker {
namespace {

std::string one_line(const Finding& finding) {
  auto text = finding.code + " " + name_of(finding.severity) + " in line " + std::to_string(finding.location.line) +
              " [" + finding.saga + "]";
  for (const auto& name : finding.about) text += " " + name;
  text += ": " + finding.message + " | " + finding.hint;
  for (const auto& station : finding.witness) text += " > " + station.label;
  return text + "\n";
}

// Baselines and waivers depend on what a finding is about, and a policy on its severity.
TEST(FindingText, OfEachFaultyExampleHasItsPlaceSubjectsRepairAndPath) {
  std::map<std::string, std::filesystem::path> examples;
  for (const auto* folder : {"rule-examples", "rule-cases"})
    for (const auto& entry : std::filesystem::directory_iterator(build_folder() / folder))
      if (!exists(entry.path() / "before")) examples[entry.path().filename()] = entry.path() / "faulty";
  std::string text;
  for (const auto& [name, folder] : examples)
    for (const auto& finding : check(Contracts({folder}, {})))
      if (name.starts_with(finding.code)) text += name + one_line(finding).substr(finding.code.size());
  expect_golden("findings.txt", text);
}

TEST(FindingText, InJunitFailsOneCaseForEachRuleAndSaga) {
  const auto finding = [](const std::string& code, Severity severity, const std::string& message,
                          const std::string& saga) {
    return Finding{code, severity, {"a.proto", 1, 2}, message, "fix", {}, {}, saga};
  };
  std::vector findings{finding("QDR110", Severity::warning, "<a> & \"b\"", "x"),
                       finding("QDR110", Severity::error, "c", "x"),
                       finding("QDR110", Severity::warning, "d", "x"),
                       finding("QDR111", Severity::note, "mild", "x"),
                       finding("QDR111", Severity::warning, "e", ""),
                       finding("QDR111", Severity::error, "waived", "y")};
  findings.back().suppressed = "waived";
  std::istringstream lines(as_junit(findings, {"x", "y"}, Severity::warning));
  std::string failures;
  std::size_t passed = 0;
  for (std::string line; std::getline(lines, line);)
    if (line.ends_with("\"/>"))
      ++passed;
    else
      failures += line + "\n";
  EXPECT_EQ(passed, (3 * rule_book().size()) - 2);
  const auto suite = [](const std::string& name, int failed) {
    return "  <testsuite name=\"" + name + "\" tests=\"" + std::to_string(rule_book().size()) + "\" failures=\"" +
           std::to_string(failed) + "\">\n";
  };
  const auto failed_case = [](const std::string& name, const std::string& code, const std::string& failure) {
    return "    <testcase classname=\"" + name + "\" name=\"" + code + " " +
           std::string(std::ranges::find(rule_book(), code, [](const auto& rule) { return rule.code; })->title) +
           "\">\n      <failure " + failure + "</failure>\n    </testcase>\n  </testsuite>\n";
  };
  const std::string escaped = "&lt;a&gt; &amp; &quot;b&quot;";
  EXPECT_EQ(failures, "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites name=\"quadrille check\">\n" +
                          suite("contracts", 1) +
                          failed_case("contracts", "QDR111",
                                      "type=\"warning\" message=\"e\">a.proto:1:2: warning QDR111: e\n  hint: fix\n") +
                          suite("saga x", 1) +
                          failed_case("saga x", "QDR110",
                                      "type=\"error\" message=\"" + escaped +
                                          " (and 2 more)\">a.proto:1:2: warning QDR110: " + escaped +
                                          "\n  hint: fix\na.proto:1:2: error QDR110: c\n  hint: fix\n"
                                          "a.proto:1:2: warning QDR110: d\n  hint: fix\n") +
                          suite("saga y", 0) + "  </testsuite>\n</testsuites>\n");
}

}  // namespace
}  // namespace quadrille::checker
