// A program with its own main() may ignore a tool's command and start its participant. That start must fail.
#include "local_servers/embedded/tool_environment.hpp"
#include "support/program.hpp"

#include <gmock/gmock.h>

#include <fstream>

namespace quadrille {
namespace {

using ::testing::HasSubstr;

class OwnMain : public ::testing::Test {
 protected:
  /// Writes a program that ignores its arguments, and starts `payment` with addresses of its own. No server has them.
  [[nodiscard]] std::string write_server() const {
    const auto path = folder_.path() / "server";
    std::ofstream(path) << "#!/bin/bash\nset -o pipefail\n"
                        << binaries() / "purchase"
                        << " --participant payment --nats-url none://own --start-timeout 1ms --database-url host="
                        << folder_.path() << " 2>&1 | tee -a " << folder_.path() / "log" << "\n";
    permissions(path, std::filesystem::perms::owner_all);
    return path;
  }

  void expect_each_tool_to_stop(const std::string& server, const std::string& refusal) const {
    const std::string saga = root() / "tests/compatibility/released/7/paid.case";
    const std::vector<std::vector<std::string>> commands{
        {"debug", "paid", "--case", saga, "--program", server},
        {"case", "run", saga, "--participant", "payment=" + server},
        {"case", "vary", saga, "--twice", "PaymentNotice", "--participant", "payment=" + server}};
    for (const auto& command : commands) {
      const auto answer = tool(command);
      EXPECT_EQ(answer.exit_code, 2) << answer.output;
      EXPECT_THAT(answer.output, HasSubstr(refusal));
      EXPECT_THAT(answer.output, HasSubstr("If it has its own main(), let that pass the command to quadrille::run"));
    }
    // The log also has the start with which `debug` asks for the program's participants.
    EXPECT_THAT(content(folder_.path() / "log"), ::testing::Not(HasSubstr("starting with contract")));
  }

 private:
  const embedded::TemporaryFolder folder_;
};

TEST_F(OwnMain, DoesNotServeInARerun) { expect_each_tool_to_stop(write_server(), "quadrille::is_tool_command"); }

TEST_F(OwnMain, DoesNotServeInTheEnvironmentOfATool) {
  const auto started = run({write_server()}, embedded::tool_environment());
  EXPECT_EQ(started.exit_code, 2);
  EXPECT_THAT(started.output, HasSubstr("quadrille::is_tool_command"));
}

}  // namespace
}  // namespace quadrille
