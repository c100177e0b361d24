// No command destroys what it reads, nor what somebody has for what it could not do.
#include "local_servers/embedded/child_process.hpp"
#include "support/program.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

namespace quadrille {
namespace {

namespace fs = std::filesystem;
using ::testing::HasSubstr;

class Output : public ::testing::Test {
 protected:
  Output() {
    fs::copy(root() / bookshop_ / "traffic.ndjson", traffic_);
    fs::create_directory(folder_.path() / "root");
    fs::copy(root() / "tests/contracts/shop", folder_.path() / "root/shop", fs::copy_options::recursive);
  }
  [[nodiscard]] std::string at(const std::string& name) const { return (folder_.path() / name).string(); }
  /// What would replace the file says so and leaves it as it is.
  void expect_kept(const std::string& name, const std::vector<std::string>& arguments,
                   const std::string& reason = "is an input") const {
    const auto before = content(at(name));
    ASSERT_NE(before, "");
    const auto answer = tool(arguments);
    EXPECT_EQ(answer.exit_code, 2) << answer.output;
    EXPECT_THAT(answer.output, HasSubstr(reason));
    EXPECT_TRUE(content(at(name)) == before) << name << " is another after " << arguments.front();
    for (const auto& entry : fs::recursive_directory_iterator(folder_.path()))
      EXPECT_THAT(entry.path().string(), ::testing::Not(HasSubstr(".part-")));
  }

  embedded::TemporaryFolder folder_;
  const std::string bookshop_ = "contracts/examples/bookshop";
  const std::string traffic_ = at("traffic.ndjson");
  const std::string payment_ = "root/shop/payment/v1/payment.proto";
};

TEST_F(Output, NeverReplacesRecordedEventsThatAreRead) {
  const std::string archive = at("b.qarc");
  ASSERT_EQ(tool({"archive", "create", archive, "--file", traffic_, "--contracts", bookshop_}).exit_code, 0);
  fs::create_symlink(traffic_, at("link"));
  const std::string name = "traffic.ndjson";
  expect_kept(name, {"case", "export", "--all", "--file", traffic_, "--contracts", bookshop_, "-o", traffic_});
  expect_kept(name, {"case", "export", "--all", "--file", traffic_, "--contracts", bookshop_, "-o", at("link")});
  expect_kept(name, {"case", "export", "--saga", "A1", "--file", traffic_, "--contracts", bookshop_, "-o", traffic_});
  expect_kept("b.qarc", {"case", "export", "--all", "--archive", archive, "-o", archive});
  expect_kept(name, {"conform", bookshop_, "--file", traffic_, "--save", traffic_});
}

TEST_F(Output, NeverReplacesContractsOrRecordsThatAreRead) {
  const auto contract = at(payment_);
  expect_kept(payment_, {"graph", at("root"), "-o", contract});
  expect_kept(payment_, {"export", at("root"), "--format", "streams", "-o", contract});
  expect_kept(payment_, {"check", at("root"), "-o", contract});
  std::ofstream(at("taken.tsv")) << "payment\tCapture\t\tPaymentCaptured\t1\n";
  expect_kept("taken.tsv", {"coverage", at("root"), "--record", at("taken.tsv"), "-o", at("taken.tsv")});
}

TEST_F(Output, KeepsAnEarlierResultWhereThereIsNoNewOne) {
  std::ofstream(at("old")) << "of yesterday";
  const std::string nobody = "nats://127.0.0.1:1";
  expect_kept("old", {"conform", bookshop_, "--nats-url", nobody, "--save", at("old")}, "127.0.0.1:1");
  expect_kept("old", {"case", "export", "--all", "--nats-url", nobody, "--contracts", bookshop_, "-o", at("old")},
              "127.0.0.1:1");
}

TEST_F(Output, SaysWhichFileCannotBeWritten) {
  const auto answer = tool({"conform", bookshop_, "--file", traffic_, "--save", "/nonexistent/x"});
  EXPECT_EQ(answer.exit_code, 2);
  EXPECT_EQ(answer.output, "quadrille: cannot write /nonexistent/x: No such file or directory\n");
}

TEST_F(Output, GoesToPipesAndDevicesAsItComes) {
  const auto drawing = tool({"graph", at("root")}).output;
  EXPECT_EQ(tool({"graph", at("root"), "-o", "/dev/null"}).output, "");
  const auto quadrille = (binaries() / "quadrille").string();
  const auto graph = "'" + quadrille + "' graph " + at("root") + " -o /dev/stdout";
  EXPECT_EQ(run({"sh", "-c", graph + " | cat"}).output, drawing);
  EXPECT_EQ(run({"sh", "-c", "echo before >> " + at("all") + "; " + graph + " >> " + at("all")}).exit_code, 0);
  EXPECT_EQ(content(at("all")), "before\n" + drawing);
  EXPECT_TRUE(fs::is_character_file("/dev/null"));
}

TEST_F(Output, LetsOnlyItsOwnerReadWhatHoldsEvents) {
  std::ofstream(at("old.case")) << "that all could read";
  const std::vector<std::vector<std::string>> commands{
      {"archive", "create", at("b.qarc"), "--contracts", bookshop_},
      {"case", "export", "--saga", "A1", "--contracts", bookshop_, "-o", at("one.case")},
      {"case", "export", "--all", "--contracts", bookshop_, "-o", at("old.case")},
      {"conform", bookshop_, "--save", at("saved.ndjson")}};
  for (auto command : commands) {
    command.insert(command.end(), {"--file", traffic_});
    EXPECT_NE(tool(command).exit_code, 2) << command.front();
  }
  for (const auto* name : {"b.qarc", "one.case", "old.case", "saved.ndjson"})
    EXPECT_EQ(fs::status(at(name)).permissions(), fs::perms(0600)) << name;
}

TEST_F(Output, IsWrittenNoFasterThanTheRateAllows) {
  const auto events = std::to_string(std::ranges::count(content(traffic_), '\n'));
  const std::vector<std::vector<std::string>> commands{
      {"archive", "create", at("b.qarc"), "--contracts", bookshop_},
      {"case", "export", "--all", "--contracts", bookshop_, "-o", at("all.case")},
      {"conform", bookshop_, "--save", at("saved.ndjson")}};
  for (auto command : commands) {
    command.insert(command.end(), {"--file", traffic_, "--rate", events});
    const auto began = std::chrono::steady_clock::now();
    EXPECT_NE(tool(command).exit_code, 2) << command.front();
    EXPECT_GE(std::chrono::steady_clock::now() - began, std::chrono::seconds(1)) << command.front();
  }
}

TEST_F(Output, ReplacesWhatALinkLeadsTo) {
  std::ofstream(at("old")) << "of yesterday";
  fs::permissions(at("old"), fs::perms(0640));
  fs::create_symlink("old", at("link"));
  EXPECT_EQ(tool({"graph", at("root"), "-o", at("link")}).exit_code, 0);
  EXPECT_TRUE(fs::is_symlink(at("link")));
  EXPECT_EQ(content(at("old")), tool({"graph", at("root")}).output);
  EXPECT_EQ(fs::status(at("old")).permissions(), fs::perms(0640));
}

}  // namespace
}  // namespace quadrille
