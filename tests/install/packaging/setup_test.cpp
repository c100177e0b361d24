// tools/setup/lib/setup.sh, which installs and builds for the scripts in tools/, and what tools/demo refuses.
#include "support/program.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace quadrille {
namespace {

Answer with_set_up(const std::string& script, const std::string& argument = {}) {
  return run({"/bin/bash", "-c", "exec 2>/dev/null; . tools/setup/lib/setup.sh; " + script, "bash", argument});
}

TEST(SetUp, LetsServersStartAgainWhereItIsInterrupted) {
  const embedded::TemporaryFolder folder;
  const auto policy = folder.path() / "policy-rc.d";
  const auto answer = with_set_up("hold_off \"$1\" 'exit 101'; cat \"$1\"; kill -INT $$; sleep 9", policy);
  EXPECT_EQ(answer.output, "exit 101\n");
  EXPECT_FALSE(std::filesystem::exists(policy));
}

TEST(SetUp, LeavesWhatSomebodyElseHoldsOff) {
  const embedded::TemporaryFolder folder;
  const auto policy = folder.path() / "policy-rc.d";
  EXPECT_EQ(with_set_up("touch \"$1\"; hold_off \"$1\" 'exit 101'; cat \"$1\"", policy).output, "");
  EXPECT_TRUE(std::filesystem::exists(policy));
}

TEST(SetUp, BuildsForOneScriptAfterTheOther) {
  const auto answer = with_set_up("for i in 1 2 3; do alone bash -c 'echo in; sleep 0.1; echo out' & done; wait");
  EXPECT_EQ(answer.output, "in\nout\nin\nout\nin\nout\n");
}

TEST(SetUp, DropsPrecompiledHeadersFromBeforeAPackageUpgrade) {
  const embedded::TemporaryFolder folder;
  const auto answer = with_set_up(
      "cd \"$1\"; mkdir build include; touch -d '-1 year' include/a.h; touch -d '-1 hour' build/stale.pch; "
      "touch -d '+1 hour' build/fresh.pch; drop_stale_precompiled_headers build include; ls build",
      folder.path());
  EXPECT_EQ(answer.output, "fresh.pch\n");
}

/// Runs install_missing as on another distribution, or as a user who cannot become root.
Answer install_without(const std::string& ability, const std::string& script) {
  return run({"/bin/bash", "-c",
              ". tools/setup/lib/setup.sh; " + ability + "() { false; }; install_quietly() { exit 9; }; " + script});
}

TEST(SetUp, GoesOnWhereItCannotInstallButEverythingIsThere) {
  for (const auto* ability : {"uses_debian_packages", "as_root"}) {
    const auto answer =
        install_without(ability, "missing_libraries() { :; }; install_missing ninja-build curl no-such-package");
    EXPECT_EQ(answer.exit_code, 0) << answer.output;
  }
}

TEST(SetUp, ListsMissingProgramsAndLibrariesWhereItCannotInstall) {
  const auto answer = install_without("uses_debian_packages",
                                      "programs_in[graphviz]='no-dot no-neato'; "
                                      "PKG_CONFIG_PATH= PKG_CONFIG=/bin/false install_missing ninja-build graphviz");
  EXPECT_EQ(answer.exit_code, 2);
  EXPECT_THAT(answer.output, testing::HasSubstr("Missing programs: no-dot, no-neato\n"));
  EXPECT_THAT(answer.output, testing::ContainsRegex("Missing libraries: .*uuid"));
}

TEST(SetUp, RefusesAnOldToolchainBeforeItInstallsAnything) {
  const auto answer = install_without("uses_debian_packages",
                                      "cmake() { echo 'cmake version 3.25.1'; }; node() { echo v20.20.2; }; "
                                      "require_node; CXX=no-such-compiler install_missing curl");
  EXPECT_EQ(answer.exit_code, 2);
  for (const auto* text : {"needs Node.js 26 or later, but found 20.20.2.", "needs GCC 16 or later, but found none.",
                           "needs CMake 4.4 or later, but found 3.25.1.", "tools/setup/install-toolchain"})
    EXPECT_THAT(answer.output, testing::HasSubstr(text));
}

TEST(SetUp, UsesAptOnUbuntuAndItsRelatives) {
  const auto answer = with_set_up(R"sh(
    for line in ID=debian ID=ubuntu 'ID_LIKE="ubuntu debian"' ID=fedora; do is_like_debian <(echo "$line"); printf $?; done)sh");
  EXPECT_EQ(answer.output, "0001");
}

/// Runs a script in which apt and dpkg read a private repository and a private list of installed packages, and apt only
/// simulates. `offer` and `have` fill the two; each takes a name, a version and optionally a further field.
Answer with_private_apt(const std::string& script) {
  const std::string prelude = R"sh(
    exec 2>&1; cd "$workspace"; mkdir -p etc/apt/{apt.conf,preferences}.d var/lib/{apt/lists/partial,dpkg} var/cache/apt
    touch var/lib/dpkg/status
    describe() { printf '%s\n' "Package: $1" "Version: $2" 'Architecture: all' 'Maintainer: none' 'Description: none' "${@:3}" ''; }
    offer() { describe "$@" 'Filename: none' 'Size: 1' >>Packages; }
    have() { describe "$@" 'Status: install ok installed' >>var/lib/dpkg/status; }
    echo "deb [trusted=yes] file:$PWD ./" >etc/apt/sources.list
    echo "Dir \"$PWD\"; Dir::State::status \"$PWD/var/lib/dpkg/status\";" >apt.conf
    export APT_CONFIG=$PWD/apt.conf DPKG_ADMINDIR=$PWD/var/lib/dpkg CXX=
    as_root() {
      case " $* " in
        *' install '*) "$@" --simulate | tee -a installation ;;
        *) "$@" ;;
      esac
    }
    hold_off() { :; }; missing_libraries() { :; }
    report() { echo "exit $?, changes:" $(grep -soE '^(Inst|Remv) \S+' installation); }
  )sh";
  return with_set_up(prelude + script + "; report");
}

