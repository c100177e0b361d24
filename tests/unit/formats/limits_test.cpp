// Files that are far too large or too deep are refused with their limit.
#include "support/input_files.hpp"

namespace quadrille {
namespace {

class InputLimits : public InputFiles {
 protected:
  /// A contract whose first event holds a chain of that many messages.
  std::string chain_of(int length) const {
    std::string messages = "message Sugar { ";
    for (int i = 2; i <= length; ++i)
      messages += replaced("optional LinkN next = 2; } message LinkN { ", {{"N", std::to_string(i)}});
    return kitchen("p", {{"message Sugar { ", messages}, {"uint32 spoons", "Sugar spoons"}});
  }
  /// The tool reads its files before it connects.
  [[nodiscard]] std::string no_database() const { return "host=" + at("") + " dbname=none"; }
};

TEST_F(InputLimits, CoverageRecord) {
  const auto coverage = [&](const std::string& record) {
    return run_capped({"quadrille", "coverage", kitchen("p"), "--record", record});
  };
  expect_answer(coverage(write_huge("huge")), 2, {"huge is larger than the limit of 128 MiB"});
  expect_answer(coverage(write("tabs", std::string(20U << 20U, '\t'))), 2, {"tabs:1: not a line of a coverage record"});
  expect_answer(coverage(write("windows", as_utf16("kitchen\tServe\ttea.CupOrdered\ttea.CupServed\t7\r\n\r\n"))), 0,
                {"7 times"});
}

TEST_F(InputLimits, AnswerFile) {
  expect_answer(
      run_capped({"quadrille", "calls", "settle", "key", "--why", "a test", "--answer-file", write_huge("huge")}), 2,
      {"huge is larger than the limit of 64 MiB"});
}

TEST_F(InputLimits, PasswordAndCredentialFiles) {
  const auto huge = write_huge("huge");
  expect_answer(run_capped({"quadrille", "migrate", "--database-url", no_database(), "--role-only", "--service-role",
                            "a", "--service-password-file", huge}),
                2, {"--service-password-file", "is larger than the limit of 1 MiB"});
  expect_answer(run_capped({"quadrille", "status", "--nats-user", "a", "--nats-password-file", huge}), 2,
                {"nats-password-file", "is larger than the limit of 1 MiB"});
  expect_answer(run_capped({"quadrille", "status", "--nats-credentials", huge}), 2, {"nats-credentials", "1 MiB"});
}

TEST_F(InputLimits, ChainOfMessagesInAnAsyncApiExport) {
  const auto exported = [&](int length) {
    return run_capped({"quadrille", "export", chain_of(length), "--format", "asyncapi"});
  };
  expect_answer(exported(999), 0, {"tea.Link999"});
  expect_answer(exported(1'000), 2, {"tea.Link1000", "chain of more than 1000 messages"});
  expect_answer(exported(20'000), 2, {"chain of more than 1000 messages"});
}

TEST_F(InputLimits, ChainOfMessagesIsComparedToItsEnd) {
  const auto before = chain_of(20'000);
  write("q/tea/kitchen.proto", content(at("p/tea/kitchen.proto")));
  write("q/tea/cup_events.proto", replaced(content(at("p/tea/cup_events.proto")), {{"uint32 lumps", "string lumps"}}));
  expect_answer(run_capped({"quadrille", "diff", before, at("q")}), 1,
                {"tea.Link20000.lumps was uint32", "command field tea.Link20000.lumps changed"});
}

}  // namespace
}  // namespace quadrille
