#include "local_servers/embedded/child_process.hpp"
#include "support/compile_command.hpp"
#include "support/places.hpp"
#include "support/program.hpp"

#include <gtest/gtest.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

namespace quadrille {
namespace {

namespace fs = std::filesystem;

/// Debugs the shop from a file of recorded traffic, without a project or a server.
class Walkthrough : public ::testing::Test {
 protected:
  Answer shell(const std::string& script) {
    const auto output = folder_.path() / "output";
    fs::remove(output);
    embedded::ChildProcess child(
        {{"sh", "-c", script}, {{"BIN", bin_.string()}, {"ROOT", root()}}, output, {}, folder_.path()});
    const auto exit_code = child.wait(std::chrono::minutes(2));
    return {exit_code.value_or(-1), content(output)};
  }

  static std::vector<std::string> commands() {
    return {
        R"sh($BIN/quadrille debug o-0 --file traffic.ndjson --program $BIN/shop-payment-double-void
$BIN/quadrille case export --saga o-0 --file traffic.ndjson --contracts $ROOT/tests/contracts/shop --output double.case
$BIN/quadrille case show double.case)sh",
        R"sh(printf 'break Void\ncontinue\nwhy\n' | $BIN/quadrille replay --case double.case --step --participant payment=$BIN/shop-payment-double-void)sh",
        R"sh($BIN/quadrille case run double.case --participant payment=$BIN/shop-payment-double-void)sh",
        R"sh($BIN/quadrille case run double.case --participant payment=$BIN/shop-payment-double-void --fuzz 1000)sh",
        R"sh($BIN/quadrille case to-test double.case --participant payment=$BIN/shop-payment-double-void --service shop::payment::DoubleVoidService --header install/walkthrough/double_void.hpp --output recorded_test.cpp
sed 's/\.then(.*PaymentVoided>.*/.then();/' recorded_test.cpp > wanted_test.cpp)sh",
        R"sh($BIN/quadrille case what-if --file traffic.ndjson --participant payment=$BIN/shop-payment --show 1)sh",
    };
  }

  /// Compiles a test as a project that installs the test kit would, and runs it.
  Answer build_and_run(const std::string& file) {
    const auto compiled = shell(compile_command(file, file + ".out"));
    if (compiled.exit_code != 0) return {compiled.exit_code, compiled.output};
    return shell("./" + file + ".out");
  }

  embedded::TemporaryFolder folder_;
  fs::path bin_ = binaries();
};

bool has(const std::string& text, const std::string& part) { return text.find(part) != std::string::npos; }

TEST_F(Walkthrough, FindsThePlantedBugFromARecordedSagaOnly) {
  ASSERT_EQ(shell("$BIN/record-shop 1000 > traffic.ndjson").exit_code, 0);
  // The first PaymentVoided of the traffic is the planted one: order 0 is the first of the hundredths.
  const auto page = commands();

  const auto exported = shell(page[0]);
  EXPECT_EQ(exported.exit_code, 0) << exported.output;
  EXPECT_TRUE(has(exported.output, "personal data redacted")) << exported.output;
  EXPECT_TRUE(has(exported.output, "PaymentCaptured payment-o-0@2")) << exported.output;
  EXPECT_LT(fs::file_size(folder_.path() / "double.case"), 100'000U);

  const auto stepped = shell(page[1]);
  EXPECT_EQ(stepped.exit_code, 0);
  EXPECT_TRUE(has(stepped.output, "payment.Void  PaymentVoided payment-o-0@3")) << stepped.output;
  EXPECT_TRUE(has(stepped.output, "~ stage: captured -> voided")) << stepped.output;
  EXPECT_TRUE(has(stepped.output, "because of StockRefused")) << stepped.output;

  const auto run = shell(page[2]);
  EXPECT_EQ(run.exit_code, 0) << run.output;
  EXPECT_TRUE(has(run.output, "3 same")) << run.output;

  const auto fuzzed = shell(page[3]);
  EXPECT_EQ(fuzzed.exit_code, 0) << fuzzed.output;
  EXPECT_TRUE(has(fuzzed.output, "fuzzed 1000 times from seed 1: always the same outcome")) << fuzzed.output;

  ASSERT_EQ(shell(page[4]).exit_code, 0);
  const auto recorded = build_and_run("recorded_test.cpp");
  EXPECT_EQ(recorded.exit_code, 0) << recorded.output;
  const auto wanted = build_and_run("wanted_test.cpp");
  EXPECT_EQ(wanted.exit_code, 1) << wanted.output;
  EXPECT_TRUE(has(wanted.output, "but the participant emitted:\n  PaymentVoided")) << wanted.output;
  ASSERT_EQ(shell("sed -i 's/DoubleVoidService/PaymentService/' wanted_test.cpp").exit_code, 0);
  const auto fixed = build_and_run("wanted_test.cpp");
  EXPECT_EQ(fixed.exit_code, 0) << fixed.output;

  const auto what_if = shell(page[5]);
  EXPECT_EQ(what_if.exit_code, 1);
  EXPECT_TRUE(has(what_if.output, "1000 sagas: 990 the same, 10 different")) << what_if.output;
  EXPECT_TRUE(has(what_if.output, "10 x  Void on StockRefused: PaymentVoided -> nothing (different)"))
      << what_if.output;
}

TEST_F(Walkthrough, ADamagedCaseIsToldByItsOffsetAndNotRun) {
  ASSERT_EQ(shell("$BIN/record-shop 1 > traffic.ndjson").exit_code, 0);
  ASSERT_EQ(shell(commands()[0]).exit_code, 0);
  ASSERT_EQ(shell("head -c 18000 double.case > short.case").exit_code, 0);
  const auto shown = shell("$BIN/quadrille case show short.case");
  EXPECT_EQ(shown.exit_code, 2);
  EXPECT_TRUE(has(shown.output, "at byte 18000")) << shown.output;
  const auto other = shell("$BIN/quadrille case run double.case --participant payment=$BIN/shop-nothing");
  EXPECT_EQ(other.exit_code, 2) << other.output;
}

}  // namespace
}  // namespace quadrille
