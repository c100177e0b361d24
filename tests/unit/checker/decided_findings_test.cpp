// What policies and baselines make of findings, and what each format then shows.
#include "checker/policy.hpp"
#include "checker/report.hpp"
#include "checker/sarif.hpp"
#include "support/input_files.hpp"
#include "unit/checker/golden.hpp"

#include <nlohmann/json.hpp>

namespace quadrille::checker::decided {
namespace {

class DecidedFindings : public InputFiles {
 protected:
  /// The first letter of each severity, or - for a suppressed finding. Findings about waivers add their codes.
  std::string under(const std::string& policy) {
    auto findings = findings_;
    Policy(write("policy", policy)).apply(findings, std::chrono::year(2027) / 3 / 31);
    std::string text;
    for (const auto& finding : findings) {
      text += finding.suppressed.empty() ? name_of(finding.severity)[0] : '-';
      if (finding.code < "QDR100") text += finding.code.substr(3) + ":" + std::to_string(finding.location.line);
    }
    return text;
  }

  std::vector<Finding> findings_{
      {"QDR110",
       Severity::note,
       {"a b.proto", 1, 2},
       "first",
       "one",
       {{"p.A", {"a.proto", 3, 4}}, {"B", {}}},
       {"p.A"},
       "x"},
      {"QDR110", Severity::warning, {"/else/where#.proto"}, "second", "two", {}, {"p.A", "p.B"}, "y"},
      {"QDR111", Severity::error, {}, "third", "three", {}, {"p.B"}, "x"}};
};

TEST_F(DecidedFindings, FollowOnlyTheRulesAndWaiversThatNameThem) {
  const auto waiver = [](const std::string& fields, const std::string& day = "2027-03-31") {
    return "\nwaiver { reason: 'r' owner: 'o' expires: '" + day + "' " + fields + " }";
  };
  for (const auto& [policy, expected] :
       Replacements{{"", "nwe"},
                    {"edition: 2", "nwe"},
                    {"rule { code: 'QDR182' severity: OFF }", "nwe"},
                    {waiver("code: 'QDR182'"), "nwen002:2"},
                    {"rule { code: 'QDR111' severity: WARNING }", "nww"},
                    {"rule { code: 'QDR110' severity: ERROR } rule { code: 'QDR110' severity: NOTE saga: 'y' }", "ene"},
                    {"rule { code: 'QDR110' severity: OFF saga: 'x' }", "we"},
                    {waiver("code: 'QDR110'"), "--e"},
                    {waiver("code: 'QDR110' saga: 'x'"), "-we"},
                    {waiver("code: 'QDR110' about: 'p.B'"), "n-e"},
                    {waiver("code: 'QDR110' about: 'p.B' saga: 'x'"), "nwen002:2"},
                    {waiver("code: 'QDR111'", "2027-03-30"), "nwew001:2"},
                    {waiver("code: 'QDR112'") + " rule { code: 'QDR002' severity: ERROR }", "nwee002:2"}})
    EXPECT_EQ(under(policy), expected) << policy;
  for (const auto* day :
       {"2027-3-31", "2027/03-31", "2027-03/31", "202x-03-31", "2027-1x-01", "2027-03-3x", "2027-02-29", "2027-03-311"})
    EXPECT_THROW(under(waiver("code: 'QDR110'", day)), std::runtime_error) << day;
  for (const auto* part : {"reason: 'r'", "owner: 'o'", "code: 'QDR110'"})
    EXPECT_THROW(under(replaced(waiver("code: 'QDR110'"), {{part, ""}})), std::runtime_error) << part;
  EXPECT_THROW(under("rule { code: 'QDR110' }"), std::runtime_error);
}

TEST_F(DecidedFindings, AreShownInEachFormatUnlessTheyAreSuppressed) {
  findings_.push_back(findings_[0]);
  findings_.push_back({"QDR112", Severity::error, {"a.proto", 5, 6}, "fourth", "four", {}, {}, "", "waived"});
  findings_.push_back({"QDR113",
                       Severity::error,
                       {(std::filesystem::current_path() / "in.proto").string()},
                       "fifth",
                       "five",
                       {},
                       {},
                       ""});
  auto results = nlohmann::ordered_json::parse(as_sarif(findings_, "1"))["runs"][0]["results"];
  const std::string uri = results[1]["locations"][0]["physicalLocation"]["artifactLocation"]["uri"];
  EXPECT_TRUE(uri.ends_with("in.proto") && !uri.starts_with("file:")) << uri;
  results.erase(1);
  findings_.pop_back();
  std::string sarif;
  for (const auto& result : results) sarif += result.dump() + "\n";
  expect_golden("formats.txt", as_text(findings_, false) + replaced(as_text(findings_, true), {{"\x1b", "^"}}) + sarif +
                                   nlohmann::json::parse(as_json({}, {}, findings_)).dump() + "\n" +
                                   Baseline::write(findings_));

  const Baseline baseline(write("baseline", Baseline::write({findings_[0], findings_[1]})));
  findings_[1].suppressed = "waived";
  baseline.apply(findings_);
  std::string reasons;
  for (const auto& finding : findings_) reasons += finding.suppressed + ";";
  EXPECT_EQ(reasons, "in the baseline;waived;;in the baseline;waived;");
}

TEST_F(DecidedFindings, HaveNoRawMarkupInJunit) {
  const std::string name = "<b>&\"";
  const auto text = as_junit({{"QDR110", Severity::error, {name}, name, name, {{name, {name}}}, {name}, name}}, {name},
                             Severity::error);
  EXPECT_THAT(text, HasSubstr("<testsuite name=\"saga &lt;b&gt;&amp;&quot;\""));
  EXPECT_THAT(text, Not(HasSubstr("<b>")));
}

}  // namespace
}  // namespace quadrille::checker::decided