TEST(SetUp, InstallsNothingOnASystemThatIsTooOld) {
  const auto answer = with_private_apt(R"sh(
    offer libprotobuf-dev 3.12.4-1ubuntu7; offer ninja-build 1.10.1-1; offer curl 7.81
    missing_libraries() { echo libnats; }
    install_missing libprotobuf-dev ninja-build curl libnats-dev)sh");
  EXPECT_THAT(answer.output, testing::EndsWith("exit 2, changes:\n"));
  EXPECT_THAT(answer.output, testing::HasSubstr("libprotobuf-dev 3.12.4-1ubuntu7 is too old; Quadrille needs 3.21 or later.\n"
                                                "libnats-dev is not in apt's package lists.\n"));
  EXPECT_THAT(answer.output, testing::HasSubstr("As root, run: apt-get install ninja-build curl\n"));
}

TEST(SetUp, GoesOnWhereANewerCopyIsInstalledElsewhere) {
  const auto answer = with_private_apt("offer protobuf-compiler 3.12.4; install_missing protobuf-compiler");
  EXPECT_THAT(answer.output, testing::EndsWith("exit 0, changes:\n"));
}

TEST(SetUp, InstallsTheRestWhereAnOptionalPackageIsNotOffered) {
  const auto answer = with_private_apt("offer ninja-build 1.11.1-2; install_missing ninja-build mold");
  EXPECT_THAT(answer.output, testing::EndsWith("exit 0, changes: Inst ninja-build\n"));
}

TEST(SetUp, SurvivesABrokenPackageSource) {
  const auto answer = with_private_apt(R"sh(
    offer ninja-build 1.11.1-2
    echo "deb file:$PWD/gone stable main" >>etc/apt/sources.list
    install_missing ninja-build)sh");
  EXPECT_THAT(answer.output, testing::HasSubstr("apt-get could not read every package source"));
  EXPECT_THAT(answer.output, testing::EndsWith("exit 0, changes: Inst ninja-build\n"));
}

TEST(SetUp, RemovesNoPackage) {
  const std::string script = R"sh(
    have libcurl4-gnutls-dev 7.88.1
    offer libcurl4-openssl-dev 7.88.1 'Conflicts: libcurl4-gnutls-dev'
    offer prometheus-cpp-dev 1.0.1 'Depends: libcurl4-openssl-dev'
    install_missing prometheus-cpp-dev)sh";
  const auto answer = with_private_apt(script);
  EXPECT_THAT(answer.output, testing::HasSubstr("apt would remove: libcurl4-gnutls-dev\n"));
  EXPECT_THAT(answer.output, testing::EndsWith("exit 2, changes:\n"));
  // The conflict can also arise after that check, while the script waits for apt's lock.
  EXPECT_THAT(with_private_apt("refuse_removals() { :; }" + script).output, testing::EndsWith(" changes:\n"));
}

TEST(SetUp, GitHubWorkflowIsValidAndRunsCi) {
  const auto actionlint = root() / "build/conda/bin/actionlint";
  if (!exists(actionlint)) GTEST_SKIP() << "tools/test --all needs micromamba to install actionlint";
  const auto workflow = root() / ".github/workflows/ci.yml";
  const auto answer = run({actionlint, workflow});
  EXPECT_EQ(answer.exit_code, 0) << answer.output;
  EXPECT_THAT(content(workflow), testing::HasSubstr("- run: .ci/run\n"));
}

TEST(Demo, RefusesAnArgumentBeforeItInstallsOrBuilds) {
  const auto answer = run({(root() / "tools/demo").string(), "--orders", "3"});
  EXPECT_EQ(answer.exit_code, 2);
  EXPECT_TRUE(answer.output.starts_with("tools/demo: unknown argument --orders\n")) << answer.output;
}

TEST(Demo, RefusesTheFolderOfAnEarlierShop) {
  const embedded::TemporaryFolder folder;
  std::filesystem::create_directories(folder.path() / "postgres");
  const auto answer = run({(binaries() / "shop-demo").string(), "--keep", folder.path().string()});
  EXPECT_EQ(answer.exit_code, 2);
  EXPECT_NE(answer.output.find("is not empty"), std::string::npos) << answer.output;
}

}  // namespace
}  // namespace quadrille
