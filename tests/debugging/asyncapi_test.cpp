#include "formats/input_files.hpp"
#include "support/validators.hpp"

#include <sstream>

namespace quadrille {
namespace {

using AsyncApi = InputFiles;
constexpr const char* samples = "tests/debugging/asyncapi";

TEST_F(AsyncApi, ConnectsVersions2And3AcrossFiles) {
  expect_answer(tool({"graph", samples}), 0, {"orders   billing  OrderPlaced", "billing  orders   PaymentRefused"});
  expect_answer(tool({"check", samples}), 0, {"QDR142", "0 errors, 0 warnings"});
  expect_answer(tool({"graph", samples, "--format", "html"}), 0,
                {"A customer has ordered.", "string (uuid)", "Chosen by the shop."});
  expect_answer(tool({"graph", samples, "-o", at("services.svg")}), 0);
  expect_answer(tool({"graph", "contracts/shop", "--swimlanes", "--hide-timeouts", "-o", at("lanes.svg")}), 0);
  EXPECT_EQ(complaints("xml", {at("services.svg"), at("lanes.svg")}), "");
}

TEST_F(AsyncApi, ExportOfTheShopHasTheSameServiceGraph) {
  for (const std::string name : {"order", "payment", "inventory", "shipping"})
    expect_answer(tool({"export", "contracts/shop", "--format", "asyncapi", "--of", name, "-o", at(name + ".json")}),
                  0);
  std::istringstream lines(tool({"graph", at(""), "--format", "dot"}).output);
  std::string between_services;
  for (std::string line; std::getline(lines, line);)
    if (line.find("unknown receiver") == std::string::npos) between_services += line + "\n";
  EXPECT_EQ(between_services, tool({"graph", "contracts/shop", "--view", "services", "--format", "dot"}).output);
}

TEST_F(AsyncApi, SingleDocumentShowsItsMessagesAndHasNoSagaView) {
  const auto orders = std::string(samples) + "/orders.yaml";
  expect_answer(tool({"graph", orders, "--format", "svg"}), 0,
                {"orders to (unknown receiver): OrderPlaced", "(unknown sender) to orders: PaymentRefused"});
  expect_answer(tool({"graph", orders, "--view", "saga"}), 2, {"declare no sagas"});
}

TEST_F(AsyncApi, FindsWiringErrorsAndCycles) {
  std::filesystem::copy(root() / samples, at(""));
  const auto orders = content(at("orders.yaml"));
  write("orders.yaml", replaced(orders, {{"PaymentTaken", "PaymentTook"}}));
  expect_answer(tool({"check", at("")}), 1, {"QDR101", "PaymentTook", "QDR102"});
  write("orders.yaml",
        orders + "x-quadrille-steps: [{name: Again, receives: [PaymentRefused], sends: [OrderPlaced]}]\n");
  expect_answer(tool({"check", at("")}), 1, {"QDR140"});
}

TEST_F(AsyncApi, ExplainsInvalidAndOversizedInput) {
  const std::string head = "asyncapi: 3.0.0\ninfo: {title: a}\n";
  std::string aliases = "a0: &a0 x\n";
  for (int i = 1; i < 10; ++i)
    aliases +=
        replaced("aN: &aN [" + repeated("*aM, ", 9) + "x]\n", {{"N", std::to_string(i)}, {"M", std::to_string(i - 1)}});
  for (const auto& [text, message] :
       Replacements{{"", "expected an AsyncAPI version"},
                    {"asyncapi: 2.0.0", "#/info/title: missing"},
                    {head + "a: [", "invalid YAML"},
                    {head + "info: {}", ":3: invalid YAML: duplicate key"},
                    {head + "---\na: b", "several YAML documents"},
                    {",", "a.yaml"},
                    {head + "operations: 3", "expected a mapping"},
                    {head + "operations: {x: {action: emit}}", "expected send or receive"},
                    {head + "operations: {$ref: '#/none'}", "has no target"},
                    {head + "operations: {$ref: '#/operations'}", "circular"},
                    {head + "operations: {$ref: none.yaml}", "there is no file"},
                    {head + "operations: {$ref: 'file:///none'}", "not fetched"},
                    {head + "a: &a [*a]", "100 levels"},
                    {head + "a: " + repeated("[", 5000), "100 levels"},
                    {head + aliases, "expanding aliases"}})
    expect_answer(run_capped({"quadrille", "check", write("a.yaml", text)}), 2, {message});
  expect_answer(run_capped({"quadrille", "check", write_huge("huge.yaml")}), 2, {"4 MiB"});
  expect_answer(tool({"graph", samples, "contracts/shop"}), 2, {"cannot be mixed"});
  expect_answer(run({binaries() / "quadrille", "graph", samples, "--format", "svg"}, {{"PATH", at("")}}), 2,
                {"package graphviz"});
}

}  // namespace

}  // namespace quadrille
