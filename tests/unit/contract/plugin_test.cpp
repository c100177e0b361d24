// protoc with our plugin, as the build runs it.
#include "local_servers/embedded/child_process.hpp"
#include "support/places.hpp"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <sstream>

namespace quadrille {
namespace {

namespace fs = std::filesystem;

struct Answer {
  int exit_code = -1;
  std::string said;
  std::string header;
};

Answer generate(const std::string& step_options, const std::string& join = "ANY",
                const std::string& file = "test.proto") {
  const embedded::TemporaryFolder folder;
  std::ofstream(folder.path() / file) << R"(syntax = "proto3";
package test.v1;
import "quadrille/v1/options.proto";
option (quadrille.v1.stream) = { context: "test" };
option (quadrille.v1.participant) = { name: "test", owner: "team" };
message Done { option (quadrille.v1.event) = {}; string id = 1 [(quadrille.v1.field).key = true]; }
message Gone {
  option deprecated = true;
  option (quadrille.v1.event) = {};
  string id = 1 [(quadrille.v1.field).key = true];
}
message Cause { option (quadrille.v1.trigger) = { join: )"
                                      << join << R"( }; Done done = 1; }
service TestSteps {
  rpc DeleteTheHTTPThing(Cause) returns (Done) { option (quadrille.v1.step) = { )"
                                      << step_options << R"( }; }
  rpc Delete(Done) returns (Done) { option (quadrille.v1.step) = { kind: COMPENSATION }; }
}
)";
  embedded::ChildProcess protoc(
      {.arguments = {"protoc", "--plugin=protoc-gen-quadrille=" + (binaries() / "protoc-gen-quadrille").string(),
                     "--quadrille_out=" + folder.path().string(), "-I", folder.path().string(), "-I",
                     root() / "contracts", (folder.path() / file).string()},
       .output = folder.path() / "said"});
  const auto code = protoc.wait(std::chrono::seconds(30)).value_or(-1);
  return {code, content(folder.path() / "said"), content(folder.path() / "test.steps.hpp")};
}

TEST(Plugin, WritesAClassWithAFunctionForEachStepUnderANameCppAllows) {
  const auto answer = generate("kind: QUERY");
  EXPECT_EQ(answer.exit_code, 0) << answer.said;
  for (const auto* part : {"struct TestWith : ::quadrille::detail::StepsBase",
                           " delete_the_httpthing(const ::test::v1::Cause&",
                           " delete_(const ::test::v1::Done&",
                           "using Folded = ::quadrille::AggregateOf<State, ::test::v1::Done, ::test::v1::Gone>"})
    EXPECT_NE(answer.header.find(part), std::string::npos) << part << " in\n" << answer.header;
}

TEST(Plugin, RefusesAFaultyContractWithPlaceFaultAndRepair) {
  const auto answer = generate("kind: COMPENSATABLE, compensated_by: \"Undo\"");
  EXPECT_NE(answer.exit_code, 0);
  for (const auto* part : {"test.proto:14:3: step DeleteTheHTTPThing: compensated_by names 'Undo', which is not a step "
                           "of test.v1.TestSteps",
                           "repair: name an rpc of the same service"})
    EXPECT_NE(answer.said.find(part), std::string::npos) << part << " in\n" << answer.said;
}

TEST(Plugin, RefusesAFileWhoseNameWouldBeCode) {
  const auto answer = generate("kind: QUERY", "ANY", "a\"\nint x;\n#include \"b.proto");
  EXPECT_NE(answer.exit_code, 0);
  EXPECT_NE(answer.said.find("C++ cannot include a file of that name"), std::string::npos) << answer.said;
}

TEST(Plugin, GeneratesAStepThatJoinsAll) {
  const auto answer = generate("kind: QUERY", "ALL");
  EXPECT_EQ(answer.exit_code, 0) << answer.said;
  EXPECT_NE(answer.header.find("delete_the_httpthing("), std::string::npos) << answer.header;
}

TEST(Plugin, TakesABoundThatTheStepCountsItself) {
  EXPECT_EQ(generate("kind: QUERY, bound: { resets: \"tries\" }").exit_code, 0);
}

}  // namespace
}  // namespace quadrille
