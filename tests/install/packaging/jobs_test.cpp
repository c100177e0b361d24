// tools/setup/lib/jobs.sh, which limits compilers and tests by memory.
#include "support/program.hpp"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>

namespace quadrille {
namespace {

/// A machine of 24 GiB, whose /proc and /sys are in a folder.
class Jobs : public testing::Test {
 protected:
  void SetUp() override { write("proc/meminfo", "MemTotal: 25165824 kB\nMemAvailable: 23552000 kB"); }

  void write(const std::string& name, const std::string& text) const {
    const auto file = machine_.path() / name;
    std::filesystem::create_directories(file.parent_path());
    std::ofstream(file) << text << "\n";
  }

  [[nodiscard]] std::string output_with_cores(int cores, const std::string& script) const {
    const std::string prelude = R"sh(
      . tools/setup/lib/setup.sh
      . tools/setup/lib/tests.sh
      nproc() { echo "$CORES"; }
      usable_memory_mib() { memory_mib_in "$MACHINE"; }
    )sh";
    const auto answer = run({"bash", "-euo", "pipefail", "-c", prelude + script},
                            {{"CORES", std::to_string(cores)}, {"MACHINE", machine_.path()}});
    return answer.output;
  }

  [[nodiscard]] std::string memory() const { return output_with_cores(1, "usable_memory_mib"); }

  /// The compilers and the slots of CTest.
  [[nodiscard]] std::string jobs_with_cores(int cores) const {
    return output_with_cores(cores, "echo $(compiler_jobs) $(test_slots)");
  }

  void limit_container(const std::string& bytes) const {
    write("proc/self/cgroup", "0::/");
    write("sys/fs/cgroup/memory.max", bytes);
  }

 private:
  embedded::TemporaryFolder machine_;
};

TEST_F(Jobs, FollowTheCoresWhereMemoryIsPlentiful) { EXPECT_EQ(jobs_with_cores(2), "2 6\n"); }

TEST_F(Jobs, FollowTheAvailableMemoryOfALaptop) {
  write("proc/meminfo", "MemTotal: 8388608 kB\nMemAvailable: 6291456 kB");
  EXPECT_EQ(jobs_with_cores(16), "2 10\n");
}

TEST_F(Jobs, FollowTheLimitOfAContainer) {
  limit_container("4294967296");
  EXPECT_EQ(jobs_with_cores(16), "1 6\n");
}

TEST_F(Jobs, AreAtLeastOne) {
  limit_container("268435456");
  EXPECT_EQ(jobs_with_cores(16), "1 1\n");
}

TEST_F(Jobs, TakeTheLowestLimitOfACgroupAndItsAncestors) {
  write("proc/self/cgroup", "0::/user.slice/my build");
  write("sys/fs/cgroup/user.slice/my build/memory.max", "max");
  EXPECT_EQ(memory(), "23000\n");
  write("sys/fs/cgroup/user.slice/memory.max", "4294967296");
  EXPECT_EQ(memory(), "4096\n");
  write("sys/fs/cgroup/user.slice/my build/memory.high", "2147483648");
  EXPECT_EQ(memory(), "2048\n");
}

TEST_F(Jobs, ReadTheLimitOfCgroupV1) {
  write("proc/self/cgroup", "5:cpu,cpuacct:/other\n4:memory:/docker/1f\n0::/");
  write("sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712");
  EXPECT_EQ(memory(), "23000\n");
  // Docker mounts the container's own group at the top.
  write("sys/fs/cgroup/memory/memory.limit_in_bytes", "4294967296");
  EXPECT_EQ(memory(), "4096\n");
  write("sys/fs/cgroup/memory/docker/1f/memory.limit_in_bytes", "2147483648");
  EXPECT_EQ(memory(), "2048\n");
}

TEST_F(Jobs, KeepTestFilesOutOfTheMemoryOfASmallContainer) {
  const std::string script = "df() { echo 12000; }; findmnt() { echo rw; }; test_folder_parent";
  EXPECT_EQ(output_with_cores(2, script), "/dev/shm\n");
  limit_container("4294967296");
  EXPECT_EQ(output_with_cores(2, "TMPDIR=/disk; " + script), "/disk\n");
}

TEST_F(Jobs, LimitTheBuild) {
  limit_container("4294967296");
  const auto output = output_with_cores(16, R"sh(
    configure() { :; }
    drop_stale_precompiled_headers() { :; }
    ninja() { echo "$*"; }
    build_now dev quadrille 2>/dev/null
    cat "$setup_log")sh");
  EXPECT_EQ(output, "-C build/dev -j 1 quadrille\n");
}

}  // namespace
}  // namespace quadrille
