#include "support/compile_command.hpp"
#include "support/program.hpp"

#include <gtest/gtest.h>

namespace quadrille {
namespace {

TEST(OldSystem, IsRerunPinnedAndRebuiltFromItsEventStores) {
  const auto built = (build_folder() / "tests/system/card/history").string();
  const auto inputs = "-I" + (root() / "services").string() + " -I" + built + "/generated pinned.cpp " + built +
                      "/libaged_card_contract.a";
  const embedded::TemporaryFolder folder;
  embedded::ChildProcess script(
      {.arguments = {root() / "tests/system/card/history/run", binaries(), compile_command(inputs, "pinned")},
       .output = folder.path() / "output"});
  EXPECT_EQ(script.wait(std::chrono::minutes(30)), 0) << content(folder.path() / "output");
}

TEST(ReadModel, HasCaughtUpOnlyWhenNoEventIsPending) {
  const auto answer = run({root() / "tests/system/card/history/catch-up", binaries()});
  EXPECT_EQ(answer.exit_code, 0) << answer.output;
}

}  // namespace
}  // namespace quadrille
