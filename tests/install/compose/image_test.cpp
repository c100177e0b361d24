// The parts of the images that can be checked without building one. tests/campaigns/images builds and runs them.
#include "compose_tree.hpp"

#include <gmock/gmock.h>

namespace quadrille {
namespace {

/// Runs a script that must succeed in an empty folder, and returns its output.
std::string in_empty_folder(const std::string& script) {
  const embedded::TemporaryFolder folder;
  const auto answer = run({"env", "-C", folder.path(), "bash", "-euo", "pipefail", "-c", script}, {{"BIN", binaries()}, {"SOURCE", root()}});
  EXPECT_EQ(answer.exit_code, 0) << answer.output;
  return answer.output;
}

TEST(Image, GetsItsProgramsAndOnlyThePackagesThatTheyLink) {
  const auto output = in_empty_folder(R"sh(
    mkdir -p bin share/quadrille/{contracts,migrations,rules,templates}
    ln -s "$BIN"/quadrille{,-tracker} bin
    PATH=$PWD/bin:$PATH "$SOURCE/tools/setup/image/collect" image "$BIN/card"
    ls image/files/bin | xargs
    ls image/files/lib | xargs
    cat image/packages)sh");
  EXPECT_THAT(output, testing::StartsWith("card quadrille quadrille-tracker\nlibgcc_s.so.1 libstdc++.so.6\n"));
  EXPECT_THAT(output, testing::ContainsRegex("\nlibcurl.*\nlibnats.*\nlibpq5\nlibpqxx"));
  EXPECT_THAT(output, testing::Not(testing::ContainsRegex("-dev|graphviz")));
}

TEST(Image, OfANewProjectNamesTheOriginWithoutItsLogin) {
  const auto output = in_empty_folder(R"sh(
    git init -q
    git -c user.name=a -c user.email=a@git.example -c commit.gpgsign=false commit -q --allow-empty -m first
    printf '%s\n' 'cmake_minimum_required(VERSION 4.4)' 'include($ENV{SOURCE}/tools/setup/cmake/QuadrilleOrigin.cmake)' \
      'quadrille_origin(${CMAKE_SOURCE_DIR})' 'message("${git_url} ${git_commit}")' >origin.cmake
    for url in https://{,ada:se@cret@}git.example/a/q git@git.example:a/q ssh://git@git.example:22/a/q \
               /home/ada/q 'https://git.example/q?token=secret'; do
      git config remote.origin.url "$url"
      cmake -P origin.cmake 2>&1
    done | sed "s/$(git rev-parse HEAD)/COMMIT/" | uniq -c | xargs)sh");
  EXPECT_EQ(output, "4 https://git.example/a/q COMMIT 2 COMMIT\n");
}

TEST(Image, HasCertificatesAndAnUnprivilegedUser) {
  for (const auto& file : {compose("Dockerfile"), root() / "tools/scaffold/templates/project/compose/Dockerfile"}) {
    const auto text = content(file);
    EXPECT_THAT(text.substr(text.rfind("\nFROM ")), testing::ContainsRegex("ca-certificates.*--uid 10001.*\nUSER 10001\n"));
  }
}

}  // namespace
}  // namespace quadrille
