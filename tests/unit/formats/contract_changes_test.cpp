#include "support/input_files.hpp"

namespace quadrille {
namespace {

class ContractChanges : public InputFiles {
 protected:
  void expect_change(const std::string& from, const std::string& to, int exit_code, const std::string& part,
                     Replacements both = {}) const {
    SCOPED_TRACE(to);
    const auto before = kitchen("old", both);
    both.emplace_back(from, to);
    const auto after = kitchen("new", both);
    expect_answer(tool({"diff", before, after}), exit_code, {part});
    expect_answer(tool({"can-deploy", after, "--deployed", before}), exit_code, {part});
  }
};

TEST_F(ContractChanges, CommandsThatBreakClientsAreErrors) {
  expect_change("optional uint32 spoons = 2;", "", 1, "OrderCup.spoons was removed");
  expect_change("spoons", "sugar", 1, "renamed to sugar");
  expect_change("uint32 spoons", "string spoons", 1, "from uint32 to string");
  expect_change("optional uint32 spoons", "required uint32 spoons", 1, "now required", {{"proto3", "proto2"}});
  expect_change("BIG", "LARGE", 1, "no longer accepts BIG",
                {{"optional uint32 spoons", "enum Size { BIG = 0; } Size size"}});
  expect_change("optional uint32 spoons = 2;", "reserved 2; reserved \"spoons\";", 0, "warning QDR173");
}

TEST_F(ContractChanges, CompatibleChangesNeedADeployment) {
  for (const auto& [from, to] : Replacements{{"spoons = 2;", "spoons = 2; bool milk = 3;"},
                                             {"lumps = 1;", "lumps = 1; bool brown = 2;"},
                                             {"uint32 spoons", "uint64 spoons"},
                                             {"PIVOT", "PIVOT, objective: { seconds: 1 }"}})
    expect_change(from, to, 0, "deploy in this order: kitchen");
  expect_change("Serves tea", "Brews tea", 0, "no participant changed");
}

TEST_F(ContractChanges, ChangesThatADeploymentRefusesAreErrors) {
  expect_change("owner:", "start_from: BEGINNING, owner:", 1, "changes start_from");
  expect_change("name: \"kitchen\"", "name: \"galley\"", 1, "registry cannot hold both");
  expect_change("optional uint32 lumps", "required uint32 lumps", 1, "required in only one", {{"proto3", "proto2"}});
  expect_change(
      "LIMITS", "INTEREST", 1, "retention policy",
      {{"service ",
        R"(option (quadrille.v1.broker_stream) = { name: "S", subject: "s.>", retention: LIMITS }; service )"}});
}

}  // namespace
}  // namespace quadrille
