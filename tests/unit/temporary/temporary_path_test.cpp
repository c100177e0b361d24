#include "local_servers/embedded/child_process.hpp"
#include "local_servers/embedded/probe.hpp"

#include <gtest/gtest.h>

#include <csignal>
#include <cstdlib>
#include <fstream>
#include <unistd.h>

namespace quadrille::embedded {
namespace {

class TemporaryFolderDeathTest : public ::testing::TestWithParam<int> {};

TEST_P(TemporaryFolderDeathTest, IsGoneAfterTheSignalThatEndedItsProgram) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");  // what dies has this folder in that of the test
  const TemporaryFolder around;
  ASSERT_EQ(setenv("TMPDIR", around.path().c_str(), 1), 0);
  EXPECT_EXIT(
      {
        const TemporaryFolder folder;
        std::ofstream(folder.path() / "recorded") << "events of persons";
        raise(GetParam());
        for (;;) pause();
      },
      ::testing::KilledBySignal(GetParam()), "");
  unsetenv("TMPDIR");
  EXPECT_TRUE(await([&] { return std::filesystem::is_empty(around.path()); }, std::chrono::seconds(10)));
}

INSTANTIATE_TEST_SUITE_P(By, TemporaryFolderDeathTest, ::testing::Values(SIGHUP, SIGINT, SIGPIPE, SIGTERM),
                         [](const auto& signal) { return std::string("Signal") + std::to_string(signal.param); });

}  // namespace
}  // namespace quadrille::embedded
