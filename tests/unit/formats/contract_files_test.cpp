#include "support/input_files.hpp"

#include <google/protobuf/descriptor.pb.h>

namespace quadrille {
namespace {

class ContractFiles : public InputFiles {
 protected:
  static void expect_one_error(const std::string& path, const std::vector<std::string>& parts) {
    const auto answer = run_capped({"quadrille", "check", path});
    expect_answer(answer, 1, parts);
    EXPECT_EQ(occurrences(answer.output, "error QDR"), 1) << answer.output.substr(0, 2000);
  }
};

TEST_F(ContractFiles, ImportsAreFoundHoweverTheyAreWritten) {
  for (const auto* form :
       {"/*\nimport \"gone.proto\";\n*/ import \"tea/", "import\n public \"tea/", "import 't' \"\\x65a/"})
    expect_answer(tool({"check", kitchen("p", {{"import \"tea/", form}}) + "/tea"}), 0);
}

TEST_F(ContractFiles, OneMissingImportIsOneFinding) {
  kitchen("p",
          {{"package tea;", "package tea; import \"buf/rules.proto\";"}, {"key = true", "key = true, (buf.rule) = 1"}});
  for (const auto* path : {"p", "p/tea"}) expect_one_error(at(path), {"cup_events.proto:2:", "buf/rules.proto", "-I"});
}

TEST_F(ContractFiles, ImportCycleIsReported) {
  expect_answer(tool({"check", kitchen("p", {{"message Sugar", "import \"tea/kitchen.proto\"; message Sugar"}})}), 1,
                {"recursively imports"});
}

TEST_F(ContractFiles, SeveralRootsAreInferred) {
  write("one/proto/tea/kitchen.proto", kitchen_steps);
  write("two/api/tea/cup_events.proto", cup_events);
  expect_answer(tool({"check", at("one"), at("two")}), 0);
  expect_answer(tool({"check", at("")}), 0);
}

TEST_F(ContractFiles, CopiesMustDeclareTheSame) {
  kitchen("one");
  write("two/tea/cup_events.proto", "// A copy.\r\n" + cup_events);
  const std::vector<std::string> with_roots{"check", at("one"), at("two"), "-I", at("one"), "-I", at("two")};
  expect_answer(tool(with_roots), 0);
  expect_answer(tool({"check", at("")}), 0);
  write("two/tea/cup_events.proto", replaced(cup_events, {{"lumps", "cubes"}}));
  expect_answer(tool(with_roots), 1, {"one/tea/cup_events.proto", "two/tea/cup_events.proto"});
  expect_one_error(at(""), {"ambiguous"});
}

TEST_F(ContractFiles, BufWorkspacesSupplyRootsAndExcludes) {
  write("steps/tea/kitchen.proto", kitchen_steps);
  write("steps/drafts/broken.proto", "not a contract");
  write("events/tea/cup_events.proto", cup_events);
  write("buf.yaml", "version: v2\r\nmodules:\r\n- path: steps\r\n  excludes: [steps/drafts]\r\n- path: ./events/\r\n");
  expect_answer(tool({"check", at("steps")}), 0);
  write("buf.yaml", "version: v2\nmodules: steps\n");
  expect_answer(tool({"check", at("steps")}), 2, {"buf.yaml:2: modules must be a list"});
  std::filesystem::remove(at("buf.yaml"));
  write("buf.work.yaml", "version: v1\ndirectories: [steps, events]\n");
  write("steps/buf.yaml", "version: v1\nbuild:\n  excludes: [drafts]\n");
  expect_answer(tool({"check", at("steps")}), 0);
}

TEST_F(ContractFiles, EditionsAreRefusedWithAFix) {
  expect_one_error(kitchen("p", {{"syntax = \"proto3\"", "edition = \"2023\""}}),
                   {"edition \"2023\"", "syntax = \"proto3\""});
  google::protobuf::FileDescriptorSet set;
  set.add_file()->set_syntax("editions");
  set.mutable_file(0)->mutable_unknown_fields()->AddVarint(14, 1001);
  expect_answer(tool({"check", write("set.binpb", set.SerializeAsString())}), 2, {"edition 2024", "proto3"});
}

TEST_F(ContractFiles, OptionClashNamesNumberAndBothFiles) {
  write("p/acme.proto", R"(syntax = "proto3"; import "google/protobuf/descriptor.proto";
      message Row { extend google.protobuf.FieldOptions { string column = 50730; } string id = 1 [(Row.column) = "id"]; })");
  const std::vector<std::string> parts{"50730", "acme.proto", "quadrille/v1/options.proto"};
  expect_one_error(kitchen("p"), parts);
  expect_answer(run({"protoc", "-I", at("p"), "--include_imports", "-o", at("set.binpb"), "acme.proto"}), 0);
  expect_answer(tool({"check", at("set.binpb")}), 2, parts);
  expect_answer(run({"protoc", "-I", at("p"), "--plugin", binaries() / "protoc-gen-quadrille", "--quadrille_out",
                     at(""), "acme.proto"}),
                1, parts);
}

TEST_F(ContractFiles, EditorFormsAreReadOrNamed) {
  const auto contracts = kitchen("p", {{"\n", "\r\n"}, {"// Serves tea", "\ufeff// Serves th\xE9"}});
  write("p/tea/._kitchen.proto", "macOS metadata");
  expect_answer(tool({"export", contracts, "--format", "asyncapi"}), 0);
  for (const auto& [text, cause] : Replacements{{as_utf16(kitchen_steps), "not UTF-8"},
                                                {replaced(kitchen_steps, {{"\n", "\r"}}), "CR alone"},
                                                {replaced(kitchen_steps, {{"cooks", "K\xF6hler"}}), "not UTF-8"},
                                                {replaced(kitchen_steps, {{" = ", "\u00a0= "}}), "no-break space"}}) {
    write("p/tea/kitchen.proto", text);
    expect_one_error(contracts, {"kitchen.proto:", cause});
  }
}

TEST_F(ContractFiles, InputPastALimitIsRefusedUnderAMemoryCap) {
  expect_one_error(kitchen("p", {{"3600", "9223372036854775807"}}), {"kitchen.proto:7:", "100 years"});
  expect_one_error(write("deep.proto", repeated("message M {", 100'000)), {"100 levels"});
  expect_one_error(write("long.proto", repeated(";", 600'000)), {"500000 tokens"});
  for (int i = 0; i < 210; ++i) write(std::to_string(i) + ".proto", "import \"" + std::to_string(i + 1) + ".proto\";");
  expect_one_error(at("0.proto"), {"200 files"});
  expect_answer(run_capped({"quadrille", "check", write_huge("huge.proto")}), 2, {"8 MiB"});
  expect_answer(run_capped({"quadrille", "check", write_huge("huge.binpb")}), 2, {"128 MiB"});
  expect_answer(run_capped({"quadrille", "check", kitchen("p"), "--policy", write_huge("policy")}), 2, {"4 MiB"});
  expect_answer(run_capped({"quadrille", "check", at("p"), "--baseline", write_huge("baseline")}), 2, {"64 MiB"});
  write("p/buf.yaml", repeated("[", 10'000));
  expect_answer(run_capped({"quadrille", "check", at("p")}), 2, {"buf.yaml:1:", "nested"});
}

TEST_F(ContractFiles, AmbiguousEventNameListsTheCandidates) {
  write("p/coffee_events.proto", replaced(cup_events, {{"tea", "coffee"}, {"kitchen", "bar"}}));
  expect_answer(tool({"graph", kitchen("p"), "--format", "dot", "--view", "event:CupServed"}), 2,
                {"coffee.CupServed", "tea.CupServed"});
  expect_answer(tool({"graph", at("p"), "--format", "dot", "--view", "event:tea.CupServed"}), 0);
}

}  // namespace
}  // namespace quadrille
