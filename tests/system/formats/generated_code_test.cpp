#include "support/input_files.hpp"

namespace quadrille {
namespace {

class GeneratedCode : public InputFiles {
 protected:
  Answer generate(const Replacements& edits) const {
    return run({"protoc", "-I", kitchen("p", edits), "-I", "contracts", "--plugin", binaries() / "protoc-gen-quadrille",
                "--quadrille_out", at(""), "--cpp_out", at(""), "tea/kitchen.proto", "tea/cup_events.proto",
                "quadrille/v1/options.proto"});
  }
};

TEST_F(GeneratedCode, CompilesForProto2WithoutAPackageAndWithKeywordNames) {
  expect_answer(generate({{"proto3", "proto2"},
                          {"package tea;", ""},
                          {"OrderCup", "default"},
                          {"CupServed", "union"},
                          {"spoons", "class"}}),
                0);
  const auto source = write("use.cpp", "#include \"tea/kitchen.steps.hpp\"\n");
  expect_answer(run({"sh", "-c", R"($CXX $CXXFLAGS -fsyntax-only -I "$0" -I framework/include "$1")", at(""), source},
                    project_toolchain()),
                0);
}

TEST_F(GeneratedCode, NamesThatCannotCompileAreRefusedWithAFix) {
  for (const auto& edit : Replacements{{"package tea", "package tea.register"},
                                       {"KitchenSteps", "switch"},
                                       {"KitchenSteps", "State"},
                                       {"lumps", "requires"},
                                       {"Serve(CupOrdered)", "ORDER(OrderCup)"}})
    expect_answer(generate({edit}), 1, {".proto:", "repair: rename"});
}

TEST_F(GeneratedCode, MismatchedToolchainStopsTheConfiguration) {
  write("CMakeLists.txt", R"(cmake_minimum_required(VERSION 4.4)
project(mismatch NONE)
find_program(PROTOC protoc)
add_executable(protobuf::protoc IMPORTED)
set_target_properties(protobuf::protoc PROPERTIES IMPORTED_LOCATION ${PROTOC})
set(Protobuf_VERSION 3.6.1)
include(${TREE}/tools/setup/cmake/QuadrilleContract.cmake)
quadrille_contract(tea PROTOS tea.proto)
)");
  std::vector<std::string> configure{"cmake", "-GNinja", "-S", at(""), "-B", at("build"), "-DTREE=" + root().string()};
  expect_answer(run(configure), 1, {"3.6.1", "Protobuf_PROTOC_EXECUTABLE"});
  configure.emplace_back("-DQUADRILLE_PROTOBUF_VERSION=4.25.1");
  expect_answer(run(configure), 1, {"3.6.1", "4.25.1", "Protobuf_ROOT"});
}

}  // namespace
}  // namespace quadrille
