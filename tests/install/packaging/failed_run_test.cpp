// What tools/test prints after CTest's summary.
#include "support/program.hpp"

#include <gtest/gtest.h>

#include <fstream>

namespace quadrille {
namespace {

TEST(FailedRun, EndsWithTheAssertionsOfFailedTestsOnly) {
  const embedded::TemporaryFolder folder;
  std::ofstream(folder.path() / "CTestTestfile.cmake") << R"cmake(
    add_test(ExpectsAFailure sh -c "echo inner.cpp:1: Failure")
    add_test(Fails sh -c "printf '%s\\n' log pay.cpp:7:\\ Failure a b c d log; exit 1")
    add_test(FailsSilently false)
  )cmake";
  const std::string script = R"sh(
    . tools/setup/lib/setup.sh
    . tools/setup/lib/tests.sh
    ctest --quiet --test-dir "$FOLDER" 2>"$FOLDER/errors" || repeat_failed_assertions "$FOLDER/Testing/Temporary/LastTest.log"
  )sh";
  EXPECT_EQ(run({"bash", "-euo", "pipefail", "-c", script}, {{"FOLDER", folder.path()}}).output,
            "\nFails:\n  pay.cpp:7: Failure\n  a\n  b\n  c\n  d\n");
}

}  // namespace
}  // namespace quadrille
