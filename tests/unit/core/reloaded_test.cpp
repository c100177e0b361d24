#include "core/reloaded.hpp"

#include "support/program.hpp"

#include <gtest/gtest.h>

#include <fstream>

namespace quadrille {
namespace {

TEST(Reloaded, KeepsItsValueWarnsOnceAndTriesAgainAfterAFailedLoad) {
  const embedded::TemporaryFolder folder;
  const auto file = (folder.path() / "secret").string();
  std::ofstream(file) << "old";
  bool fails = false;
  int warnings = 0;
  const Reloaded<std::string> secret(
      {file}, [&] { return fails ? throw std::runtime_error("too many open files") : read_file_bytes(file, 1); },
      [&](const std::string&) { ++warnings; });

  std::ofstream(file) << "new";
  fails = true;
  EXPECT_EQ(*secret.get(), "old");
  EXPECT_EQ(*secret.get(), "old");
  EXPECT_EQ(warnings, 1);
  fails = false;
  EXPECT_EQ(*secret.get(), "new");
}

}  // namespace
}  // namespace quadrille
