#include "support/input_files.hpp"

#include <sstream>

namespace quadrille {
namespace {

using AsyncApi = InputFiles;
constexpr const char* samples = "tests/unit/asyncapi/samples";

TEST_F(AsyncApi, ConnectsVersions2And3AcrossFiles) {
  expect_answer(tool({"graph", samples}), 0, {"orders   billing  OrderPlaced", "billing  orders   PaymentRefused"});
  expect_answer(tool({"check", samples}), 0, {"QDR303", "0 errors, 0 warnings, 1 note\n"});
  expect_answer(tool({"graph", samples, "--format", "html"}), 0,
                {"A customer has ordered.", "string (uuid)", "Chosen by the shop."});
}

TEST_F(AsyncApi, SaysHowItReadsPublishAndCanReverseIt) {
  write("a.yaml", "asyncapi: 2.6.0\ninfo: {title: a}\nchannels: {x: {publish: {message: {name: M}}}}");
  write("b.yaml", "asyncapi: 2.6.0\ninfo: {title: b}\nchannels: {x: {subscribe: {message: {name: M}}}}");
  expect_answer(tool({"graph", at("")}), 0, {"add --publish-means=send", "b     a   M"});
  expect_answer(tool({"graph", at(""), "--publish-means=send"}), 0, {"what the service sends", "a     b   M"});
  expect_answer(tool({"check", at("a.yaml"), "--publish-means=send"}), 0, {"a sends M"});
  EXPECT_THAT(tool({"graph", "tests/install/docs/asyncapi"}).output, Not(HasSubstr("publish")));
}

TEST_F(AsyncApi, DocumentsOfOneTitleAreOneService) {
  std::filesystem::copy(root() / samples, at(""));
  const auto check = [&] {
    expect_answer(tool({"check", at(""), "-o", at("findings.txt")}), 0);
    return content(at("findings.txt"));
  };
  const auto without_copies = check();
  write("orders2.yaml", content(at("orders.yaml")));
  write("billing2.json", content(at("billing.json")));
  EXPECT_EQ(check(), without_copies);
  write("part.yaml",
        "asyncapi: 2.6.0\ninfo: {title: orders, contact: {name: red}}\nchannels: {audit: {subscribe: {}}}");
  expect_answer(tool({"graph", at(""), "--format", "dot"}), 0,
                {"are read as one service, orders", R"(orders\nred)", R"([label="audit"])", R"([label="OrderPlaced")"});
}

TEST_F(AsyncApi, ExportOfTheShopHasTheSameServiceGraph) {
  for (const std::string name : {"order", "payment", "inventory", "shipping"})
    expect_answer(
        tool({"export", "tests/contracts/shop", "--format", "asyncapi", "--of", name, "-o", at(name + ".json")}), 0);
  std::istringstream lines(tool({"graph", at(""), "--format", "dot"}).output);
  std::string between_services;
  for (std::string line; std::getline(lines, line);)
    if (line.find("unknown receiver") == std::string::npos) between_services += line + "\n";
  EXPECT_EQ(between_services, tool({"graph", "tests/contracts/shop", "--view", "services", "--format", "dot"}).output);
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

TEST_F(AsyncApi, FindingsHavePositionsAndUseItsTerms) {
  for (const auto* place : {"orders.yaml:11:13", "billing.json:5:63"}) {
    const std::string file(place, std::string_view(place).find(':'));
    expect_answer(tool({"check", std::string(samples) + "/" + file, "--strict"}), 0,
                  {std::string(place) + ": note QDR101", "ok  1 service, "});
  }
  std::filesystem::copy(root() / samples, at(""));
  write("orders.yaml", replaced(content(at("orders.yaml")), {{"PaymentTaken", "PaymentTook"}}) +
                           "x-quadrille-steps: [{name: Again, receives: [PaymentRefused], sends: [OrderPlaced]}]\n");
  const auto findings = tool({"check", at("")});
  expect_answer(findings, 1, {"orders.yaml:11:13: error QDR101", "QDR102", "QDR140", "2 errors, 1 warning, "});
  for (const auto* word : {"saga", "participant", "step", "emit"}) EXPECT_THAT(findings.output, Not(HasSubstr(word)));
}

TEST_F(AsyncApi, UnknownKeysAreWarningsThatNameTheNearestKey) {
  const std::string version_2 = R"(asyncapi: 2.6.0
info: {title: a}
x-team: red
channels:
  x:
    x-note: 1
    publish:
      message: {name: M}
)";
  const std::string version_3 = R"(asyncapi: 3.0.0
info: {title: a}
channels:
  x:
    address: x
operations:
  ask:
    action: send
    channel: {$ref: '#/channels/x'}
    reply:
      address: {location: '$message.header#/to'}
)";
  for (const auto& document : {version_2, version_3})
    expect_answer(tool({"check", write("a.yaml", document), "--strict"}), 0);
  struct Typo {
    std::string document, right, wrong, place;
  };
  for (const auto& [document, right, wrong, place] : std::vector<Typo>{{version_2, "channels", "chanels", "4:1"},
                                                                       {version_2, "publish", "publsh", "7:5"},
                                                                       {version_2, "message", "messages", "8:7"},
                                                                       {version_3, "operations", "operation", "6:1"},
                                                                       {version_3, "address", "Address", "5:5"},
                                                                       {version_3, "address", "Address", "11:7"},
                                                                       {version_3, "reply", "repyl", "10:5"}}) {
    const auto file = write("a.yaml", replaced(document, {{right + ":", wrong + ":"}}));
    expect_answer(tool({"graph", file}), 0, {"a.yaml:" + place + ": warning QDR301", "did you mean `" + right + "`?"});
  }
  expect_answer(tool({"check", write("a.yaml", version_3 + "labels: []\n")}), 0,
                {"`labels` is not a key of a document in AsyncAPI 3", "start the key with x-"});
}

TEST_F(AsyncApi, ManualExampleShowsAnOutsideSenderAndExplainsItsSeverity) {
  expect_answer(tool({"graph", "tests/install/docs/asyncapi"}), 0,
                {"warning QDR101", "(an error in `quadrille check`)",
                 "orders            billing  OrderPlaced\n(unknown sender)  billing  RateChanged"});
  expect_answer(tool({"check", "tests/install/docs/asyncapi"}), 1, {"error QDR101", "1 error, 0 warnings"});
  expect_answer(tool({"explain", "QDR101"}), 0, {"In AsyncAPI documents"});
}

TEST_F(AsyncApi, PayloadProblemsAreWarnings) {
  write("meter.avsc", R"({"type": "record", "name": "Reading", "fields": [{"name": "litres", "type": "long"}]})");
  write("broken.json", "{");
  const auto with = [&](const std::string& payload) {
    return write("a.yaml",
                 "asyncapi: 2.6.0\ninfo: {title: a}\nchannels:\n  x: {subscribe: {message: {name: M,\n"
                 "    payload: " +
                     payload + "}}}\n");
  };
  expect_answer(tool({"graph", with("{$ref: 'meter.avsc#/Reading'}"), "--format", "html"}), 0, {"litres"});
  for (const auto* payload : {"{$ref: none.json}", "{$ref: broken.json}", "{$ref: '#/none'}", "{properties: 3}"})
    expect_answer(tool({"graph", with(payload)}), 0, {"a.yaml:5:5: warning QDR301", "(unknown receiver)  M"});
  expect_answer(tool({"check", with("{$ref: m.proto}"), "--strict"}), 0, {"note QDR301"});
}

TEST_F(AsyncApi, SkipsUnrelatedFilesButCheckStopsAtADamagedDocument) {
  std::filesystem::copy(root() / samples, at(""));
  write("deploy/site.yaml", "name: asyncapi-site\n---\ndata: |\n  asyncapi: 3.0.0\n");
  write("values.yaml", "asyncapi: {enabled: true}\n");
  write("grpc/health.proto", "syntax = \"proto3\";\n");
  write("node_modules/x/orders.yaml", content(at("orders.yaml")));
  const std::string edge = "orders   billing  OrderPlaced";
  expect_answer(tool({"graph", at("")}), 0, {edge, "site.yaml:1:1: warning QDR302", "values.yaml:1:1: warning QDR302"});
  expect_answer(tool({"graph", at("orders.yaml"), at("messages.yaml"), at("billing.json")}), 0, {edge, "QDR302"});
  write("stock.yaml", "asyncapi: 3.0.0\ninfo: [\n");
  expect_answer(tool({"check", at("")}), 2, {"stock.yaml:3:1: invalid YAML"});
}

TEST_F(AsyncApi, ExplainsInvalidAndOversizedInput) {
  const std::string head = "asyncapi: 3.0.0\ninfo: {title: a}\n";
  std::string aliases = "a0: &a0 x\n";
  for (int i = 1; i < 10; ++i)
    aliases +=
        replaced("aN: &aN [" + repeated("*aM, ", 9) + "x]\n", {{"N", std::to_string(i)}, {"M", std::to_string(i - 1)}});
  for (const auto& [text, message] :
       Replacements{{"", "expected an AsyncAPI version"},
                    {"asyncapi: 2.0.0", ":1:1: info.title is missing"},
                    {head + "a: [", "invalid YAML"},
                    {head + "info: {}", ":3:1: invalid YAML: duplicate key"},
                    {head + "---\na: b", "several YAML documents"},
                    {",", "a.yaml"},
                    {head + "channels:\n  a:\n    publish: {}", ":5:5: `publish` belongs to AsyncAPI 2"},
                    {"asyncapi: 2.6.0\ninfo: {title: a}\noperations: {}", ":3:1: `operations` belongs to AsyncAPI 3"},
                    {head + "operations:\n  $ref: #/a", ":4:3: $ref is empty"},
                    {head + "operations: 3", "expected a mapping"},
                    {head + "operations: {x: {action: emit}}", "expected send or receive"},
                    {head + "operations: {$ref: '#/none'}", "has no target"},
                    {head + "operations: {$ref: '#/operations'}", "circular"},
                    {head + "operations: {$ref: none.yaml}", "there is no file"},
                    {head + "operations: {$ref: 'file:///none'}", "not fetched"},
                    {head + "a: &a [*a]", "100 levels"},
                    {head + "a: " + repeated("[", 5000), "100 levels"},
                    {head + "a:\n" + repeated("-\n", 2'000'000), "more than 1,000,000 nodes"},
                    {head + aliases, "expanding aliases"}})
    expect_answer(run_capped({"quadrille", "check", write("a.yaml", text)}), 2, {message});
  expect_answer(run_capped({"quadrille", "check", write_huge("huge.yaml")}), 2, {"4 MiB"});
  expect_answer(tool({"graph", samples, "tests/contracts/shop"}), 2, {"cannot be mixed"});
  expect_answer(run({binaries() / "quadrille", "graph", samples, "--format", "svg"}, {{"PATH", at("")}}), 2,
                {"package graphviz"});
}

}  // namespace

}  // namespace quadrille
