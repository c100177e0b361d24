#include "support/drawn_edges.hpp"

namespace quadrille {
namespace {

class Omissions : public DrawnEdges {
 protected:
  void SetUp() override {
    write("a.yaml", document("a", "send", "{}"));
    write("b.yaml", document("b", "receive", "{}"));
  }

  static std::string document(const std::string& title, const std::string& action, const std::string& message) {
    return "asyncapi: 3.0.0\ninfo: {title: " + title + "}\nchannels:\n  x: {address: x, messages: {Due: " + message +
           "}}\noperations:\n  main: {action: " + action + ", channel: {$ref: '#/channels/x'}}\n";
  }
};

TEST_F(Omissions, StaleMessageReferenceKeepsItsConnectionAndFailsTheCheck) {
  for (const std::string target : {"a.yaml#/components/messages/Due", "gone/Due.yaml", "#/components/messages/Due"}) {
    write("c.yaml", document("c", "receive", "{$ref: '" + target + "'}"));
    EXPECT_EQ(edges(), (Edges{"a>b Due", "a>c Due"}));
    expect_answer(tool({"graph", at("")}), 0, {"c.yaml:4:", "warning QDR301: the message Due of c cannot be read"});
    expect_answer(tool({"check", at("")}), 1, {"error QDR301", target, "1 error, 0 warnings"});
  }
  EXPECT_THAT(picture(at("")), HasSubstr(">Read only in part: c.yaml.<"));
}

TEST_F(Omissions, BrokenOperationLeavesTheOthersAndNoneOfItsMessages) {
  write("c.yaml", R"(asyncapi: 3.0.0
info: {title: c}
channels:
  x: {address: x, messages: {Due: {}}}
  y: {address: y, messages: {Half: {}}}
operations:
  first: {action: receive, channel: {$ref: '#/channels/x'}, reply: {$ref: '#/gone'}}
  half: {action: receive, channel: {$ref: '#/channels/y'}, reply: {channel: {$ref: '#/gone'}}}
  whole: {action: receive, channel: {$ref: '#/channels/x'}}
x-quadrille-steps: [{name: Step, receives: [Half]}]
)");
  EXPECT_EQ(edges(), (Edges{"a>b Due", "a>c Due"}));
  expect_answer(tool({"check", at("")}), 1,
                {"operation first of c is left out", "operation half of c is left out",
                 "x-quadrille-steps of c is left out", "3 operations, 1 message: 3 errors"});
}

TEST_F(Omissions, DamagedDocumentIsNamedUnderThePictureInEveryFormat) {
  write("stock/asyncapi.yaml", "asyncapi: 3.0.0\ninfo: [\n");
  EXPECT_EQ(edges(), Edges{"a>b Due"});
  expect_answer(tool({"graph", at("")}), 0, {"asyncapi.yaml:3:1: warning QDR302", "invalid YAML"});
  for (const auto* format : {"svg", "dot", "mermaid", "graphml"})
    EXPECT_THAT(picture(at(""), format),
                testing::AllOf(HasSubstr("Read: 2 AsyncAPI documents."),
                               HasSubstr("Left out: 1 unreadable file (stock/asyncapi.yaml).")))
        << format;
  expect_answer(tool({"graph", at("stock")}), 2, {"asyncapi.yaml:3:1: invalid YAML"});
}

TEST_F(Omissions, OtherFilesAreNamedUnlessADocumentRefersToThem) {
  write("due.json", "{}");
  write("C.YML", document("c", "receive", "{name: Due, payload: {$ref: due.json}}"));
  EXPECT_EQ(edges(), (Edges{"a>b Due", "a>c Due"}));
  EXPECT_THAT(picture(at("")), Not(HasSubstr("Left out")));
  write("rest.json", R"({"openapi": "3.1.0"})");
  write("d.yaml.j2", document("d", "receive", "{}"));
  write("e.yaml", replaced(document("e", "receive", "{}"), {{"asyncapi", "AsyncAPI"}}));
  expect_answer(tool({"graph", at("")}), 0,
                {"note: read 3 AsyncAPI documents", "note: left out 1 other file", at("rest.json"),
                 "d.yaml.j2: warning QDR302", "e.yaml:1:1: warning QDR302"});
  write("package-lock.json", R"({"packages": {"@asyncapi/parser": )" + repeated("[", 200));
  EXPECT_THAT(picture(at("")),
              testing::AllOf(HasSubstr("d.yaml.j2"), Not(HasSubstr("rest.json")), Not(HasSubstr("package-lock"))));
}

TEST_F(Omissions, InputThatCannotBeOpenedDoesNotPass) {
  std::filesystem::create_directory_symlink(root() / "tests/unit/asyncapi/samples", at("linked"));
  expect_answer(tool({"check", at(""), "--strict"}), 1, {"linked: warning QDR302"});
  std::filesystem::create_symlink(at("gone"), at("c.yaml"));
  expect_answer(tool({"check", at(""), "--strict"}), 1, {"c.yaml: warning QDR302"});
}

TEST_F(Omissions, LimitsHoldForAllFilesTogether) {
  std::string aliases = "a0: &a0 x\n";
  for (int i = 1; i < 7; ++i)
    aliases +=
        replaced("aN: &aN [" + repeated("*aM, ", 9) + "x]\n", {{"N", std::to_string(i)}, {"M", std::to_string(i - 1)}});
  for (int i = 10; i < 50; ++i)
    write("services/s" + std::to_string(i) + "/index.md", "---\nsends: []\n" + aliases + "---\n");
  write("services/z/index.md", "---\nsends: [Due]\n---\n");
  expect_answer(run_capped({"quadrille", "graph", at("")}), 0,
                {"s49/index.md: warning QDR302", "expanding aliases", "\nz  "});
}

TEST_F(Omissions, DefaultTitlesGiveWayToFoldersAndThePictureNamesTheSystem) {
  write("library/lending/docs/asyncapi.yaml", document("FastStream", "send", "{}"));
  write("library/billing/asyncapi.yaml", document("FastStream", "receive", "{}"));
  write("library/mail.yaml", document("FastStream", "receive", "{}"));
  EXPECT_EQ(edges_of({at("library")}), (Edges{"lending>billing Due", "lending>mail Due"}));
  EXPECT_THAT(picture(at("library")), HasSubstr(">library</text>"));
  expect_answer(tool({"graph", at("library"), "--format=svg", "--title", "A & B"}), 0, {">A &amp; B</text>"});
}

TEST_F(Omissions, DocumentsBesideContractsAreNamed) {
  const auto folder = kitchen("both");
  write("both/c.yaml", document("c", "send", "{}"));
  std::filesystem::rename(at("both/tea/kitchen.proto"), at("both/tea/kitchen.PROTO"));
  expect_answer(tool({"check", folder}), 0, {"note: left out 1 AsyncAPI or catalog file", "1 participant, 2 steps"});
  EXPECT_THAT(picture(folder), HasSubstr("Left out: 1 AsyncAPI or catalog file (c.yaml)."));
}

}  // namespace
}  // namespace quadrille
